using System.Collections.Generic;
using System.Linq;
using System.Reactive;
using System.Reactive.Linq;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>What the streams of a node say about its leadership, while it runs and at its end.</summary>
public sealed class LeaseStreamTests
{
    private static readonly Term T1 = new(1);

    private readonly NodeHarness harness = new(ClusterConfiguration.Of(1, 2, 3));

    [Fact]
    public void Lease_is_held_from_the_answer_of_a_quorum_until_it_expires_and_can_be_regained()
    {
        var leases = Record(harness.Node.Lease);

        harness.WinElection();
        Assert.Equal([null], GetValues(leases));

        harness.AnswerHeartbeat();
        harness.AdvanceBy(200);
        harness.AnswerHeartbeat();
        harness.AdvanceBy(1);
        Assert.Equal([null, T1, null, T1], GetValues(leases));
    }

    [Fact]
    public void Leader_names_itself_only_while_it_holds_its_lease_but_keeps_its_role()
    {
        var leaderships = Record(harness.Node.Leadership.Select(leadership => $"{leadership}"));

        harness.BecomeLeader();
        harness.AdvanceBy(200);

        Assert.Equal(["no leader in T0", "no leader in T1", "S1 leads T1", "no leader in T1"], GetValues(leaderships));
        Assert.Equal([NodeRole.Leader], GetValues(Record(harness.Node.Role)));
        Assert.Equal(NodeHarness.Self, harness.Node.Status.Leader);
    }

    [Fact]
    public void New_observer_is_not_told_of_a_lease_that_expired_while_nobody_observed_it()
    {
        harness.BecomeLeader();
        Assert.Equal(T1, harness.Node.Lease.FirstAsync().Wait());

        harness.Scheduler.Sleep(TimeSpan.FromSeconds(1).Ticks);         // neither steps nor timers run

        Assert.Null(harness.Node.Lease.FirstAsync().Wait());
        Assert.Null(harness.Node.Leadership.FirstAsync().Wait().Leader);
    }

    [Fact]
    public void Lease_that_expired_before_its_delivery_is_not_delivered()
    {
        using var slow = harness.Node.Lease.Where(lease => lease is not null)
            .Subscribe(_ => harness.Scheduler.Sleep(TimeSpan.FromSeconds(1).Ticks));
        var leases = Record(harness.Node.Lease);
        var runs = Record(harness.Node.WhileLeader(work => Observable.Return(work.FencingToken)));

        harness.BecomeLeader();

        Assert.Equal([null], GetValues(leases));
        Assert.Empty(runs);
    }

    [Fact]
    public void Isolated_leader_and_its_successor_never_name_themselves_at_the_same_time()
    {
        var cluster = ListNodes.StartWithLeader();
        var counts = Record(cluster.RunningNodes.Select(node => node.Node.Leadership.Select(known => known.Leader == node.Id))
            .CombineLatest(claims => claims.Count(isLeader => isLeader)).DistinctUntilChanged().SkipWhile(count => count == 0));
        cluster.Advance(0.1);

        cluster.RefuseConnections(cluster.LeaderNode.Node);      // the others elect a leader at once
        cluster.Advance(1);

        Assert.Equal([1, 0, 1], GetValues(counts));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Every_stream_of_a_leader_ends_as_the_node_did_after_a_truthful_value(bool halts)
    {
        var cluster = ListNodes.StartWithLeader();
        var node = cluster.LeaderNode;
        cluster.Advance(0.1);
        IObservable<string>[] streams =
        [
            node.Node.Lease.Select(lease => $"{lease}"),
            node.Node.Leadership.Select(leadership => $"{leadership.Leader}"),
            node.Node.Role.Select(role => $"{role}"),
            node.Node.StatusChanges.Select(status => $"{status.Role} {status.Leader} {status.MatchIndexes.Count}"),
            node.Node.Membership.Select(configuration => $"{configuration.Members.Count}"),
            node.Node.Alarms.Select(alarms => $"{alarms.Count}"),
            node.Node.Machines.Get<Arr<string>>().LocalStates.Select(applied => $"{applied.State.Count}"),
            node.Node.WhileLeader(_ => Observable.Never<string>()).StartWith("work"),
        ];
        var early = streams.Select(Record).ToList();

        if (halts)
        {
            var proposal = node.ProposeAsync(ListStateMachine.HaltingCommand);
            cluster.AdvanceThroughHalt(seconds: 0.1);
            cluster.AwaitFailure<Exception>(proposal);
        }
        else await node.DisposeAsync();

        var reason = node.Node.Completion.Exception?.InnerException;
        Assert.Equal(halts, reason is not null);
        Assert.Equal((NodeRole.Follower, null), (node.Status.Role, node.Status.Leader));
        Assert.All([early, [.. streams.Select(Record)]], (List<List<Notification<string>>> recorded) =>
        {
            Assert.Equal(["", "", "Follower", "Follower  0", "3", "0", "0", "work"], recorded.Select(all => all[^2].Value));
            Assert.All(recorded, all => Assert.Equal((false, reason), (all[^1].HasValue, all[^1].Exception)));
        });
    }

    [Fact]
    public async Task Work_that_is_switched_by_Leadership_ends_with_the_node()
    {
        var node = harness.Node;
        var work = Observable.Interval(TimeSpan.FromMilliseconds(10), harness.Scheduler);
        var ticks = Record(node.Leadership.Select(leadership => leadership.Leader == node.Id ? work : Observable.Empty<long>()).Switch());
        harness.BecomeLeader();
        harness.AdvanceBy(25);

        await node.DisposeAsync();
        harness.AdvanceBy(100);

        Assert.Equal([0, 1], GetValues(ticks));
        Assert.Equal(NotificationKind.OnCompleted, ticks[^1].Kind);
    }

    [Fact]
    public void In_virtual_time_observers_run_after_the_step_but_at_the_same_instant()
    {
        var stepTime = 0L;
        using var steps = harness.Node.Transitions.Subscribe(_ => stepTime = harness.Scheduler.Clock);
        using var roles = harness.Node.Role.Skip(1)
            .Subscribe(role => harness.RecordedEffects.Add($"{role} after {harness.Scheduler.Clock - stepTime} ticks"));

        harness.AdvanceBy(301);

        Assert.Equal(["PreVote to S2", "PreVote to S3", "PreCandidate after 0 ticks"], harness.RecordedEffects.Take(3));
    }

    private static List<Notification<T>> Record<T>(IObservable<T> stream)
    {
        var notifications = new List<Notification<T>>();
        stream.Materialize().Subscribe(notifications.Add);
        return notifications;
    }

    private static List<T> GetValues<T>(List<Notification<T>> notifications) =>
        [.. notifications.Where(notification => notification.HasValue).Select(notification => notification.Value)];
}
