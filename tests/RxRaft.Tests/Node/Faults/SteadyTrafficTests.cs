using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Threading.Tasks;
using static RxRaft.Tests.Deployments;

namespace RxRaft.Tests;

/// <summary>Alarms come in time, and limits hold, while clients write and read at every node. The timeouts are the default ones.</summary>
public sealed class SteadyTrafficTests
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250), Forever = TimeSpan.FromHours(1);
    private static readonly ProtocolOptions ShortLivedKeys =
        ProtocolOptions.Default with { IdempotencyKeyLifetime = TimeSpan.FromSeconds(10) };

    [Theory]
    [InlineData(nameof(AlarmKind.IdentityRejected), 3)]
    [InlineData(nameof(AlarmKind.SnapshotFailed), 5)]
    [InlineData(nameof(AlarmKind.StateDiverged), 6)]
    [InlineData(nameof(AlarmKind.ApplyStopped), 2)]
    [InlineData(nameof(AlarmKind.StateMachineStalled), 3)]
    [InlineData(nameof(AlarmKind.LowDiskSpace), 1)]
    [InlineData(nameof(AlarmKind.IncomingSnapshotDropped), 10)]
    [InlineData(nameof(AlarmKind.MemberUnreachable), 63)]
    [InlineData(nameof(AlarmKind.TimeoutsTooShort), 20)]
    [InlineData(nameof(AlarmKind.WritesStalled), 12)]
    [Trait(Category.Name, Category.Slow)]
    public void Alarm_of_a_follower_comes_in_time_and_stays(string alarm, int seconds)
    {
        var kind = new AlarmKind(alarm);
        using var cluster = Start(ProtocolOptions.Default with
        {
            Snapshots = new() { Entries = 20, TrailingEntries = 0 },
            StateCheckInterval = TimeSpan.FromSeconds(5),
        });
        var node = cluster.Nodes.First(other => other != cluster.Leader);
        RunTraffic(cluster, seconds: 1, () => Assert.Empty(cluster[node].Status.Alarms));

        Cause(kind, cluster, node);
        RunTraffic(cluster, seconds);

        RunTraffic(cluster, seconds: 10, () => Assert.True(cluster.GetState(node).HasAlarm(kind), $"no alarm at {cluster.Now}"));
    }

    [Fact]
    public void Leader_with_priority_0_keeps_its_alarm()
    {
        using var cluster = Start(ProtocolOptions.Default, getPriority: node => node == S1 ? 1 : 0);

        cluster.PowerOff(S1);
        RunTraffic(cluster, seconds: 15);

        RunTraffic(cluster, seconds: 10, () => Assert.True(cluster.GetState(cluster.Leader!.Value).HasAlarm(AlarmKind.NoLeaderWork)));
    }

    [Fact]
    public void Damaged_snapshot_is_reported_and_replaced()
    {
        using var cluster = Start(ProtocolOptions.Default);
        _ = cluster[S1].Operators.TryTakeSnapshot();
        RunTraffic(cluster, seconds: 1);
        var alarms = new List<Alarm>();
        cluster[S1].Alarms.Subscribe(alarms.AddRange);

        cluster.GetStorage(S1).DamageSnapshot();
        cluster.GetStorage(S1).CheckFiles();
        RunTraffic(cluster, seconds: 2);

        Assert.Contains(alarms, alarm => alarm.Kind == AlarmKind.SnapshotDamaged);
        Assert.False(cluster.GetStorage(S1).IsSnapshotDamaged);
    }

    [Fact]
    public void Unapplied_entries_stay_within_MaxPendingProposals()
    {
        using var cluster = StartStalled(new() { MaxPendingProposals = 16 });

        RunTraffic(cluster, seconds: 20);

        Assert.Equal(16UL, cluster.GetState(S1).Log.LastIndex.Value - cluster.GetState(S1).LastApplied.Value);
    }

    [Fact]
    public void Unapplied_bytes_stay_within_MaxBacklogBytes()
    {
        using var cluster = StartStalled(new() { MaxBacklogBytes = 2_000, MaxCommandBytes = 100, MaxAppendBytes = 500 });

        RunTraffic(cluster, seconds: 30);

        Assert.InRange(cluster.GetState(S1).Log.Size - cluster.GetState(S1).AppliedSize, 1_800, 2_100);
    }

    [Fact]
    public void Reads_that_wait_for_the_state_machine_count_for_MaxPendingReads()
    {
        using var cluster = StartStalled(new() { MaxPendingReads = 16 });
        var reads = new List<Task<RequestOutcome<bool>>>();

        for (var i = 0; i < 40; i++)
        {
            reads.Add(cluster[S1].TryReadAsync(default));
            cluster.RunFor(Interval);
        }

        Assert.Equal(16, reads.Count(read => !read.IsCompleted));
    }

    [Fact]
    public void Every_request_ends_at_its_RequestTimeout()
    {
        using var cluster = StartStalled(new());
        var requests = new List<(TimeSpan Start, Task Task)>();

        RunTraffic(cluster, seconds: 30, () => requests.Add((cluster.Now, cluster.GetPlainNode<int, int, int>(S1).ProposeAsync(1))));

        var oldest = requests.First(request => !request.Task.IsCompleted);
        Assert.InRange((cluster.Now - oldest.Start).TotalSeconds, 9.5, 10.75);
    }

    [Fact]
    public void Each_lifetime_admits_MaxIdempotencyKeys_new_keys()
    {
        using var cluster = Start(ShortLivedKeys with { Limits = new() { MaxIdempotencyKeys = 8 } });
        var requests = new List<Task>();

        RunTraffic(cluster, seconds: 28, () => requests.Add(cluster.GetPlainNode<int, int, int>(S1).ProposeAsync(1, $"{requests.Count}")));

        Assert.Equal(3 * 8, requests.Count(request => request.IsCompletedSuccessfully));
    }

    [Fact]
    public void Repeated_key_gets_its_first_result_also_after_its_lifetime()
    {
        using var cluster = Start(ShortLivedKeys);
        var requests = new List<Task<int>>();

        RunTraffic(cluster, seconds: 15, () => requests.Add(cluster.GetPlainNode<int, int, int>(S1).ProposeAsync(1, "key")));

        var results = requests.Where(request => request.IsCompleted).Select(request => request.Result).ToList();
        Assert.InRange(results.Count(result => result == results[0]) * Interval.TotalSeconds, 14, 16);
    }

    [Theory]
    [InlineData(30, false, true)]
    [InlineData(30, true, true)]
    [InlineData(1_000, false, false)]
    public void Learner_beyond_MaxPromotionLag_becomes_a_voter_if_it_keeps_up(int writeMilliseconds, bool joinsByItself, bool isPromoted)
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithStateMachine(new Counter(count => count + 1));
        options = options with { NewMembers = [S4], Protocol = options.Protocol with { Limits = new() { MaxPromotionLag = 1 } } };
        using var cluster = new SimulatedCluster(options, new HistoricalScheduler()).Start();
        cluster.RunFor(TimeSpan.FromSeconds(1));
        var leader = cluster.GetPlainNode<int, int, int>(cluster.Leader!.Value);

        if (joinsByItself) cluster.Redeploy(S4, () => cluster.SetListedMembers(S4, ClusterConfiguration.Of(1, 2, 3, 4)));
        else _ = leader.Node.Operators.TryAddMember(S4);
        cluster.SlowDownStorage(S4, TimeSpan.FromMilliseconds(writeMilliseconds));
        for (var i = 0; i < 1_000 && !leader.Node.State.Configuration.IsVoter(S4); i++)
        {
            _ = leader.ProposeAsync(1);
            cluster.RunFor(TimeSpan.FromMilliseconds(5));
        }

        Assert.Contains(S4, leader.Node.State.Configuration.Members);
        Assert.Equal(isPromoted, leader.Node.State.Configuration.IsVoter(S4));
    }

    private static void Cause(AlarmKind kind, SimulatedCluster cluster, NodeId node)
    {
        Action cause = kind.Name switch
        {
            nameof(AlarmKind.IdentityRejected) => () => cluster.Redeploy(node, () => cluster.WipeStorage(node)),
            nameof(AlarmKind.StateDiverged) => () => Deploy(new(count => count + (count < 30 ? 1 : 2))),       // after its replay
            nameof(AlarmKind.ApplyStopped) => () => Deploy(new(_ => throw new TypeLoadException())),
            nameof(AlarmKind.StateMachineStalled) => () => cluster.FreezeStateMachine(node, Forever),
            nameof(AlarmKind.MemberUnreachable) => () => cluster.PowerOff(cluster.Leader!.Value),
            nameof(AlarmKind.TimeoutsTooShort) => () => cluster.SlowDownStorage(node, TimeSpan.FromSeconds(3)),
            nameof(AlarmKind.WritesStalled) => () => cluster.SlowDownStorage(node, Forever),
            _ => () => cluster.SetDiskSpace(node, DiskSpace.Exhausted),
        };
        cause();

        void Deploy(Counter program) => cluster.Redeploy(node, () => cluster.SetStateMachine(node, program));
    }

    /// <summary>Starts a single node whose state machine hangs, after it has opened its session.</summary>
    private static SimulatedCluster StartStalled(Limits limits)
    {
        var cluster = Start(ProtocolOptions.Default with { Limits = limits }, nodes: 1);
        RunTraffic(cluster, seconds: 1);
        cluster.FreezeStateMachine(S1, Forever);
        return cluster;
    }

    private static SimulatedCluster Start(ProtocolOptions settings, int nodes = 3, Func<NodeId, int>? getPriority = null)
    {
        var options = SimulatedClusterOptions.Create(nodes, seed: 1) with
        {
            Protocol = settings,
            CustomizeProtocol = (node, own) => getPriority is null ? own : own with { LeaderPriority = getPriority(node) },
            Storage = StorageFaults.None with { CanFillUp = true },
            CheckDeterminism = false,
            CustomizeNode = node => node with { RequestTimeout = RequestTimeouts.Default },
        };
        var cluster = new SimulatedCluster(options.WithStateMachine(new Counter(count => count + 1)), new HistoricalScheduler()).Start();
        cluster.RunFor(TimeSpan.FromSeconds(8));
        return cluster;
    }

    private static void RunTraffic(SimulatedCluster cluster, int seconds, Action? afterEachRound = null)
    {
        for (var end = cluster.Now + TimeSpan.FromSeconds(seconds); cluster.Now < end;)
        {
            foreach (var node in cluster.RunningNodes.Select(cluster.GetPlainNode<int, int, int>))
            {
                _ = node.ProposeAsync(1);
                _ = node.ReadAsync(count => count);
            }

            cluster.RunFor(Interval);
            afterEachRound?.Invoke();
        }
    }

    private sealed class Counter(Func<int, int> increment) : PlainStateMachine<int, int, int>
    {
        public override int InitialState => 0;

        public override (int State, int Result) Apply(int state, int command, ApplyContext context) => (increment(state), state);
    }
}
