using System.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Reactive.Testing;
using RxRaft.Testing;
using static RxRaft.TestSupport.ServiceCluster;

namespace RxRaft.Hosting;

/// <summary>What operators learn about missing voters, and the transfers of hosts. The election timeouts are 150 to 300 ms.</summary>
public sealed class MemberHealthTests : IDisposable
{
    private static readonly NodeId S4 = new(4), S5 = new(5);
    private static readonly TimeSpan Millisecond = TimeSpan.FromMilliseconds(1);

    private SimulatedCluster cluster = null!;
    private bool dropsEntriesAtS3;

    public void Dispose() => cluster.Dispose();

    [Fact]
    public void Two_dead_voters_of_five_degrade_all_nodes_and_forbid_a_stop_until_they_are_removed()
    {
        Start(nodes: 5);
        AssertTolerance(2, HealthStatus.Healthy, S1, S2, S3, S4, S5);
        cluster.PowerOff(S4);
        cluster.PowerOff(S5);

        Assert.Contains("S4 does not answer, S5 does not answer", FindObstacle(S2));        // at once
        cluster.RunFor(Second);
        AssertTolerance(0, HealthStatus.Degraded, S1, S2, S3);
        Assert.Contains("its size allows 2: S4 does not answer, S5 does not answer", CheckHealth(S3).Description);
        Assert.Null(FindObstacle(S4));

        Run(S2, operations => operations.RemoveMemberAsync(S5));
        Run(S2, operations => operations.RemoveMemberAsync(S4));
        cluster.RunFor(Second);
        AssertTolerance(1, HealthStatus.Healthy, S1, S2, S3);
        Assert.All([S1, S2, S3, S4], node => Assert.Null(FindObstacle(node)));
        Assert.Contains("S9 is not a member", FindObstacle(new(9)));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Voter_that_answers_its_leader_but_not_the_status_is_slow_and_nobody_should_remove_it(ulong asked)
    {
        Start(nodes: 3);
        ((SimulatedHost)cluster.GetHost(S3)!).Peers!.Serve((_, _) => new TaskCompletionSource<byte[]>().Task);

        var status = GetStatus(new(asked));

        Assert.Equal([false, false, true], status.Members.Select(member => member.IsSlow));
        Assert.EndsWith("allows 1: S3 runs, but is too slow to report its status", status.ToleranceDescription);
    }

    [Fact]
    public void Voter_that_has_been_silent_for_an_election_timeout_is_not_slow()
    {
        Start(nodes: 3);
        cluster.Pause(S3, 10 * Second);
        cluster.RunFor(Second);

        var status = GetStatus(S2);

        Assert.DoesNotContain(status.Members, member => member.IsSlow);
        Assert.Contains("rxraft remove", status.ToleranceDescription);
    }

    [Fact]
    public void Nobody_should_remove_a_voter_that_only_the_asked_node_cannot_reach()
    {
        Start(nodes: 3);
        cluster.Network.BlockLink(S2, S3);
        cluster.RunFor(Second);

        Assert.EndsWith("S3 does not answer", GetStatus(S2).ToleranceDescription);
    }

    [Theory]
    [InlineData("is rejected")]
    [InlineData("is stalled")]
    [InlineData("is short of disk space")]
    [InlineData("is behind")]
    public void Voter_that_runs_but_cannot_replace_another_does_not_count(string problem)
    {
        Start(nodes: 3);
        if (problem == "is stalled") cluster.FreezeStateMachine(S3, 100 * Second);
        if (problem == "is short of disk space") cluster.SetDiskSpace(S3, DiskSpace.Low);
        if (problem == "is behind") dropsEntriesAtS3 = true;
        if (problem == "is rejected")
        {
            cluster.PowerOff(S3);
            cluster.RestoreStorage(S3, StorageBackup.Blank);
            cluster.Restart(S3);
        }

        _ = cluster.GetPlainNode<int, int, int>(S1).ProposeAsync(1);
        cluster.RunFor(2 * Second);

        AssertTolerance(0, HealthStatus.Degraded, S1, S2);
        Assert.Contains($"S3 {problem}", CheckHealth(S2).Description);
        Assert.Contains($"S3 {problem}", FindObstacle(S2));
        Assert.Null(FindObstacle(S3));
    }

    [Theory]
    [InlineData(10, false)]
    [InlineData(40, true)]
    public void Steady_writes_degrade_a_node_only_if_one_takes_longer_than_MaxWriteTime(int milliseconds, bool isDegraded)
    {
        StartWithTraffic(health => health.MaxWriteTime = 20 * Millisecond);

        cluster.SlowDownStorage(S3, milliseconds * Millisecond);

        var reports = Enumerable.Range(0, 50).Select(_ => CheckHealth(S3).Description!);
        Assert.Equal(isDegraded, reports.Any(report => report.Contains("has been writing", StringComparison.Ordinal)));
    }

    [Fact]
    public void Steady_commands_are_a_problem_only_while_more_than_MaxUnappliedEntries_wait()
    {
        var limits = new RaftHealthOptions { MaxUnappliedEntries = 10 };
        StartWithTraffic(_ => { });
        Assert.False(cluster.TryRunUntil(_ => HasProblem(), Second));

        cluster.FreezeStateMachine(S3, 100 * Millisecond);

        cluster.RunUntil(_ => HasProblem(), 70 * Millisecond);
        cluster.RunUntil(_ => !HasProblem(), 100 * Millisecond);

        bool HasProblem() => RaftHealthCheck.FindProblem(cluster.GetState(S3), TimeSpan.Zero, limits).IsSome;
    }

    [Fact]
    public void Node_that_cannot_read_under_steady_traffic_is_unhealthy_after_ReadTimeout()
    {
        StartWithTraffic(health => health.ReadTimeout = 100 * Millisecond);
        Assert.Equal(HealthStatus.Healthy, CheckHealth(S3).Status);
        var start = cluster.Now;

        cluster.FreezeStateMachine(S3, Second);

        Assert.Equal(HealthStatus.Unhealthy, CheckHealth(S3).Status);
        Assert.InRange(cluster.Now - start, 95 * Millisecond, 110 * Millisecond);
    }

    [Fact]
    public void Followers_that_cannot_reach_each_other_are_degraded_raise_an_alarm_and_keep_the_leader_from_stopping()
    {
        Start(nodes: 3);
        cluster.Network.BlockLink(S2, S3);

        cluster.RunFor(3 * Second);
        AssertTolerance(0, HealthStatus.Degraded, S2, S3);
        Assert.Contains("S2 cannot reach S3", FindObstacle(S1));
        Assert.Equal(0, Call(S1, services => services.GetRequiredService<RaftOperations>().GetStatusAsync()).FailureTolerance);
        Assert.Empty(cluster[S2].Status.Alarms);

        cluster.RunFor(60 * Second);
        Assert.StartsWith("S2 cannot reach S3", Assert.Single(cluster[S2].Status.Alarms).Message);

        cluster.Network.HealAll();
        cluster.RunFor(Second);
        AssertTolerance(1, HealthStatus.Healthy, S1, S2, S3);
    }

    [Fact]
    public void Rolling_restart_with_the_check_ends_healthy_although_a_voter_is_down_meanwhile()
    {
        Start(nodes: 5);
        cluster.PowerOff(S5);
        foreach (var node in Seq(S4, S3, S2, S1))
        {
            var asked = node == S1 ? S2 : S1;
            for (var attempt = 0; FindObstacle(node, asked) is { } obstacle; attempt++, cluster.RunFor(0.1 * Second))
                Assert.True(attempt < 20, obstacle);
            Stop(node);
            Assert.NotNull(FindObstacle(asked, asked));
            cluster.Restart(node);
        }

        cluster.Restart(S5);
        cluster.RunFor(Second);
        AssertTolerance(2, HealthStatus.Healthy, S1, S2, S3, S4, S5);
    }

    [Fact]
    public void New_leader_keeps_the_assessment_of_the_old_one()
    {
        Start(nodes: 5);
        cluster.PowerOff(S5);
        cluster.RunFor(Second);
        _ = cluster[S1].Operators.TryTransferLeadership(S2);

        Assert.False(cluster.TryRunUntil(_ => cluster[S3].Status.FailureTolerance.Exists(tolerance => tolerance != 1), Second));
        Assert.Equal(S2, cluster.Leader);
    }

    [Fact]
    public void Shutdown_transfers_to_the_running_voter_with_the_highest_priority()
    {
        Start(nodes: 5, getPriority: node => node == S1 ? 9 : (int)node.Value);
        cluster.PowerOff(S5);
        cluster.RunFor(0.25 * Second);
        var start = cluster.Now;

        Stop(S1);

        Assert.Equal(S4, cluster.Leader);
        Assert.InRange(cluster.Now - start, TimeSpan.Zero, 0.1 * Second);
    }

    [Fact]
    public void Shutdown_waits_for_a_transfer_that_the_leader_has_begun_by_itself()
    {
        StartTransferThatFails();

        Stop(S1);

        Assert.Equal(S2, cluster.Leader);
    }

    [Fact]
    public void Transfer_of_an_operator_waits_for_one_that_the_leader_has_begun_by_itself()
    {
        StartTransferThatFails();

        Run(S2, operations => operations.TransferLeadershipAsync(S2));

        Assert.Equal(S2, cluster.Leader);
    }

    /// <summary>S1 leads, and its transfer to S3 has just begun. S3 crashes at that moment.</summary>
    private void StartTransferThatFails()
    {
        Start(nodes: 3, getPriority: node => node == S2 ? 1 : node == S1 ? 2 : 3, choosesLeader: false);
        cluster.PowerOff(S3);
        cluster.RunUntil(_ => cluster.Leader == S1, 3 * Second);
        cluster.Restart(S3);
        cluster.RunUntil(_ => cluster.GetState(S1).Preference.Target.IsSome, 5 * Second);
        cluster.PowerOff(S3);
    }

    /// <summary>Starts the nodes, and makes S1 the leader.</summary>
    private void StartWithTraffic(Action<RaftHealthOptions> configure)
    {
        Start(nodes: 3, configure: configure);
        Propose();

        void Propose()
        {
            _ = cluster.GetPlainNode<int, int, int>(S1).ProposeAsync(1);
            cluster.Schedule(5 * Millisecond, Propose);
        }
    }

    private void Start(
        int nodes, Func<NodeId, int>? getPriority = null, bool choosesLeader = true, Action<RaftHealthOptions>? configure = null)
    {
        var options = SimulatedClusterOptions.Create(nodes, seed: 1) with
        {
            CustomizeProtocol = (node, settings) => settings with { LeaderPriority = getPriority?.Invoke(node) ?? 1 },
            Storage = StorageFaults.None with { CanFillUp = true },
            Step = (state, input) => Raft.Step(state, IsDropped(state, input) ? new Input.Tick { At = input.At } : input),
        };
        cluster = new(
            options.WithServices(Register) with { Protocol = ProtocolOptions.Paper with { PreferredLeaderDelay = Second } },
            new TestScheduler());
        cluster.Start().RunFor(Second);
        if (!choosesLeader) return;

        Run(S1, operations => operations.TransferLeadershipAsync(S1));
        cluster.RunFor(Second);

        bool IsDropped(NodeState state, Input input) => dropsEntriesAtS3 && state.Self == S3
            && input is Input.Receive { Message: RaftMessage.AppendEntries { Entries.IsEmpty: false } };

        void Register(NodeId node, IServiceCollection services)
        {
            services.AddRaft(raft => configure?.Invoke(raft.Health)).AddStateMachine(new Counter());
            services.AddHealthChecks().AddRaftReadiness();
        }
    }

    private void Stop(NodeId node)
    {
        cluster.Stop(node);
        cluster.RunUntil(_ => !cluster.IsRunning(node), 10 * Second);
    }

    private void AssertTolerance(int expected, HealthStatus health, params NodeId[] nodes) => Assert.All(nodes, node =>
    {
        var report = CheckHealth(node);
        Assert.Equal((expected, health), (cluster[node].Status.FailureTolerance, report.Status));
        Assert.Equal(expected, report.Data["failureTolerance"]);
    });

    private HealthReportEntry CheckHealth(NodeId node) =>
        Call(node, services => services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries.Values.Single();

    private ClusterStatus GetStatus(NodeId node) => Call(node, services => services.GetRequiredService<RaftOperations>().GetStatusAsync());

    private string? FindObstacle(NodeId node, NodeId? asked = null) =>
        Record.Exception(() => Run(asked ?? S1, operations => operations.EnsureCanStopAsync(node)))?.Message;

    private void Run(NodeId node, Func<RaftOperations, Task> operation) => Call(node, async services =>
    {
        await operation(services.GetRequiredService<RaftOperations>());
        return true;
    });

    private T Call<T>(NodeId node, Func<IServiceProvider, Task<T>> call) => cluster.Await(cluster.Invoke(node, call));
}
