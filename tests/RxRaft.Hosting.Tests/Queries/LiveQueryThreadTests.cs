using System.Linq;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading;
using System.Threading.Tasks;
using Change = RxRaft.FeedItem<RxRaft.Hosting.Queries.Wallets, RxRaft.Hosting.Queries.WalletCommand, int>;

namespace RxRaft.Hosting.Queries;

/// <summary>Only on real threads can a query block, and skip states.</summary>
public sealed class LiveQueryThreadTests
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Query_that_blocks_delays_no_command_and_no_other_query()
    {
        await using var node = WalletMachine.StartNode(scheduler: null);
        var (entered, released) = (new TaskCompletionSource(), new TaskCompletionSource());
        var blocking = new RaftQuery<Wallets, bool>("blocking", _ => Block(entered, released.Task));
        using var blocked = node.Observe(blocking).Subscribe();
        await entered.Task.WaitAsync(MaxWait);

        await node.ProposeAsync(new Pay(1));

        Assert.Equal(1, (await node.Observe(WalletMachine.Plain, 1).FirstAsync().Timeout(MaxWait)).Result);
        released.SetResult();
    }

    [Theory]
    [InlineData(100, 10)]       // their keys are read
    [InlineData(2, 10)]         // the window has lost them
    [InlineData(100, 50)]       // they outnumber the results
    public async Task Commands_of_skipped_states_reach_their_observers(int window, int count)
    {
        await using var node = WalletMachine.StartNode(scheduler: null, new() { MaxFeedCommands = window });
        var (entered, released) = (new TaskCompletionSource(), new TaskCompletionSource());
        var query = WalletMachine.AddKeys(new("balance", (all, id) => id < 0 && Block(entered, released.Task) ? 0 : all.Get(id)));
        var (early, late) = (node.Observe(query, 1).Replay().AutoConnect(0), node.Observe(query, 2).Replay().AutoConnect(0));
        await early.Zip(late).FirstAsync().Timeout(MaxWait);
        using var blocked = node.Observe(query, -1).Subscribe();
        await entered.Task.WaitAsync(MaxWait);

        await node.ProposeAsync(new Pay(1));
        await Task.WhenAll(Enumerable.Range(0, count).Select(_ => node.ProposeAsync(new Pay(2))));
        released.SetResult();
        var last = await late.FirstAsync(value => value.Result == count).Timeout(MaxWait);
        await node.ProposeAsync(new Pay(2));        // so a value from the sweep would have a later index

        Assert.True((await early.FirstAsync(value => value.Result == 1).Timeout(MaxWait)).Index <= last.Index);
    }

    [Fact]
    public async Task Filter_with_keys_loses_no_command_under_load()
    {
        const int Owners = 50, Rounds = 200;
        await using var node = WalletMachine.StartNode(scheduler: null);
        await node.ProposeAsync(new Audit());
        var received = Task.WhenAll(Enumerable.Range(0, Owners).Select(owner => node.ObserveChanges(WalletMachine.Payments, owner)
            .OfType<Change.Applied>().Select(item => (int)((Pay)item.Command).Amount).Take(Rounds).ToArray().ToTask()));

        await Task.WhenAll(Enumerable.Range(0, Owners).Select(async owner =>
        {
            for (var round = 0; round < Rounds; round++) await node.ProposeAsync(new Pay(owner, round));
        }));

        Assert.All(await received.WaitAsync(MaxWait), amounts => Assert.Equal(Enumerable.Range(0, Rounds), amounts));
    }

    private static bool Block(TaskCompletionSource entered, Task released)
    {
        ThreadPool.QueueUserWorkItem(_ => entered.TrySetResult());
        return released.Wait(2 * MaxWait);
    }
}
