using System.CommandLine;
using System.Diagnostics;
using System.Net.Http;

namespace RxRaft.Tool;

/// <summary>The checks before a rollout and each of its steps. Their JSON is the status of the cluster.</summary>
internal static class CanStopCommand
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(500);

    public static Command Create()
    {
        var node = new Argument<string>("node") { Description = "The id of the node, such as 2." };
        var wait = new Option<bool>("--wait") { Description = "Repeat the check until it succeeds, or --timeout is over." };
        return new Command("can-stop", "Check that the cluster would keep working if a node stopped now.") { node, wait }
            .WithConnectionOptions()
            .WithAction(async (input, output, cancellationToken) =>
            {
                var id = CommandExtensions.ParseId(input.GetRequiredValue(node));
                using var client = input.Connect();
                var status = await CheckAsync(client, id, input.GetValue(wait) ? client.MaxWait : TimeSpan.Zero, output, cancellationToken);
                output.Print(status, $"{id} may stop now.");
                return ExitCode.Success;
            });
    }

    public static Command CreateForRollout()
    {
        var nodes = new Option<string[]>("--node-ids") { Description = "All nodes that run afterwards, such as 1,2,3.", Required = true };
        return new Command("can-roll-out", "Check that each voter could restart now, and that none would be left out.") { nodes }
            .WithConnectionOptions()
            .WithAction(async (input, output, cancellationToken) =>
            {
                var remaining = CommandExtensions.SplitValues(input.GetValue(nodes)).Select(CommandExtensions.ParseId).ToList();
                using var client = input.Connect();
                var status = (await client.AskAllAsync(cancellationToken)).Best;
                if (status.Leader is null) throw new ToolException(ExitCode.Unavailable, "There is no leader: see rxraft status");

                foreach (var voter in status.Members.Where(member => member.IsVoter).Select(member => new NodeId(member.Id)))
                {
                    if (!remaining.Contains(voter))
                        throw new ToolException(ExitCode.Refused, $"{voter} is still a voter: first run rxraft remove {voter.Value}");

                    await CheckAsync(client, voter, maxWait: TimeSpan.Zero, output, cancellationToken);
                }

                output.Print(status, "The nodes may restart, one at a time.");
                return ExitCode.Success;
            });
    }

    private static async Task<ClusterStatus> CheckAsync(
        ClusterClient client, NodeId id, TimeSpan maxWait, Output output, CancellationToken cancellationToken)
    {
        var elapsed = Stopwatch.StartNew();
        while (true)
            try
            {
                return await client.ChangeAsync(HttpMethod.Get, $"can-stop?node={id.Value}", body: null, cancellationToken);
            }
            catch (ToolException failure) when (failure.Code is ExitCode.Refused or ExitCode.Unavailable && elapsed.Elapsed < maxWait)
            {
                output.ShowProgress($"Waiting for {elapsed.Elapsed.TotalSeconds:0} s: {failure.Message}");
                await Task.Delay(RetryInterval, cancellationToken);
            }
    }
}
