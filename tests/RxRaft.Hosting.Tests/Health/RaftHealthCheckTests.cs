using System.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Hosting;

public sealed class RaftHealthCheckTests
{
    [Fact]
    public async Task Node_is_healthy_from_the_first_election_until_it_stops()
    {
        await using var hosts = HostCluster.Create(1, AddNodeWithHealthCheck);
        Assert.Equal((HealthStatus.Unhealthy, "The node has not started"), GetStatus(await CheckHealth(hosts)));

        await hosts.First.StartAsync();
        await hosts.WaitForLeader();
        await hosts.GetListNode().ProposeAsync("a").WaitAsync(MaxWait);
        await hosts.WaitForApplied(new NodeId(1), 3);
        var entry = await CheckHealth(hosts);
        var term = hosts.GetListNode().Status.Term;
        Assert.Equal((HealthStatus.Healthy, $"S1 leads {term}"), GetStatus(entry));
        Assert.Equal(("leader", 1ul, 1ul, term.Value), (entry.Data["role"], entry.Data["leader"], entry.Data["node"], entry.Data["term"]));
        Assert.True((ulong)entry.Data["commitIndex"] >= 3 && (ulong)entry.Data["appliedIndex"] >= 3);
        Assert.Contains("unappliedEntries", entry.Data.Keys);

        await hosts.First.StopAsync();
        Assert.Equal((HealthStatus.Unhealthy, "S1 has stopped"), GetStatus(await CheckHealth(hosts)));
    }

    [Fact]
    public async Task Node_without_a_leader_is_unhealthy()
    {
        await using var hosts = HostCluster.Create(3, AddNodeWithHealthCheck);
        await hosts.First.StartAsync();                         // the other hosts never start

        var entry = await CheckHealth(hosts);

        Assert.Equal(HealthStatus.Unhealthy, entry.Status);
        Assert.Matches(@"^S1 cannot serve: no leader for [\d.]+ s", entry.Description);
        Assert.DoesNotContain("leader", entry.Data.Keys);
    }

    [Fact]
    public async Task Halted_node_is_unhealthy_and_reports_its_error()
    {
        await using var hosts = await HostCluster.StartNew(1, AddNodeWithHealthCheck, "StopHostOnFailure=false");
        var node = hosts.GetListNode();

        await Assert.ThrowsAnyAsync<Exception>(() => node.ProposeAsync(ListStateMachine.HaltingCommand).WaitAsync(MaxWait));
        await Assert.ThrowsAnyAsync<Exception>(() => node.Node.Completion.WaitAsync(MaxWait));

        var entry = await CheckHealth(hosts);
        Assert.Equal(HealthStatus.Unhealthy, entry.Status);
        Assert.StartsWith("S1 has halted: ", entry.Description, StringComparison.Ordinal);
        Assert.Contains(ListStateMachine.HaltingCommand, entry.Exception?.Message, StringComparison.Ordinal);
        var liveness = (await hosts.GetService<HealthCheckService>().CheckHealthAsync()).Entries["raft-live"];
        Assert.Equal(GetStatus(entry), GetStatus(liveness));
    }

    [Fact]
    public async Task Stopping_node_is_unhealthy_although_it_is_still_the_leader()
    {
        await using var hosts = await HostCluster.StartNew(1, AddNodeWithHealthCheck);
        var (started, release) = (new TaskCompletionSource(), new TaskCompletionSource());
        var node = hosts.GetNode();
        var work = node.RunWhileLeaderAsync((_, _) =>
        {
            started.SetResult();
            return release.Task;
        });
        await started.Task.WaitAsync(MaxWait);

        var stopping = hosts.GetService<RaftHost>().StoppedAsync(default);            // waits until the leader's work has ended
        var entry = await CheckHealth(hosts);
        Assert.False(node.Completion.IsCompleted);
        release.SetResult();
        await Task.WhenAll(stopping, work).WaitAsync(MaxWait);

        Assert.Equal((HealthStatus.Unhealthy, "S1 is stopping"), GetStatus(entry));
        Assert.Equal("leader", entry.Data["role"]);
    }

    [Fact]
    public void Node_has_a_problem_only_above_the_limits_for_unapplied_entries_and_writes()
    {
        var limits = new RaftHealthOptions { MaxUnappliedEntries = 4, MaxWriteTime = TimeSpan.FromSeconds(1) };
        var state  = CreateFollower();

        Assert.Equal(None, RaftHealthCheck.FindProblem(state, TimeSpan.FromSeconds(1), limits));
        Assert.Equal(None, RaftHealthCheck.FindProblem(AppendEntries(state, 4), TimeSpan.Zero, limits));
        Assert.Equal(
            "S1 has 5 unapplied entries, more than 4", RaftHealthCheck.FindProblem(AppendEntries(state, 5), TimeSpan.Zero, limits));
        Assert.Equal(
            "The storage of S1 has been writing for 2.0 s, longer than 1 s",
            RaftHealthCheck.FindProblem(state, TimeSpan.FromSeconds(2), limits));
    }

    [Fact]
    public void Report_contains_the_state_of_the_node()
    {
        var data = RaftHealthCheck.GetData(
            AppendEntries(CreateFollower() with { CurrentTerm = new Term(7) }, 1), TimeSpan.FromSeconds(2));

        Assert.Equal(
            "appliedIndex 0, commitIndex 0, currentWriteSeconds 2, failureTolerance 0, leader 2, node 1, role follower, term 7, "
            + "unappliedEntries 1",
            string.Join(", ", data.OrderBy(item => item.Key, StringComparer.Ordinal).Select(item => $"{item.Key} {item.Value}")));
    }

    [Fact]
    public async Task Name_failure_status_and_tags_of_the_check_can_be_chosen()
    {
        await using var hosts = HostCluster.Create(1, (builder, raft) =>
        {
            builder.Services.AddRaft(raft);
            builder.Services.AddHealthChecks().AddRaft("node", HealthStatus.Degraded, "ready");
        });

        var report = await hosts.GetService<HealthCheckService>().CheckHealthAsync(check => check.Tags.Contains("ready"));

        Assert.Equal((HealthStatus.Degraded, "The node has not started"), GetStatus(report.Entries["node"]));
    }

    [Fact]
    public void Node_with_alarms_is_degraded_and_reports_all_of_them()
    {
        var state = CreateFollower() with { Alarms = Seq<Alarm>(new(AlarmKind.SnapshotFailed, "a"), new(AlarmKind.StateDiverged, "b")) };

        Assert.Equal("Alarm SnapshotFailed: a; Alarm StateDiverged: b", RaftHealthCheck.FindProblem(state, TimeSpan.Zero, new()));
        Assert.Equal("SnapshotFailed,StateDiverged", RaftHealthCheck.GetData(state, TimeSpan.Zero)["alarms"]);
    }

    [Theory]
    [InlineData(nameof(AlarmKind.ApplyStopped), false)]
    [InlineData(nameof(AlarmKind.StateMachineStalled), false)]
    [InlineData(nameof(AlarmKind.SnapshotFailed), true)]
    [InlineData(nameof(AlarmKind.IdentityRejected), true)]
    public void Only_alarms_about_a_blocked_state_machine_end_readiness(string kind, bool mayServe) =>
        Assert.Equal(mayServe, RaftHealthCheck.MayServe(CreateFollower() with { Alarms = Seq1(new Alarm(new(kind), "a")) }));

    [Fact]
    public void Node_outside_its_configuration_is_not_ready() =>
        Assert.False(RaftHealthCheck.MayServe(CreateFollower() with { Self = new NodeId(3) }));

    [Fact]
    public void Learner_is_degraded()
    {
        var members = new ClusterConfiguration.Simple(NodeSet.Of(new NodeId(2)), NodeSet.Of(new NodeId(1)));
        var learner = FoundedCluster.Boot(new NodeId(1), members, ProtocolOptions.Paper).State;

        Assert.Equal("S1 is a learner, and counts in no quorum", RaftHealthCheck.FindProblem(learner, TimeSpan.Zero, new()));
    }

    /// <summary>Creates the state of S1 with an empty log and S2 as its leader.</summary>
    private static NodeState CreateFollower() =>
        FoundedCluster.Boot(new NodeId(1), ClusterConfiguration.Of(1, 2), ProtocolOptions.Paper).State with
        {
            Role = new Role.Follower(new NodeId(2)),
        };

    private static NodeState AppendEntries(NodeState state, int count) => state with
    {
        Log = Enumerable.Range(1, count).Aggregate(state.Log, (log, index) =>
            log.Append(Seq1(new LogEntry(new(new Term(1), new LogIndex((ulong)index)), new Payload.Noop())))),
    };

    private static void AddNodeWithHealthCheck(HostApplicationBuilder builder, IConfiguration raft)
    {
        builder.Services.AddRaft(raft).AddStateMachine(ListStateMachine.Instance);
        builder.Services.AddHealthChecks().AddRaft().AddRaftLiveness();
    }

    private static async Task<HealthReportEntry> CheckHealth(HostCluster hosts) =>
        (await hosts.GetService<HealthCheckService>().CheckHealthAsync()).Entries["raft"];

    private static (HealthStatus, string?) GetStatus(HealthReportEntry entry) => (entry.Status, entry.Description);
}
