using System.CommandLine;
using System.Net.Http;

namespace RxRaft.Tool;

/// <summary>The command that takes a snapshot at every node. With several addresses, it fails unless each member has one.</summary>
/// <remarks>Its JSON is that of <c>rxraft status</c>, with the answer of each address to the request.</remarks>
internal static class SnapshotCommand
{
    public static Command Create() =>
        new Command("snapshot", "Take a snapshot at every node, which shortens its log. With a single address, only at that node.")
            .WithConnectionOptions().WithAction(RunAsync);

    private static async Task<ExitCode> RunAsync(ParseResult input, Output output, CancellationToken cancellationToken)
    {
        using var client = input.Connect();
        var answers = await TakeAllAsync(client, output, cancellationToken);
        if (answers.All is [{ Failure: { } only }]) throw only;

        var taken = answers.All.Select(answer => answer.Status?.Node).OfType<NodeReport>().DistinctBy(node => node.Id).ToList();
        if (taken is [])
            throw new ToolException(GetWorstCode(answers), "No node has confirmed a snapshot: correct these causes, and try again");

        output.Print(answers.ToJson(), taken.Select(Describe));
        var missing = answers.Best.Members.Select(member => member.Id).Except(taken.Select(node => node.Id)).ToList();
        if (missing is []) return ExitCode.Success;

        var problem = $"No snapshot is confirmed at {string.Join(", ", missing.Select(id => $"S{id}"))}";
        if (answers.All.Count > 1)
            throw new ToolException(ExitCode.Degraded, $"{problem}: try again when each member works, and --url has its address");

        output.Warn($"{problem}. To reach all members, give --url all their addresses");
        return ExitCode.Success;
    }

    /// <remarks>One node after the other, because a snapshot takes memory and disk time from the commands.</remarks>
    private static async Task<NodeAnswers> TakeAllAsync(ClusterClient client, Output output, CancellationToken cancellationToken)
    {
        var statuses = await client.AskAllAsync(cancellationToken);
        var running = statuses.RequireOneCluster();
        var answers = new List<NodeAnswer>();
        foreach (var node in statuses.All)
        {
            var answer = running.Contains(node) ? await TakeAsync(client, node, output, cancellationToken) : node;
            if (answer.Failure is { } failure && statuses.All.Count > 1) output.Warn($"{GetName(node)}: {failure.Message.TrimEnd('.')}");
            answers.Add(answer);
        }

        return new(answers);
    }

    private static async Task<NodeAnswer> TakeAsync(
        ClusterClient client, NodeAnswer node, Output output, CancellationToken cancellationToken)
    {
        try
        {
            var change = client.ChangeAtAsync(node.Url, HttpMethod.Put, "snapshot", cancellationToken);
            return new(node.Url, await ChangeCommands.ShowWaitAsync(change, $"Taking a snapshot at {GetName(node)}", output));
        }
        catch (ToolException failure)
        {
            return new(node.Url, Status: null, failure);
        }
    }

    /// <remarks>The codes rise from a refusal to an unknown outcome. A dead address says least: it may belong to no member.</remarks>
    private static ExitCode GetWorstCode(NodeAnswers answers) => answers.All.Select(answer => answer.Failure!.Code)
        .Where(code => code != ExitCode.Unavailable).DefaultIfEmpty(ExitCode.Unavailable).Max();

    private static string GetName(NodeAnswer node) => node.Status is { } status ? $"S{status.Node.Id}" : $"{node.Url}";

    private static string Describe(NodeReport node) =>
        $"S{node.Id} has a snapshot up to entry {node.SnapshotIndex}, {Output.FormatBytes(node.SnapshotBytes)}.";
}
