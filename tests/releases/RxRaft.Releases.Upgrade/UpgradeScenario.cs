using System.Diagnostics;
using RxRaft.Protocol;
using static RxRaft.Releases.Upgrade.ClusterChecks;

namespace RxRaft.Releases.Upgrade;

/// <summary>An upgrade of RxRaft as operations/maintenance.md describes it: under load, with crashes and with a rollback.</summary>
internal sealed class UpgradeScenario
{
    private const string HoldUpgrades = "HoldUpgrades=true";

    private readonly Stopwatch clock = Stopwatch.StartNew();
    private readonly Deployment deployment;
    private readonly Release previous, current;
    private readonly Tool previousTool, currentTool;
    private readonly Load load;
    private readonly ClusterChecks checks;
    private int previousLevel;

    public UpgradeScenario(Deployment deployment, Release previous, Release current)
    {
        this.deployment = deployment;
        this.previous = previous;
        this.current = current;
        previousTool = new(deployment, previous);
        currentTool = new(deployment, current);
        load = new(deployment);
        checks = new(deployment, load);
    }

    /// <summary>The step that runs, or that has failed.</summary>
    public string Step { get; private set; } = "";

    private Node S1 => deployment.Nodes[0];

    private Node S2 => deployment.Nodes[1];

    private Node S3 => deployment.Nodes[2];

    /// <exception cref="CheckException">A step has failed.</exception>
    public async Task RunAsync()
    {
        await StartPreviousReleaseAsync();
        await UpgradeAsync();
        await UsePreviousToolAsync();
        await RollBackAsync();
        await UpgradeAgainAsync();
        await FinishUpgradeAsync();
        await RestartAllAsync();
    }

    private async Task StartPreviousReleaseAsync()
    {
        BeginStep($"Start three nodes of {previous}, a client of each release, and the load");

        // Without HoldUpgrades, the new cluster has the highest levels of its release. Every later start has that option.
        foreach (var node in deployment.Nodes) node.Start(previous);
        deployment.PreviousClient.Start(previous);
        deployment.CurrentClient.Start(current);
        load.Start();
        await load.WaitForRoundAsync();
        var status = await checks.WaitForLeaderAsync(S1);
        previousLevel = status.LibraryLevel;
        await checks.ExpectLibraryLevelAsync(previousLevel);

        BeginStep($"Operate the nodes of {previous} with the tool of {current}");
        await UseToolAsync(currentTool, deployment.GetPath("previous.backup"));
    }

    private async Task UpgradeAsync()
    {
        BeginStep($"Upgrade S1, which needs a snapshot of {previous}");
        await S1.StopAsync();
        await StartFromSnapshotAsync(S1, current, others: previous);

        BeginStep($"Let S1 lead the nodes of {previous}");
        await checks.ServeUnderAsync(S1, previousTool);

        BeginStep($"Upgrade S2, and let S3 lead the nodes of {current}");
        await RestartAsync(S2, current);
        await checks.ServeUnderAsync(S3, currentTool);

        BeginStep($"Kill S3, which then needs a snapshot of {current}");
        await KillLeaderAsync(S3);
        await StartFromSnapshotAsync(S3, previous, others: current);

        BeginStep("Upgrade S3: the library level is held");
        await RestartAsync(S3, current);
        await checks.ExpectLibraryLevelAsync(previousLevel);
    }

    private async Task UsePreviousToolAsync()
    {
        BeginStep($"Operate the nodes of {current} with the tool of {previous}");
        var backup = deployment.GetPath("held.backup");
        var acknowledged = load.Acknowledged with { Settings = [] };        // a restore under another name removes the settings
        await UseToolAsync(previousTool, backup);

        BeginStep($"Restore their backup with the tool of {previous}, for a node of {previous}");
        var clone = deployment.Clone;
        string[] restore = ["restore", backup, "--data", deployment.GetPath(clone.Name), "--node", "1", "--cluster", Deployment.CloneName];
        await previousTool.RunOfflineAsync(restore, "is now the only member");
        clone.Start(previous);
        await checks.ReadBackAsync(clone, acknowledged);
        await clone.StopAsync();
        PrintEvidence($"{clone} has all {acknowledged.Count} writes that were acknowledged before the backup");
    }

    private async Task RollBackAsync()
    {
        BeginStep($"Roll all nodes back to {previous}, with an election that needs the votes of both releases");
        await checks.ExpectLibraryLevelAsync(previousLevel);
        await RestartAsync(S1, previous);
        await ReplaceKilledLeaderAsync(S2, previous);
        await RestartAsync(S3, previous);
        await checks.ReadBackAsync();
    }

    private async Task UpgradeAgainAsync()
    {
        BeginStep($"Upgrade all nodes to {current} again, with another such election");
        await RestartAsync(S1, current);
        await ReplaceKilledLeaderAsync(S2, current);
        await RestartAsync(S3, current);
        await checks.ExpectLibraryLevelAsync(previousLevel);
    }

    private async Task FinishUpgradeAsync()
    {
        BeginStep($"Finish the upgrade: the client and the tool of {previous} still work");
        await currentTool.RunAsync(S1, ["finish-upgrade"], "are active");
        await checks.ExpectLibraryLevelAsync(ClusterMetadata.MaxLibraryLevel);
        await load.WaitForRoundAsync();
        await previousTool.ShowStatusAsync(S1);

        // A new process has neither a connection nor a session from before the rise.
        await deployment.PreviousClient.StopAsync();
        deployment.PreviousClient.Start(previous);
        await load.WaitForRoundAsync();
        await load.StopAsync();
    }

    private async Task RestartAllAsync()
    {
        BeginStep($"Kill all nodes: {previous} refuses their data if the level has risen");
        foreach (var node in deployment.Nodes) node.Kill();
        if (ClusterMetadata.MaxLibraryLevel > previousLevel) await checks.ExpectRefusalAsync(S1, previous);
        else PrintEvidence($"{current} adds no library level");

        BeginStep("Start all nodes, and read back every acknowledged write");
        foreach (var node in deployment.Nodes) node.Start(current, HoldUpgrades);
        await checks.ReadBackAsync(isLoadStopped: true);
        await checks.ExpectLibraryLevelAsync(ClusterMetadata.MaxLibraryLevel);
        deployment.ThrowIfFaulty();
    }

    private async Task UseToolAsync(Tool tool, string backup)
    {
        var leader = await checks.FindLeaderAsync();
        var follower = deployment.Nodes.First(node => node != leader);
        await tool.ShowStatusAsync(follower);
        await tool.TakeSnapshotAsync(follower);
        await tool.BackUpAsync(follower, backup);
        await tool.VerifyAsync(backup);
        await tool.TransferAsync(follower);
    }

    private async Task RestartAsync(Node node, Release release)
    {
        await node.StopAsync();
        await StartAsync(node, release);
    }

    private async Task StartAsync(Node node, Release release)
    {
        node.Start(release, HoldUpgrades);
        await checks.WaitForLeaderAsync(node);
        await load.WaitForRoundAsync();
    }

    private async Task ReplaceKilledLeaderAsync(Node node, Release release)
    {
        await currentTool.TransferAsync(node);
        await KillLeaderAsync(node);
        await StartAsync(node, release);
    }

    /// <summary>Starts a node when the other nodes no longer have the entries that it lacks.</summary>
    /// <param name="others">The release of both other nodes. So no election can change which release sends the snapshot.</param>
    private async Task StartFromSnapshotAsync(Node node, Release release, Release others)
    {
        await load.WaitForRoundAsync();
        foreach (var other in deployment.Nodes.Where(other => other != node)) await currentTool.TakeSnapshotAsync(other);
        await StartAsync(node, release);
        await checks.WaitForInstalledSnapshotAsync(node, others);
        await checks.ReadBackAsync(node, load.Acknowledged);
    }

    private async Task KillLeaderAsync(Node node)
    {
        node.Kill();
        PrintEvidence($"{await checks.FindLeaderAsync()} leads after the kill of {node}");
    }

    private void BeginStep(string step)
    {
        Step = step;
        Console.WriteLine($"{clock.Elapsed.TotalSeconds,5:0} s  {step}");
    }
}
