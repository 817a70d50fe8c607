using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading.Tasks;
using RxRaft.Testing;
using static RxRaft.Hosting.Queries.WalletMachine;
using IWallets = RxRaft.IRaftClient<RxRaft.Hosting.Queries.Wallets>;

namespace RxRaft.Hosting.Queries;

/// <summary>Several queries as one, and the wait for one's own command.</summary>
public sealed class ViewTests : WalletCluster
{
    private static readonly RaftQuery<Wallets, int, long> Inverse = new("inverse", (all, owner) => 6 / (all.Get(owner) + 1));

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 8)];

    [Theory, MemberData(nameof(Seeds))]
    [Trait(Category.Name, Category.Slow)]
    public void Each_value_is_that_of_one_state_in_rising_order_through_failovers_snapshots_and_a_restore(int seed)
    {
        RaftQuery<Wallets, int, long>[] queries = [Plain, Keyed, AddKeys(new("third", Plain.Read))];
        Start(seed % 4 == 0 ? Mode.Production : Mode.UnderLoad, seed, queries);
        var (random, states, installedSnapshots) = (new Random(seed), new Dictionary<LogIndex, Wallets>(), 0);
        var views = new List<(NodeId? Node, int[] Owners, List<(LogIndex Index, IReadOnlyList<long> Value)> Seen)>();
        foreach (var node in Cluster.Nodes) WatchNode(node);
        RunFaults();
        var backup = Cluster.BackUpStorage(new(1));
        RunFaults();

        // Only a restore may go back, so the record begins anew.
        foreach (var node in Cluster.Nodes) Cluster.PowerOff(node);
        states.Clear();
        views.ForEach(view => view.Seen.Clear());
        var restored = NewCluster.Create(
            backup.State.Log, backup.State.CurrentTerm, new(1), DateTimeOffset.UnixEpoch, false, new SeededRandom(1).NextUInt64);
        Cluster.ReplaceCluster(new(1), backup with { State = restored });
        foreach (var node in Cluster.Nodes) Restart(node);
        Advance(10);
        RunFaults();

        Assert.True(installedSnapshots > 0);

        void RunFaults()
        {
            foreach (var isFailover in new[] { true, false })
            {
                var victim = Leader;
                if (isFailover) Cluster.Schedule(TimeSpan.FromMilliseconds(150), () => Cluster.KillProcess(victim));
                else Cluster.Network.IsolateNode(victim);
                for (var command = 0; command < 40; command++)
                {
                    if (command % 16 == 0) Use(wallets => Watch(wallets, node: null));
                    Use(wallets => wallets.ProposeAsync(Draw(random)));
                    Advance(0.02 * random.NextDouble());
                }

                Advance(5);
                Cluster.Await(Cluster[Cluster.NodesInLeaderRole.Single(one => one != victim)].Operators.TryTakeSnapshot());
                if (isFailover) Restart(victim);
                Cluster.Network.HealAll();
                Advance(5);
                Check();
            }
        }

        void Check()
        {
            foreach (var (_, owners, seen) in views)
            {
                Assert.All(seen, one => Assert.Equal(owners.Select(states[one.Index].Get), one.Value));
                Assert.Equal(seen.Select(one => one.Index).Distinct().Order(), seen.Select(one => one.Index));
                Assert.Equal(owners.Select(GetNode(Leader).LatestState.State.Get), seen[^1].Value);
            }
        }

        void Restart(NodeId node)
        {
            views.RemoveAll(view => view.Node == node);
            Cluster.Restart(node);
            Advance(0.01);
            WatchNode(node);
        }

        void WatchNode(NodeId id)
        {
            var node = GetNode(id);
            node.LocalStates.Subscribe(applied => states[applied.Index] = applied.State);
            node.Client.ObserveFeed().OfType<FeedItem<Wallets>.Reset>().Skip(1).Subscribe(_ => installedSnapshots++);
            for (var i = 0; i < 3; i++) Watch(node.Client, id);
        }

        Unit Watch(IWallets wallets, NodeId? node)
        {
            var owners = Enumerable.Range(0, random.Next(2, 7)).Select(_ => random.Next(Owners)).ToArray();
            var view = RaftView.Combine(owners.Select(owner => queries[random.Next(queries.Length)].For(owner)));
            views.Add((node, owners, Collect(wallets.Observe(view).WithIndex())));
            return default;
        }
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Nested_view_has_the_same_value_in_each_kind_of_read(bool isRemote)
    {
        Start(Mode.Simulation);
        Propose(new Pay(1, 10), new Pay(2, 20));
        var view = RaftView.Combine(Plain.For(2), Keyed.ForEach(1, 2, 1), Keyed.ForEach(), RaftView.Combine(Plain.For(3), Keyed.For(1)));
        var expected = view.Evaluate(GetNode(Leader).LatestState.State);

        Assert.Equal([10, 20, 10], expected.Item2);
        Assert.Equal(expected, Cluster.Await(Use(isRemote, wallets => wallets.ReadAsync(view))));
        Assert.Equal(expected, Cluster.Await(Use(isRemote, wallets => wallets.ReadStaleAsync(view))).Result);
        Assert.Equal(expected, Cluster.Await(Use(isRemote, wallets => wallets.Read(view).ToTask())));
        Assert.Equal(expected, Cluster.Await(Use(isRemote, wallets => wallets.Observe(view).Take(1).ToTask())));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Empty_view_has_one_empty_value(bool isRemote)
    {
        Start(Mode.Simulation);
        var view = Use(isRemote, wallets => wallets.Observe(Keyed.ForEach()));
        var values = Use(isRemote, _ => Collect(view));

        Cluster.Await(Use(isRemote, _ => view.WaitUntilCurrentAsync()));

        Assert.Empty(Assert.Single(values));
        Assert.Empty(Cluster.Await(Use(isRemote, wallets => wallets.ReadAsync(Keyed.ForEach()))));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Query_that_throws_ends_its_view_without_a_mixed_value(bool isRemote)
    {
        Start(Mode.Simulation, queries: [Plain, Inverse]);
        var seen = Use(isRemote, wallets => Collect(wallets.Observe(Plain.For(1), Inverse.For(1)).Materialize()));
        Advance(1);

        Propose(new Pay(1, -1));

        Assert.Equal((0, 6), seen[0].Value);
        Assert.Contains("'inverse' has failed", seen[1].Exception?.Message);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void View_counts_as_one_observer_for_each_result_until_it_ends(bool isRemote)
    {
        Start(Mode.Simulation, maxObservers: 5);

        Assert.Equal(RejectionCause.TooManySubscribers, Assert.Throws<RaftRequestException>(() => Take(6)).Cause);
        Assert.Equal([5, 5], [Take(5).Count, Take(5).Count]);

        IReadOnlyList<long> Take(int size) =>
            Cluster.Await(Use(isRemote, wallets => wallets.Observe(Keyed.ForEach(Enumerable.Range(0, size))).Take(1).ToTask()));
    }

    [Fact]
    public void View_that_is_larger_than_a_frame_can_be_observed_but_not_read()
    {
        var large = new RaftQuery<Wallets, int, string>("large", (all, owner) => $"{all.Get(owner)}".PadRight(1 << 20));
        Start(Mode.Production, queries: [large]);
        var view = large.ForEach(0, 1, 2, 3, 4);
        var values = Use(wallets => Collect(wallets.Observe(view).Select(texts => string.Concat(texts.Select(text => text.Trim())))));
        Advance(2);

        Propose(new Move(0, 4));
        Advance(2);

        Assert.Equal(["00000", "-10001"], values);
        Assert.Contains("do not fit", Assert.Throws<RaftRequestException>(() => Cluster.Await(Use(all => all.ReadAsync(view)))).Message);
    }

    [Fact]
    public void Sweep_corrects_a_view_without_a_further_command()
    {
        Start(Mode.UnderLoad);
        var values = Use(wallets => Collect(wallets.Observe(Plain.For(1), Incomplete.For(2))));
        Advance(1);

        Propose(new Move(1, 2));
        Advance(2);

        Assert.Equal((-1, 1), values[^1]);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Overlapping_waits_each_end_with_their_own_command_in_the_value(bool isRemote)
    {
        Start(Mode.UnderLoad);

        Cluster.Await(Use(isRemote, wallets =>
        {
            var (view, single) = (wallets.Observe(Keyed.ForEach(0, 1, 2), Plain.For(0)), wallets.Observe(Keyed.For(0)));
            var (views, singles, states) = (Collect(view), Collect(single), Collect(wallets.States));
            return Task.WhenAll(
                PayAsync(0, single, () => singles[^1]), PayAsync(1, view, () => views[^1].Item1[1]),
                PayAsync(2, view, () => views[^1].Item1[2]), PayAsync(3, wallets.States, () => states[^1].Get(3)));

            async Task PayAsync<T>(int owner, IRaftObservable<T> observable, Func<long> getShown)
            {
                for (var paid = 1; paid <= 20; paid++)
                {
                    await wallets.ProposeAsync(new Pay(owner));
                    await observable.WaitUntilCurrentAsync();
                    Assert.Equal(paid, getShown());
                }
            }
        }));
    }

    [Fact]
    public void Wait_outlasts_a_failover_and_repeats_no_value()
    {
        Start(Mode.Simulation);
        var balances = Use(wallets => wallets.Observe(Keyed.For(1)));
        var values = Use(_ => Collect(balances));
        Advance(1);

        Cluster.PowerOff(Leader);
        Cluster.Await(Use(_ => balances.WaitUntilCurrentAsync()));

        Assert.Equal([0], values);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Wait_times_out_without_a_quorum_and_the_subscription_goes_on(bool isRemote)
    {
        Start(Mode.Simulation);
        var values = Use(isRemote, wallets => Collect(wallets.States));
        foreach (var node in Cluster.Nodes) Cluster.Network.IsolateNode(node);

        var failure = Assert.Throws<RaftRequestException>(Wait);
        Cluster.Network.HealAll();
        Propose(new Pay(1));
        Wait();

        Assert.Equal((RequestFailure.Unavailable, 1), (failure.Failure, values[^1].Get(1)));

        void Wait() => Cluster.Await(Use(isRemote, wallets => wallets.States.WaitUntilCurrentAsync()));
    }

    [Fact]
    public void Wait_fails_if_the_subscription_has_failed_before()
    {
        Start(Mode.Simulation, queries: [Inverse]);
        var values = GetClient(Leader).Observe(Inverse.For(1));
        values.Subscribe(_ => { }, _ => { });
        Propose(new Pay(1, -1));
        Propose(new Pay(1, 2));

        Assert.Throws<RaftRequestException>(() => Cluster.Await(values.WaitUntilCurrentAsync()));
    }

    [Fact]
    public void Wait_on_a_new_observable_is_refused()
    {
        Start(Mode.Simulation);

        Assert.Throws<InvalidOperationException>(() => Cluster.Await(GetClient(Leader).Observe(Keyed.For(1)).WaitUntilCurrentAsync()));
    }

    [Theory]
    [InlineData(false, "Observe"), InlineData(true, "Observe"), InlineData(false, "Read"), InlineData(true, "Read")]
    [InlineData(false, "ObserveFeed"), InlineData(true, "ObserveFeed")]
    public void Retry_makes_four_attempts_a_second(bool isRemote, string call)
    {
        Start(Mode.Simulation, queries: [Inverse]);
        Propose(new Pay(1, -1));
        var errors = 0;

        Use(isRemote, wallets => Observable.Defer(() => Create(wallets)).Do(_ => { }, _ => errors++).Retry(1_000).Subscribe());
        Advance(10);

        Assert.InRange(errors, 39, 41);

        IObservable<long> Create(IWallets wallets) => call switch
        {
            "Observe" => wallets.Observe(Inverse.For(1)),
            "Read" => wallets.Read(Inverse.For(1)),
            _ => wallets.ObserveFeed(Payments.For(1)).Select(_ => 0L),
        };
    }
}
