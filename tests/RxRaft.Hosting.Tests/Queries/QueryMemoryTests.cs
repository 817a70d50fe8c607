using System.Reactive.Concurrency;
using System.Runtime.CompilerServices;

namespace RxRaft.Hosting.Queries;

/// <summary>A static query or filter must not keep a stopped node alive. A node must not keep a filter that nobody uses.</summary>
/// <remarks>A weak table of .NET 11 does not ensure that: see tests/findings/dotnet-weak-table-outlives-its-owner.sh.</remarks>
public sealed class QueryMemoryTests
{
    [Fact]
    public void Static_query_does_not_keep_a_stopped_node_alive() =>
        AssertCollected(client => client.Observe(WalletMachine.Keyed.For(1)).Subscribe());

    [Fact]
    public void Static_filter_with_keys_does_not_keep_a_stopped_node_alive() =>
        AssertCollected(client => client.ObserveFeed(WalletMachine.Payments.For(1)).Subscribe());

    [Fact]
    public void Node_forgets_a_filter_whose_last_subscriber_has_left()
    {
        var scheduler = new HistoricalScheduler();
        var node = WalletMachine.StartNode(scheduler);
        var client = node.GetClient<Wallets>();
        var captured = UseNewFilter(client, scheduler);

        GC.Collect();       // no command follows, as without a quorum

        Assert.False(captured.IsAlive);
        node.StopImmediately();
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference UseNewFilter(IRaftClient<Wallets> client, HistoricalScheduler scheduler)
    {
        int[] keys = [1];
        var filter = new FeedFilter<Wallets, int>("new", (wallets, _) => wallets, keys: (_, _) => keys);
        using (client.ObserveFeed(filter.For(1)).Subscribe()) scheduler.AdvanceBy(TimeSpan.FromSeconds(2));
        return new(keys);
    }

    private static void AssertCollected(Func<IRaftClient<Wallets>, IDisposable> subscribe)
    {
        var (node, scheduler) = RunAndStop(subscribe);

        GC.Collect();

        Assert.False(node.IsAlive);
        Assert.False(scheduler.IsAlive);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static (WeakReference Node, WeakReference Scheduler) RunAndStop(Func<IRaftClient<Wallets>, IDisposable> subscribe)
    {
        var scheduler = new HistoricalScheduler();
        var node = WalletMachine.StartNode(scheduler);
        subscribe(node.GetClient<Wallets>());
        scheduler.AdvanceBy(TimeSpan.FromSeconds(2));
        node.StopImmediately();
        return (new(node.Machines.Get<Wallets>()), new(scheduler));
    }
}
