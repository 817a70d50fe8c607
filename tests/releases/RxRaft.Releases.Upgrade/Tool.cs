using RxRaft.TestSupport;

namespace RxRaft.Releases.Upgrade;

/// <summary>The command <c>rxraft</c> of one release.</summary>
internal sealed class Tool(Deployment deployment, Release release)
{
    private const int Done = 0, Refused = 1, Unavailable = 3, OutcomeUnknown = 6, NeedsAttention = 7;

    /// <summary>Runs a command at a node. Repeats it after the failures that an election or a slow node can cause.</summary>
    /// <param name="expected">A part of the output.</param>
    public async Task RunAsync(Node node, string[] arguments, string expected)
    {
        Run? run = null;
        await deployment.WaitUntilAsync(TryAsync, () => $"the tool succeeds. {run}");
        ThrowUnlessPrinted(run!, expected);

        async Task<bool> TryAsync()
        {
            run = await RunOnceAsync([.. arguments, "--url", node.Url]);
            return run.ExitCode switch
            {
                Done or NeedsAttention => true,     // the logs show which alarms are raised, and LogRules judges them
                Refused or Unavailable or OutcomeUnknown => false,
                _ => throw new CheckException($"{run}"),
            };
        }
    }

    /// <summary>Runs a command that works on files.</summary>
    /// <param name="expected">A part of the output.</param>
    public async Task RunOfflineAsync(string[] arguments, string expected)
    {
        var run = await RunOnceAsync(arguments);
        if (run.ExitCode != Done) throw new CheckException($"{run}");
        ThrowUnlessPrinted(run, expected);
    }

    public Task TransferAsync(Node leader) => RunAsync(leader, ["transfer", $"{leader.Id}"], $"{leader.Name} leads");

    public Task TakeSnapshotAsync(Node node) => RunAsync(node, ["snapshot"], $"{node.Name} has a snapshot");

    public Task ShowStatusAsync(Node node) => RunAsync(node, ["status"], $" {node.Release}");

    public Task BackUpAsync(Node node, string file) => RunAsync(node, ["backup", file, "--force"], "Saved");

    public Task VerifyAsync(string file) => RunOfflineAsync(["verify", file], "is intact");

    private static void ThrowUnlessPrinted(Run run, string expected)
    {
        if (!run.Output.Contains(expected, StringComparison.Ordinal)) throw new CheckException($"'{expected}' is missing. {run}");
    }

    private async Task<Run> RunOnceAsync(string[] arguments)
    {
        var command = $"rxraft {string.Join(' ', arguments)}";
        using var process = new TestProcess(Programs.Create(release.ToolPath, arguments));
        await deployment.WaitUntilAsync(() => process.Exited.IsCompleted, () => $"'{command}' of {release} ends:\n{process.GetText()}");
        return new(command, release, await process.Exited, process.GetText());
    }

    private sealed record Run(string Command, Release Release, int ExitCode, string Output)
    {
        public override string ToString() => $"'{Command}' of {Release} has ended with exit code {ExitCode}:\n{Output}";
    }
}
