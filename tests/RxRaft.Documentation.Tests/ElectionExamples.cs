using System.Reactive.Linq;
using Microsoft.Reactive.Testing;
using RxRaft;
using RxRaft.Testing;

namespace Examples;

public sealed class ElectionExamples : ReactiveTest
{
    private readonly TestScheduler scheduler = new();

    [Fact]
    public void Readme_shows_the_leadership_and_work_that_follows_it()
    {
        using var cluster = new SimulatedCluster(SimulatedClusterOptions.Create(nodes: 3, seed: 42), scheduler).Start();
        var node = cluster[cluster.AwaitLeader()];

        // begin-snippet: readme-leadership
        IObservable<Leadership> leadership = node.Leadership;                   // the leader and its term: now, and at each change
        IObservable<long> ticks = node.WhileLeader(work =>                      // subscribed on the leader only
            Observable.Interval(TimeSpan.FromSeconds(1), scheduler).Select(_ => work.FencingToken));
        // end-snippet

        var (leaders, tokens) = (new List<NodeId?>(), new List<long>());
        using var observer = leadership.Subscribe(current => leaders.Add(current.Leader));
        using var worker = ticks.Subscribe(tokens.Add);
        cluster.RunFor(TimeSpan.FromSeconds(2.5));
        Assert.Equal(node.Id, leaders[^1]);

        cluster.Network.IsolateNode(node.Id);
        cluster.RunFor(TimeSpan.FromSeconds(5));
        Assert.Null(leaders[^1]);
        Assert.Equal(2, tokens.Count);
    }

    [Fact]
    public void Readme_shows_a_crashed_leader_that_is_replaced()
    {
        // begin-snippet: readme-marble-test
        const long ms = TimeSpan.TicksPerMillisecond;
        using var cluster = new SimulatedCluster(SimulatedClusterOptions.Create(nodes: 3, seed: 42), scheduler);
        var leaders = scheduler.CreateObserver<string>();
        cluster.LeaderChanges.Sample(TimeSpan.FromMilliseconds(10), scheduler).Select(now => $"{now}").Subscribe(leaders);
        cluster.Schedule(TimeSpan.FromSeconds(1), () => cluster.PowerOff(new NodeId(1)));

        cluster.Start().RunFor(TimeSpan.FromSeconds(3));

        leaders.Messages.AssertEqual(
            OnNext(10 * ms, "no leader in T0"),
            OnNext(180 * ms, "S1 leads T1"),
            OnNext(1000 * ms, "no leader in T1"),       // the crash
            OnNext(1160 * ms, "S3 leads T2"));          // the first election timeout has ended
        // end-snippet
    }
}
