using System.Collections.Generic;
using System.Linq;
using RxRaft.Protocol;

namespace RxRaft.Tool;

/// <summary>How an operator creates a cluster with a state machine: with the switch of the program, or with the tool.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class ClusterCreationTests
{
    private const string Switch = "--create-raft-cluster";

    [Fact]
    public async Task Marked_directory_starts_the_cluster_once()
    {
        await using var replicas = CreateReplicas(count: 1);
        Assert.Equal((0, true), await RunWithSwitchAsync(replicas, S1, "Marked"));
        await replicas.StartAll();
        await replicas.SetFlag(S1, "a");
        await replicas.Stop(S1);

        Assert.Equal((1, true), await RunWithSwitchAsync(replicas, S1, "already belongs to a cluster"));
        await replicas.StartAll();
        Assert.Equal(["a"], await replicas.GetFlags(S1));

        await replicas.Wipe(S1);
        await replicas.Start(S1);
        await replicas.WaitFor(S1, AsksForOperator);
    }

    [Fact]
    public async Task Process_with_default_settings_waits_and_logs_its_command()
    {
        await using var replicas = CreateReplicas(count: 1);
        replicas.Options.Remove(nameof(RaftOptions.IsDataDisposable));

        using var process = new TestProcess(CreateCommand(replicas, S1));

        await process.WaitForLine($"No node has any data.*FeatureFlags.dll.* Token=[.]{{3}} .*Raft:DataDirectory=.* {Switch}$");
    }

    [Theory]
    [InlineData(2, "Join=false", "at S1, not at S2")]
    [InlineData(1, "Join=true", "only joins an existing cluster")]
    public async Task Switch_is_refused_at_a_node_that_would_create_no_cluster(ulong id, string option, string error)
    {
        await using var replicas = CreateReplicas(count: 3);

        Assert.Equal((1, true), await RunWithSwitchAsync(replicas, new(id), error, option));
    }

    [Fact]
    public async Task Replaced_disk_needs_no_mark()
    {
        await using var replicas = CreateReplicas(count: 3);
        await replicas.StartAll("IsDataDisposable=true");
        await replicas.SetFlag(S2, "a");
        await replicas.Wipe(S1);
        await replicas.Start(S1);
        await replicas.WaitForLeader(stopped: S1);

        (await replicas.RunAt(S2, "replace", "1")).Succeeds();

        await replicas.WaitUntilHealthy(voters: 3);
        Assert.Equal(["a"], await replicas.GetFlags(S1));
    }

    [Fact]
    public async Task Installer_creates_the_cluster_only_before_its_deadline_and_accepts_an_existing_one()
    {
        await using var replicas = CreateReplicas(count: 1);
        await replicas.Start(S1);
        var future = $"{DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeSeconds()}";

        (await replicas.RunAt(S1, "bootstrap", "--before", "1")).Fails(ExitCode.Refused, "restore a backup");
        (await replicas.RunAt(S1, "bootstrap", "--before", future)).Succeeds("Created the empty cluster");
        (await replicas.RunAt(S1, "bootstrap", "--before", "1")).Succeeds("exists already");
    }

    [Fact]
    public async Task Installer_waits_for_the_last_node()
    {
        await using var replicas = CreateReplicas(count: 3);
        await replicas.Start(S1, S2);
        var future = $"{DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeSeconds()}";
        var others = $"{replicas.GetUrl(S1)},{replicas.GetUrl(S2)}";

        (await replicas.RunAt(S3, "bootstrap", "--before", "1", "--url", others)).Fails(ExitCode.Unavailable, "did not answer");
        var installer = replicas.RunAt(S3, "bootstrap", "--before", future, "--url", others);
        await replicas.Start(S3);

        (await installer).Succeeds("Created the empty cluster");
    }

    private static bool AsksForOperator(NodeState state) =>
        state.Identity.Discovery.Problem.Contains("restore a backup", StringComparison.Ordinal);

    private static Replicas CreateReplicas(int count) => new(count) { Options = { [nameof(RaftOptions.IsDataDisposable)] = "false" } };

    /// <returns>The exit code, and whether the output has the text.</returns>
    private static async Task<(int, bool)> RunWithSwitchAsync(Replicas replicas, NodeId id, string text, params string[] options)
    {
        var command = CreateCommand(replicas, id, [.. options.Select(option => $"Raft:{option}"), Switch]);
        using var process = new TestProcess(command);
        var code = await process.WaitForExit();
        return (code, process.GetText().Contains(text, StringComparison.Ordinal));
    }

    private static CliWrap.Command CreateCommand(Replicas replicas, NodeId id, params IEnumerable<string> more)
    {
        var program = typeof(FeatureFlags.FlagService).Assembly.Location;
        var settings = replicas.GetNodeArguments(id).Where(argument => !argument.StartsWith("Logging:", StringComparison.Ordinal));
        return Programs.Dotnet([program, .. settings, .. more])
            .WithEnvironmentVariables(variables => variables.Set("RXRAFT_DISPOSABLE_DATA", null));
    }
}
