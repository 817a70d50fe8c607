using System.Buffers;
using System.Collections.Generic;
using System.Diagnostics.Metrics;
using System.Linq;
using System.Reactive.Linq;
using System.Runtime.InteropServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using RxRaft.Testing;
using Change = RxRaft.FeedItem<RxRaft.Hosting.Queries.Wallets>;

namespace RxRaft.Hosting.Queries;

/// <summary>Observers at three hosted nodes and at a remote client, in virtual time.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class LiveQueryClusterTests : WalletCluster
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 8)];

    [Theory, MemberData(nameof(Seeds))]
    [Trait(Category.Name, Category.Slow)]
    public void Observers_agree_with_a_plain_evaluation_through_snapshots_failovers_and_a_migration(int seed)
    {
        Start(Mode.Production, seed);
        var (random, states, checks) = (new Random(seed), new Dictionary<LogIndex, Wallets>(), new List<Action>());
        var (commands, installedSnapshots) = (new SortedDictionary<LogIndex, WalletCommand>(), 0);
        foreach (var node in Cluster.Nodes) WatchNode(node);
        for (var round = 0; round < 6; round++)
        {
            WatchRemotely(random.Next(WalletMachine.Owners));
            var victim = Cluster.Nodes[random.Next(3)];
            if (round % 2 == 0) Cluster.Network.IsolateNode(victim);
            else Restart(Leader);
            for (var batch = 0; batch < 4; batch++) Propose([.. Enumerable.Range(0, 8).Select(_ => WalletMachine.Draw(random))]);
            Cluster.Await(Cluster[Cluster.NodesInLeaderRole.Single(one => round % 2 == 1 || one != victim)].Operators.TryTakeSnapshot());
            Cluster.Network.HealAll();
            Advance(5);
            checks.ForEach(check => check());
        }

        MaxLevel = 2;
        foreach (var node in Cluster.Nodes) Restart(node, downtime: 5);
        Advance(10);

        checks.ForEach(check => check());
        Assert.Empty(Reports);
        Assert.True(installedSnapshots > 0 && GetNode(Leader).LatestState.State.Get(0) > 900);

        void Restart(NodeId node, int downtime = 0)
        {
            Cluster.KillProcess(node);
            Advance(downtime);
            Cluster.Restart(node);
            Advance(3);
            WatchNode(node);
        }

        void WatchNode(NodeId id)
        {
            var (node, own) = (GetNode(id), new List<(LogIndex Index, Wallets State)>());
            node.LocalStates.Do(own.Add).Subscribe(applied => states[applied.Index] = applied.State);
            node.Client.ObserveFeed().Subscribe(change =>
            {
                if (change is Change.Applied applied) commands[applied.Position.Index] = (WalletCommand)applied.Command;
                if (change is Change.Reset { Cause: ResetCause.TooOld }) installedSnapshots++;
            });
            foreach (var owner in Enumerable.Range(0, WalletMachine.Owners))
            {
                var query = random.Next(3) == 0 ? WalletMachine.Plain : WalletMachine.Keyed;
                var values = Collect(node.Client.Observe(query.For(owner)).WithIndex());
                checks.Add(() => Assert.Equal(
                    own.Where(one => one.Index >= values[0].Index).Select(one => (one.Index, Result: one.State.Get(owner)))
                        .ToObservable().DistinctUntilChanged(value => value.Result).ToEnumerable(),
                    values));
            }
        }

        void WatchRemotely(int owner)
        {
            var values = Use(wallets => Collect(wallets.Observe(WalletMachine.Keyed.For(owner)).WithIndex()));
            var feed = Use(wallets => Collect(wallets.ObserveFeed(WalletMachine.Payments.For(owner))));
            checks.Add(() =>
            {
                Assert.All(values, value => Assert.Equal(states[value.Index].Get(owner), value.Value));
                Assert.Equal(values.OrderBy(value => value.Index), values);
                Assert.Equal(GetNode(Leader).LatestState.State.Get(owner), values[^1].Value);

                var start = feed.OfType<Change.Reset>().Last().Position.Index;
                Assert.Equal(
                    commands.Where(one => one.Key > start && (one.Value as Pay)?.Owner == owner).Select(one => one.Key),
                    feed.OfType<Change.Applied>().Select(item => item.Position.Index).Where(index => index > start));
            });
        }
    }

    [Fact]
    public void Missed_change_fails_a_simulation_with_the_query_and_the_command()
    {
        Start(Mode.Simulation);
        Observe(WalletMachine.Incomplete, 2);

        var failure = Assert.Throws<PropertyViolationException>(() => Propose(new Pay(1), new Move(1, 2), new Pay(3)));

        Assert.Matches("'incomplete' has missed that the command Move .* changes the result for 2", failure.Message);
    }

    [Fact]
    public void Missed_change_is_corrected_and_logged_at_once_in_development()
    {
        Start(Mode.Development);
        var values = Observe(WalletMachine.Incomplete, 2);

        Propose(new Move(1, 2));

        Assert.Equal([0, 1], values);
        Assert.Contains("the command Move", Assert.Single(Reports));
    }

    [Fact]
    public void Missed_change_is_corrected_and_logged_by_the_sweep_in_production()
    {
        Start(Mode.Production);
        var values = Observe(WalletMachine.Incomplete, 2);

        Propose(new Move(1, 2));
        Assert.Equal([0], values);

        Advance(1);
        Assert.Equal([0, 1], values);
        Assert.Contains("'incomplete' has missed a change of the result for one argument", Assert.Single(Reports));
    }

    [Fact]
    public void First_value_is_current_even_if_a_declaration_is_wrong()
    {
        Start(Mode.Production);
        var earlier = Observe(WalletMachine.Incomplete, 2);
        Propose(new Move(1, 2));

        Assert.Equal([1], Observe(WalletMachine.Incomplete, 2));
        Assert.Equal([0, 1], earlier);
    }

    [Fact]
    public void Declaration_that_throws_is_logged_and_wakes_all_observers()
    {
        var careless = WalletMachine.Plain.ChangedBy((WalletCommand command) => [((Pay)command).Owner]);
        Start(Mode.Production, queries: [careless]);
        var values = Observe(careless, 2);

        Propose(new Move(1, 2));

        Assert.Equal([0, 1], values);
        Assert.Contains("has thrown for the command Move", Assert.Single(Reports));
    }

    [Fact]
    public void Observations_do_not_keep_their_last_large_values_in_memory()
    {
        var (atNode, remoteValues) = (new TrackingSerializer(), 0);
        var large = new RaftQuery<Wallets, int, string>("large", (all, owner) => $"{all.Get(owner),2000}");
        var tracked = new RaftQuery<Wallets, int, string>(large.Name, large.Read) { ResultSerializer = atNode };
        Start(Mode.Production, queries: [large]);
        Use(wallets => wallets.Observe(large.For(1)).Subscribe(_ => remoteValues++));
        GetClient(Leader).Observe(tracked.For(1)).Subscribe();        // it reads the same array that the connection sends
        Advance(1);
        Propose(new Pay(1));

        GC.Collect();

        Assert.Equal(2, remoteValues);
        Assert.Equal([false, false], atNode.Arrays.Select(array => array.IsAlive));
    }

    [Fact]
    public void Thousands_of_observers_of_one_client_move_to_the_next_leader()
    {
        Start(Mode.Production);
        var all = Use(wallets =>
            Collect(Enumerable.Range(0, 5_000).Select(id => wallets.Observe(WalletMachine.Keyed.For(id % 2))).Merge()));
        Advance(3);

        Cluster.KillProcess(Leader);
        Propose(new Move(0, 1));
        Advance(3);

        Assert.Equal(5_000, all.Count(value => value != 0));
    }

    [Fact]
    public void Observer_that_was_served_waits_for_room_at_the_next_node_but_a_new_one_fails()
    {
        Start(Mode.Production, maxObservers: 600);
        Use(wallets => Enumerable.Repeat(wallets.Observe(WalletMachine.Plain.For(2)), 599).Merge().Subscribe());
        var values = Observe(WalletMachine.Plain, 1);
        var others = Cluster.Nodes.Where(node => node != Leader)
            .Select(node => Enumerable.Repeat(GetClient(node).States, 600).Merge().Subscribe()).ToList();
        Cluster.KillProcess(Leader);
        Propose(new Pay(1));
        var refused = Use(wallets => Collect(wallets.Observe(WalletMachine.Plain.For(3)).Materialize()));
        Advance(1);

        others.ForEach(other => other.Dispose());
        Advance(3);

        Assert.Equal([0, 1], values);
        Assert.Equal(RejectionCause.TooManySubscribers, Assert.IsType<RaftRequestException>(refused[0].Exception).Cause);
    }

    [Theory]
    [InlineData("rxraft.query.observer.count", 2)]
    [InlineData("rxraft.query.evaluations", 3)]
    public void Metrics_count_a_local_and_a_remote_observer_and_their_shared_evaluation(string name, long expected)
    {
        Start(Mode.Production);
        Observe(WalletMachine.Plain, 1);
        GetClient(Leader).Observe(WalletMachine.Plain.For(1)).Subscribe();
        Advance(1);
        Propose(new Pay(1));

        using var metric = new MetricCollector<long>(Cluster.Invoke(Leader, all => all.GetService<IMeterFactory>()), "RxRaft", name);
        metric.RecordObservableInstruments();

        Assert.Equal((expected, "plain"), (metric.LastMeasurement!.Value, metric.LastMeasurement.Tags["rxraft.query.name"]));
    }

    private sealed class TrackingSerializer : ISerializer<string>
    {
        public List<WeakReference> Arrays { get; } = [];

        public void Serialize(string value, IBufferWriter<byte> writer) => throw new NotSupportedException();

        public string Deserialize(ReadOnlyMemory<byte> bytes)
        {
            if (MemoryMarshal.TryGetArray(bytes, out var segment)) Arrays.Add(new(segment.Array));
            return "";
        }
    }
}
