using System.CommandLine;
using System.Net.Http;

namespace RxRaft.Tool;

/// <summary>The command that lets all members forget removed data. It fails unless each member has finished.</summary>
internal static class EraseCommand
{
    public static Command Create() =>
        new Command("erase", "Let all members forget what is no longer in the state: old commands, snapshots, results and journals.")
            .WithConnectionOptions().WithAction(RunAsync);

    private static async Task<ExitCode> RunAsync(ParseResult input, Output output, CancellationToken cancellationToken)
    {
        using var client = input.Connect();
        var erasure = client.ChangeAsync<ErasureReport>(HttpMethod.Put, "erasure", body: null, cancellationToken);
        var report = await ChangeCommands.ShowWaitAsync(erasure, "Erasing", output);
        output.Print(report,
        [
            .. report.Finished.Select(id => $"S{id} has erased what was no longer in the state at entry {report.Index}."),
            .. report.Pending.Select(id => $"S{id} still has that data. It erases it as soon as it can: see rxraft status."),
            "Backups still have it.",
        ]);
        return report.Pending.Count == 0 ? ExitCode.Success : ExitCode.Degraded;
    }
}
