using System.Linq;
using System.Net;
using System.Text.RegularExpressions;
using FeatureFlags;

namespace RxRaft.Tool;

/// <summary>The commands for a running cluster work at every member.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class RunningClusterTests : IAsyncLifetime
{
    private readonly Replicas replicas = new();

    public async ValueTask InitializeAsync() => await replicas.StartAll();

    public ValueTask DisposeAsync() => replicas.DisposeAsync();

    [Fact]
    public async Task Status_at_a_follower_shows_the_lag_and_silence_of_a_dead_member()
    {
        var (asked, dead) = (replicas.Followers[0], replicas.Followers[1]);
        await replicas.Stop(dead);
        for (var i = 0; i < 5; i++) await replicas.SetFlag(asked, $"f{i}");

        await WaitUntil(async () => (await replicas.RunAt(asked, "members", "--json")).ReadJson<MemberStatus[]>()
            .All(member => member.Id == dead.Value
                ? member is { Node: null, Lag: >= 5, LastContactSeconds: > 0.3 }
                : member is { Node: { LogBytes: > 0, DiskLatencySeconds: > 0, AppliedIndex: > 5 }, Lag: 0, LastContactSeconds: < 0.3 }));

        var run = await replicas.RunAt(asked, "status");
        Assert.Equal(ExitCode.Degraded, run.Code);
        Assert.Matches($"{dead} +{replicas.GetAddress(dead)} +unreachable", run.Output);
        Assert.Contains($"The cluster can tolerate no more failures, although its size allows 1: {dead} does not answer", run.Output);
        (await replicas.RunAt(asked, "can-stop", $"{asked.Value}")).Fails(ExitCode.Refused, $"{dead} does not answer");
        (await replicas.RunAt(asked, "can-stop", $"{dead.Value}")).Succeeds($"{dead} may stop now");
        await replicas.Start(dead);
        (await replicas.RunAt(asked, "can-stop", $"{asked.Value}", "--wait")).Succeeds();
    }

    [Fact]
    public async Task Stop_check_waits_until_the_node_may_stop_or_the_time_is_over()
    {
        var (url, dead) = ($"{replicas.GetUrl(replicas.Leader)}/raft/can-stop", replicas.Followers[0]);
        Assert.Equal(HttpStatusCode.BadRequest, (await replicas.Http.GetAsync($"{url}?wait=601")).StatusCode);
        await replicas.Stop(dead);

        var waiting = replicas.Http.GetAsync($"{url}?wait=60");
        Assert.Equal(HttpStatusCode.Conflict, (await replicas.Http.GetAsync($"{url}?wait=1")).StatusCode);
        Assert.False(waiting.IsCompleted);

        await replicas.Start(dead);
        Assert.Equal(HttpStatusCode.OK, (await waiting).StatusCode);
    }

    [Fact]
    public async Task Healthy_cluster_may_roll_out_also_with_more_nodes() =>
        (await replicas.RunAt(S1, "can-roll-out", "--node-ids", "1,2,3,4,5")).Succeeds("The nodes may restart");

    [Fact]
    public async Task Status_and_dashboard_show_the_clients_of_the_other_members_once()
    {
        foreach (var id in new[] { S2, S3 }) replicas.GetNode(id).ServeClients(replicas.GetTransport(id));
        var options = new RaftClientOptions { Cluster = "flags", Addresses = [replicas.GetAddress(S2)] };
        await using var first = RaftClient.Connect(options, new FlagStore());
        await using var second = RaftClient.Connect(options, new FlagStore());
        await WaitUntil(() => replicas.GetTransport(S2).Clients.Count + replicas.GetTransport(S3).Clients.Count == 4);

        await WaitUntil(
            async () => (await replicas.RunAt(S1, "status", "--json")).ReadJson<ClusterStatus>().Clients is [{ Count: 2 }]);
        await WaitUntil(async () => Regex.IsMatch(
            (await replicas.RunAt(S1, "status")).Output, $@"CLIENT +VERSION .*\n{ProgramVersion.Application} +\S+ +\S+ +1\.\.1 +2 +-"));
        await WaitUntil(async () => (await replicas.Http.GetStringAsync($"{replicas.GetUrl(S1)}/raft/dashboard"))
            .Contains("<td>1 to 1</td>", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Follower_passes_a_transfer_to_the_leader()
    {
        var (asked, target) = (replicas.Followers[0], replicas.Followers[1]);

        (await replicas.RunAt(asked, "transfer", $"{target}")).Succeeds();
        Assert.Equal(target, replicas.Leader);

        await replicas.SetFlag(target, "a");
        (await replicas.RunAt(asked, "transfer")).Succeeds();
        Assert.NotEqual(target, replicas.Leader);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Replacement_can_be_repeated_at_every_point()
    {
        var (asked, lost) = (replicas.Followers[0], replicas.Followers[1]);
        await replicas.SetFlag(asked, "a");
        await replicas.Wipe(lost);
        (await Replace("--timeout", "1")).Fails(ExitCode.Refused, "start it with an empty directory first");

        await replicas.Start(lost);
        await WaitUntil(async () => await Replace() is { Code: ExitCode.Success } run && run.Succeeds("is replaced") == run);
        await replicas.WaitUntilHealthy(3);
        (await Replace()).Succeeds("nothing was done");

        (await replicas.RunAt(asked, "remove", $"{lost.Value}")).Succeeds();      // as after an interruption
        (await Replace()).Succeeds("is replaced");

        await replicas.Start(S4, "Join=true");
        for (var i = 0; i < 2; i++) (await Replace(replicas.GetAddress(S4), "--with", "4")).Succeeds($"and {lost} is removed");
        Assert.Equal(["a"], await replicas.GetFlags(S4));

        Task<ToolRun> Replace(params string[] more) => replicas.RunAt(asked, ["replace", $"{lost.Value}", .. more]);
    }

    [Fact]
    public async Task Node_is_added_by_its_address_and_the_leader_is_removed_through_it()
    {
        var leader = replicas.Leader;
        await replicas.SetFlag(S1, "a");
        await replicas.Start(S4, "Join=true");

        (await replicas.RunAt(leader, "add", "4", replicas.GetAddress(S4), "--learner")).Succeeds("S4 is a learner");
        await replicas.WaitUntilHealthy(voters: 3);
        (await replicas.RunAt(replicas.Followers[0], "add", "4", replicas.GetAddress(S4))).Succeeds("S4 is a voter");
        (await replicas.RunAt(S4, "remove", $"{leader.Value}")).Succeeds($"{leader} is removed");

        Assert.Equal(["a"], await replicas.GetFlags(S4));
        Assert.DoesNotContain(leader, replicas.GetNode(S4).Status.Membership.Members);
    }

    [Fact]
    public async Task Wiped_voter_is_added_only_after_it_was_removed()
    {
        var (asked, wiped) = (replicas.Followers[0], replicas.Followers[1]);
        await replicas.SetFlag(asked, "a");
        await replicas.Wipe(wiped);
        (await replicas.RunAt(asked, "add", $"{wiped.Value}")).Fails(ExitCode.Refused, "does not answer");
        await replicas.Start(wiped);
        await WaitUntil(async () => (await replicas.RunAt(replicas.Leader, "status")).Output.Contains("IdentityRejected"));

        (await replicas.RunAt(asked, "add", $"{wiped.Value}")).Fails(ExitCode.Refused, "remove it first");
        (await replicas.RunAt(asked, "remove", $"{wiped.Value}")).Succeeds();
        (await replicas.RunAt(asked, "add", $"{wiped.Value}", replicas.GetAddress(wiped))).Succeeds();

        await replicas.Stop(asked);
        Assert.Equal(["a"], await replicas.GetFlags(wiped));
    }

    [Fact]
    public async Task Backup_from_a_follower_starts_a_cluster_with_a_new_name()
    {
        var (follower, file) = (replicas.Followers[0], replicas.GetPath("flags.backup"));
        await replicas.SetFlag(follower, "a");
        (await replicas.RunAt(follower, "finish-upgrade")).Succeeds("All levels and state machines of this release are active");
        (await replicas.RunAt(follower, "admit", "60")).Succeeds("All commands are admitted for 60 s");
        (await replicas.RunAt(follower, "start-outbox")).Succeeds("The outbox of flags is started");
        (await replicas.RunAt(follower, "snapshot")).Succeeds($"{follower} has a snapshot");
        await replicas.SetFlag(replicas.Leader, "b");
        (await replicas.RunAt(follower, "backup", file)).Succeeds($"from {follower}");
        await replicas.SetFlag(follower, "later");
        await replicas.Wipe(S1, S2, S3);

        (await ToolRun.Run("restore", file, "--data", replicas.GetPath(S2), "--node", "2", "--cluster", "clone")).Succeeds();
        await replicas.StartAll("Cluster=clone");

        Assert.Equal(["a", "b"], await replicas.GetFlags(S3));
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Restore_at_each_node_serves_nothing_until_an_operator_chooses_one()
    {
        var file = replicas.GetPath("flags.backup");
        await replicas.SetFlag(S1, "a");
        (await replicas.RunAt(S1, "backup", file)).Succeeds();
        await replicas.Wipe(S1, S2, S3);
        foreach (var id in replicas.Ids)
            (await ToolRun.Run("restore", file, "--data", replicas.GetPath(id), "--node", $"{id.Value}")).Succeeds();
        foreach (var id in replicas.Ids) await replicas.Start(id);
        await WaitUntil(() => replicas.Ids.All(id => replicas.GetNode(id).Status.Role is NodeRole.Leader));
        string[] others = ["--url", $"{replicas.GetUrl(S2)},{replicas.GetUrl(S3)}"];

        Assert.Equal(3, Regex.Count((await replicas.RunAt(S1, ["status", .. others])).Output, "unconfirmed"));
        (await replicas.RunAt(S1, ["backup", file, "--force", .. others])).Fails(ExitCode.Refused, "different clusters");

        (await replicas.RunAt(S1, "confirm")).Succeeds("is confirmed");
        await replicas.SetFlag(S1, "b");
        Assert.Contains("one of several clusters", (await replicas.RunAt(S1, "backup", file, "--force")).Errors);
        await replicas.Wipe(S2, S3);
        await replicas.Start(S2);
        Assert.Equal(["a", "b"], await replicas.GetFlags(S2));
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Backup_from_a_node_whose_state_has_diverged_is_saved_with_a_warning()
    {
        var node = replicas.GetNode(S1);
        node.Runtime.Report(new Protocol.Input.AlarmChanged(AlarmKind.StateDiverged, "The states differ"));
        await WaitUntil(() => node.Status.Alarms.Any(alarm => alarm.Kind == AlarmKind.StateDiverged));

        var run = await replicas.RunAt(S1, "backup", replicas.GetPath("flags.backup"));

        Assert.Contains("The state of S1 differs", run.Succeeds().Errors);
    }

    [Fact]
    public async Task Service_returns_after_two_of_three_disks_are_lost()
    {
        await replicas.SetFlag(S3, "a");
        await replicas.Wipe(S1, S2);
        await WaitUntil(async () => await replicas.RunAt(S3, "status") is { Code: ExitCode.Unavailable });
        Assert.Contains("No quorum: 1 of 3 voters", (await replicas.RunAt(S3, "status")).Output, StringComparison.Ordinal);
        (await replicas.RunAt(S3, "backup", replicas.GetPath("last.backup"), "--stale")).Succeeds("It lacks any writes");
        await replicas.Stop(S3);
        string[] recover = ["recover", "--data", replicas.GetPath(S3)];

        (await ToolRun.Run(recover)).Fails(ExitCode.Refused, "S1 S2");
        (await ToolRun.Run([.. recover, "--lost", "1", "--survivor", "2=1:1"])).Fails(ExitCode.Refused, "No recovery is needed");
        (await ToolRun.Run([.. recover, "--lost", "1,2", "--dry-run"])).Succeeds("Nothing was changed");
        (await ToolRun.Run([.. recover, "--lost", "1,2"])).Succeeds("S3 is now the only member").Succeeds("must have S3");
        await replicas.StartAll();

        await replicas.SetFlag(S1, "b");
        Assert.Equal(["a", "b"], await replicas.GetFlags(S2));
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Survivor_that_has_moved_is_recovered_with_its_new_address_in_all_Peers()
    {
        var address = replicas.GetAddress(S5);
        await replicas.Stop(S3);
        await replicas.Start(S3, $"Listen={address}", $"Peers:3={address}");
        await replicas.SetFlag(S3, "a");
        await replicas.Wipe(S1, S2);
        await replicas.Stop(S3);

        (await ToolRun.Run("recover", "--data", replicas.GetPath(S3), "--lost", "1,2")).Succeeds();
        await replicas.Start(S3, $"Listen={address}", $"Peers:3={address}");
        await replicas.Start(S1, $"Peers:3={address}");

        Assert.Equal(["a"], await replicas.GetFlags(S1));
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Two_survivors_of_five_are_recovered_from_the_better_directory()
    {
        await using var five = new Replicas(count: 5);
        await five.StartAll();
        await five.Stop(S1);
        await five.SetFlag(S2, "a");
        await five.Wipe(S3, S4, S5);
        await five.Stop(S2);

        (await ToolRun.Run("recover", "--data", five.GetPath(S1), "--data", five.GetPath(S2), "--lost", "3,4,5")).Succeeds("S2 is now");
        await five.Wipe(S1);
        await five.StartAll();

        Assert.Equal(["a"], await five.GetFlags(S1));
    }

    [Fact]
    public async Task Blank_node_answers_a_leader_that_has_moved_from_its_address_in_Peers()
    {
        var (moved, address) = (replicas.Followers[0], replicas.GetAddress(S5));
        await replicas.Stop(moved);
        await replicas.Start(moved, $"Listen={address}", $"Peers:{moved.Value}={address}");
        await WaitUntil(async () => (await replicas.RunAt(moved, "members")).Output.Contains(address));
        await WaitUntil(async () => await replicas.RunAt(moved, "transfer", $"{moved.Value}") is { Code: ExitCode.Success });
        await replicas.Start(S4, "Join=true");

        (await replicas.RunAt(moved, "add", "4", replicas.GetAddress(S4))).Succeeds("S4 is a voter");
    }
}
