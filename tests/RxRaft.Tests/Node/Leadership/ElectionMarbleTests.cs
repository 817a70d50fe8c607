using System.Collections.Generic;
using System.Reactive;
using System.Reactive.Linq;
using Microsoft.Reactive.Testing;

namespace RxRaft.Tests;

/// <summary>Elections as marble tests: what happens to a cluster and when, and the exact sequence of its leaders.</summary>
/// <remarks>
/// Three real nodes run on a <see cref="TestScheduler"/>, with election timeouts of 150 to 300 ms. Times are milliseconds. The leadership
/// is sampled every 10 ms, so that a test does not depend on the latency of each message. The seed decides which timeout ends first.
/// </remarks>
public sealed class ElectionMarbleTests : ReactiveTest, IDisposable
{
    private static readonly NodeId S1 = new(1), S2 = new(2), S3 = new(3);

    private readonly TestScheduler scheduler = new();
    private readonly SimulatedCluster cluster;

    public ElectionMarbleTests() => cluster = new(SimulatedClusterOptions.Create(nodes: 3, seed: 42), scheduler);

    public void Dispose() => cluster.Dispose();

    [Fact]
    public void First_timeout_elects_a_leader_that_stays() => Run().AssertEqual(
        NoLeader(10, term: 0),
        Leads(180, S1, term: 1));

    [Fact]
    public void Crashed_leader_is_replaced_after_an_election_timeout()
    {
        At(1000, () => cluster.PowerOff(S1));

        Run().AssertEqual(
            NoLeader(10, term: 0),
            Leads(180, S1, term: 1),
            NoLeader(1000, term: 1),
            Leads(1160, S3, term: 2));
    }

    [Fact]
    public void Killed_leader_is_replaced_at_once_because_it_refuses_connections()
    {
        At(1000, () => cluster.KillProcess(S1));

        Run().AssertEqual(
            NoLeader(10, term: 0),
            Leads(180, S1, term: 1),
            NoLeader(1000, term: 1),
            Leads(1010, S2, term: 2));
    }

    [Fact]
    public void Isolated_leader_is_replaced_and_does_not_return()
    {
        At(1000, () => cluster.Network.IsolateNode(S1));
        At(2000, () => cluster.Network.ReconnectNode(S1));

        Run().AssertEqual(
            NoLeader(10, term: 0),
            Leads(180, S1, term: 1),
            Leads(1170, S3, term: 2));
    }

    [Fact]
    public void Isolated_follower_does_not_depose_the_leader_when_it_returns()
    {
        At(1000, () => cluster.Network.IsolateNode(S2));
        At(2000, () => cluster.Network.ReconnectNode(S2));

        Run().AssertEqual(
            NoLeader(10, term: 0),
            Leads(180, S1, term: 1));
    }

    [Fact]
    public void Transfer_needs_no_timeout()
    {
        At(1000, () => cluster[S1].Operators.TryTransferLeadership(S2));

        Run().AssertEqual(
            NoLeader(10, term: 0),
            Leads(180, S1, term: 1),
            Leads(1010, S2, term: 2));
    }

    [Fact]
    public void Leader_without_a_quorum_steps_down_until_a_follower_restarts()
    {
        At(1000, () => cluster.PowerOff(S2));
        At(1000, () => cluster.PowerOff(S3));
        At(2000, () => cluster.Restart(S2));

        Run().AssertEqual(
            NoLeader(10, term: 0),
            Leads(180, S1, term: 1),
            NoLeader(1270, term: 1),
            Leads(2260, S2, term: 2));
    }

    [Fact]
    public void Terms_continue_after_a_restart_of_all_nodes()
    {
        foreach (var node in cluster.Nodes) At(1000, () => cluster.PowerOff(node));
        At(2000, () => cluster.Start());

        Run().AssertEqual(
            NoLeader(10, term: 0),
            Leads(180, S1, term: 1),
            NoLeader(1000, term: 1),
            Leads(2160, S1, term: 2));
    }

    [Fact]
    public void Late_observer_gets_the_current_leader_and_the_exact_times_of_a_crash_and_the_end()
    {
        cluster.Start();
        At(1500, () => cluster.PowerOff(S1));
        At(1600, cluster.Dispose);

        var leadership = scheduler.Start(() => cluster.LeaderChanges, created: 0, subscribed: Ticks(1000), disposed: Ticks(2000));

        leadership.Messages.AssertEqual(
            Leads(1000, S1, term: 1),
            NoLeader(1500, term: 1),
            OnCompleted<Leadership>(Ticks(1600)));
    }

    private static long Ticks(int milliseconds) => milliseconds * TimeSpan.TicksPerMillisecond;

    private static Recorded<Notification<Leadership>> Leads(int at, NodeId leader, ulong term) =>
        OnNext(Ticks(at), new Leadership(leader, new(term)));

    private static Recorded<Notification<Leadership>> NoLeader(int at, ulong term) =>
        OnNext(Ticks(at), new Leadership(null, new(term)));

    private void At(int milliseconds, Action action) => cluster.Schedule(TimeSpan.FromMilliseconds(milliseconds), action);

    /// <summary>Runs the cluster for three seconds.</summary>
    private IList<Recorded<Notification<Leadership>>> Run()
    {
        var observer = scheduler.CreateObserver<Leadership>();
        cluster.LeaderChanges.Sample(TimeSpan.FromMilliseconds(10), scheduler).Subscribe(observer);
        cluster.Start();
        scheduler.AdvanceTo(Ticks(3000));
        return observer.Messages;
    }
}
