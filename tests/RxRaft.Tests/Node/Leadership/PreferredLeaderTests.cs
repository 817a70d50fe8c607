using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using static RxRaft.Tests.Deployments;

namespace RxRaft.Tests;

/// <summary>Three voters with election timeouts of 150 to 300 ms, which wait 1 s for a preferred leader.</summary>
public sealed class PreferredLeaderTests : IDisposable
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly List<(TimeSpan At, NodeId Target)> transfers = [];
    private KeyValueCluster store = null!;
    private bool losesTimeoutNow;

    private SimulatedCluster Cluster => store.Cluster;

    public void Dispose() => store.Dispose();

    [Fact]
    public void Best_voter_gets_the_leadership_after_the_delay_and_keeps_it()
    {
        StartWithoutFirst(3, 2, 2);
        Cluster.Restart(S1);

        Cluster.RunFor(0.95 * Second);
        Assert.Empty(transfers);
        Cluster.RunFor(5 * Second);
        Assert.Equal((S1, S1), (store.Leader, Assert.Single(transfers).Target));
    }

    [Fact]
    public void Equal_priorities_cause_no_transfer()
    {
        Start(2, 2, 2);
        Cluster.RunFor(3 * Second);

        Assert.Empty(transfers);
    }

    [Fact]
    public void Voter_that_restarts_quickly_again_and_again_gets_no_leadership()
    {
        StartWithoutFirst(2, 1, 1);
        for (var i = 0; i < 6; i++)
        {
            store.Redeploy(S1);
            Cluster.RunFor(0.7 * Second);
        }

        Assert.Empty(transfers);
    }

    [Fact]
    public void Voter_that_pauses_for_an_election_timeout_again_and_again_gets_no_leadership()
    {
        StartWithoutFirst(2, 1, 1);
        Cluster.Restart(S1);
        for (var i = 0; i < 6; i++)
        {
            Cluster.Pause(S1, 0.25 * Second);
            Cluster.RunFor(0.8 * Second);
        }

        Assert.Empty(transfers);
    }

    [Fact]
    public void Wait_doubles_for_a_voter_that_keeps_failing_as_the_leader_until_it_has_led_for_long()
    {
        Start(2, 1, 1);
        AwaitLeader(S1);

        Assert.Equal([2, 4, 8], [CrashAndMeasureReturn(), CrashAndMeasureReturn(), CrashAndMeasureReturn()]);
        Cluster.RunFor(66 * Second);
        Assert.Equal(1, CrashAndMeasureReturn());

        int CrashAndMeasureReturn()
        {
            Cluster.PowerOff(S1);
            Cluster.RunFor(Second);
            Cluster.Restart(S1);
            var start = Cluster.Now;
            AwaitLeader(S1);
            Cluster.RunFor(0.1 * Second);
            return (int)Math.Round((transfers[^1].At - start).TotalSeconds);
        }
    }

    [Fact]
    public void Wait_doubles_after_each_failed_transfer()
    {
        StartWithoutFirst(2, 1, 1);
        losesTimeoutNow = true;
        Cluster.Restart(S1);
        Cluster.RunFor(17 * Second);

        Assert.Equal([2, 4, 8], transfers.Zip(transfers.Skip(1), (first, next) => (int)(next.At - first.At).TotalSeconds));
    }

    [Fact]
    public void Leader_that_an_operator_has_chosen_stays_until_it_fails()
    {
        Start(3, 2, 1);
        AwaitLeader(S1);
        store.Cluster.Await(Cluster[S1].Operators.TryTransferLeadership(S3));

        Cluster.RunFor(5 * Second);
        Assert.Equal(S3, store.Leader);
        Cluster.PowerOff(S3);
        AwaitLeader(S1);
    }

    [Fact]
    public void Operator_can_choose_the_current_leader()
    {
        StartWithoutFirst(2, 1, 1);
        store.Cluster.Await(Cluster[store.Leader].Operators.TryTransferLeadership(store.Leader));
        Cluster.Restart(S1);
        Cluster.RunFor(3 * Second);

        Assert.Empty(transfers);
    }

    [Fact]
    public void Leadership_returns_after_a_shutdown_but_not_during_it()
    {
        Start(2, 1, 1);
        AwaitLeader(S1);
        _ = Cluster[S1].BeginShutdownAsync();
        store.Cluster.Await(Cluster[S1].Operators.TryTransferLeadership(S2));
        transfers.Clear();

        Cluster.RunFor(4 * Second);
        Assert.Empty(transfers);
        store.Redeploy(S1);
        AwaitLeader(S1);
    }

    [Fact]
    public void Leader_that_shuts_down_leaves_the_transfer_to_its_host()
    {
        StartWithoutFirst(2, 1, 1);
        _ = Cluster[store.Leader].BeginShutdownAsync();
        Cluster.Restart(S1);
        Cluster.RunFor(3 * Second);

        Assert.Empty(transfers);
    }

    [Fact]
    public void Leadership_returns_after_a_stall_but_not_during_it()
    {
        Start(2, 1, 1);
        AwaitLeader(S1);
        store.Cluster.Await(store.Put(S1, "opens", "the session"));
        transfers.Clear();
        Cluster.FreezeStateMachine(S1, 8 * Second);
        _ = store.Put(S1, "key", "value");

        Cluster.RunFor(7.5 * Second);
        Assert.NotEqual(S1, store.Leader);
        Assert.Empty(transfers);
        AwaitLeader(S1);
    }

    [Fact]
    public void Voter_that_is_short_of_space_gets_no_leadership()
    {
        StartWithoutFirst(2, 1, 1);
        Cluster.SetDiskSpace(S1, DiskSpace.Low);
        Cluster.Restart(S1);

        Cluster.RunFor(3 * Second);
        Assert.Empty(transfers);
        Cluster.SetDiskSpace(S1, DiskSpace.Sufficient);
        AwaitLeader(S1);
    }

    [Fact]
    public void Leader_with_priority_0_runs_no_work_raises_an_alarm_and_hands_over_at_once()
    {
        StartWithoutFirst(1, 0, 0);
        var (leader, works) = (store.Leader, new List<Term>());
        using var work = Cluster[leader].WhileLeader(run => Observable.Return(Term.FromFencingToken(run.FencingToken)))
            .Subscribe(works.Add);

        Cluster.RunFor(Second);
        store.Cluster.Await(store.Put(leader, "still", "serves"));
        Assert.Empty(works);
        Assert.Equal(AlarmKind.NoLeaderWork, Assert.Single(Cluster[leader].Status.Alarms).Kind);

        Cluster.Restart(S1);
        Cluster.RunFor(0.5 * Second);
        Assert.Equal(S1, store.Leader);
        Assert.Empty(Cluster[leader].Status.Alarms);
    }

    [Fact]
    public void Saturated_voter_gets_no_leadership_from_a_leader_that_keeps_up()
    {
        StartWithoutFirst(2, 1, 1);
        Cluster.Restart(S1);
        Cluster[S1].Runtime.Report(new Input.StateMachineMeasured(new(StateMachineLoad.Saturated, IsSaturated: false, None)));
        Cluster.RunFor(3 * Second);
        Assert.Empty(transfers);

        Cluster[S1].Runtime.Report(new Input.StateMachineMeasured(new(StateMachineLoad.Busy, IsSaturated: false, None)));
        AwaitLeader(S1);
    }

    private void Start(params int[] priorities)
    {
        store = new(SimulatedClusterOptions.Create(priorities.Length, seed: 1) with
        {
            Protocol = ProtocolOptions.Paper with { PreferredLeaderDelay = Second },
            CustomizeProtocol = (node, settings) => settings with { LeaderPriority = priorities[node.Value - 1] },
            Storage = StorageFaults.None with { CanFillUp = true },
            MaxClockDrift = 0,
            Step = (state, input) => losesTimeoutNow && input is Input.Receive { Message: RaftMessage.TimeoutNow }
                ? Raft.Step(state, new Input.Tick { At = input.At })
                : Raft.Step(state, input),
        });
        Cluster.Events.OfType<SimulationEvent.Stepped>().SelectMany(step => step.Transition.Reasons).OfType<Reason.PreferredLeaderFound>()
            .Subscribe(reason => transfers.Add((Cluster.Now, reason.Target)));
        Cluster.Start();
    }

    /// <summary>S1 stops before the first election.</summary>
    private void StartWithoutFirst(params int[] priorities)
    {
        Start(priorities);
        Cluster.RunFor(0.05 * Second);
        Cluster.PowerOff(S1);
        store.ExpectWithin(store.HasCommonLeader, 5 * Second, "leader");
    }

    private void AwaitLeader(NodeId node) =>
        store.ExpectWithin(cluster => cluster.Leader == node && store.HasCommonLeader(cluster), 20 * Second, $"leadership of {node}");
}
