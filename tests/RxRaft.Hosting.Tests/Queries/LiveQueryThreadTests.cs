using System.Linq;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading;
using System.Threading.Tasks;
using Change = RxRaft.FeedItem<RxRaft.Hosting.Queries.Wallets>;

namespace RxRaft.Hosting.Queries;

/// <summary>Only on real threads can a query block, and skip states.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class LiveQueryThreadTests
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Query_that_blocks_delays_no_command_and_no_other_query_of_its_view()
    {
        await using var node = WalletMachine.StartNode(scheduler: null);
        var client = node.GetClient<Wallets>();
        var (entered, released) = (new TaskCompletionSource(), new TaskCompletionSource());
        var blocking = new RaftQuery<Wallets, bool>("blocking", _ => Block(entered, released.Task));
        using var blocked = client.Observe(blocking, WalletMachine.Plain.For(1)).Subscribe();
        await entered.Task.WaitAsync(MaxWait);

        await client.ProposeAsync(new Pay(1));

        Assert.Equal(1, await client.Observe(WalletMachine.Plain.For(1)).FirstAsync().Timeout(MaxWait));
        released.SetResult();
    }

    [Theory]
    [InlineData(100, 10)]       // their keys are read
    [InlineData(2, 10)]         // the window has lost them
    [InlineData(100, 50)]       // they outnumber the results
    public async Task Commands_of_skipped_states_reach_their_observers(int window, int count)
    {
        await using var node = WalletMachine.StartNode(scheduler: null, new() { MaxFeedCommands = window });
        var client = node.GetClient<Wallets>();
        var (entered, released) = (new TaskCompletionSource(), new TaskCompletionSource());
        var query = WalletMachine.AddKeys(new("balance", (all, id) => id < 0 && Block(entered, released.Task) ? 0 : all.Get(id)));
        var early = client.Observe(query.For(1)).WithIndex().Replay().AutoConnect(0);
        var late = client.Observe(query.For(2)).WithIndex().Replay().AutoConnect(0);
        await early.Zip(late).FirstAsync().Timeout(MaxWait);
        using var blocked = client.Observe(query.For(-1)).Subscribe();
        await entered.Task.WaitAsync(MaxWait);

        await client.ProposeAsync(new Pay(1));
        await Task.WhenAll(Enumerable.Range(0, count).Select(_ => client.ProposeAsync(new Pay(2))));
        released.SetResult();
        var last = await late.FirstAsync(value => value.Value == count).Timeout(MaxWait);
        await client.ProposeAsync(new Pay(2));        // so a value from the sweep would have a later index

        Assert.True((await early.FirstAsync(value => value.Value == 1).Timeout(MaxWait)).Index <= last.Index);
    }

    [Fact]
    public async Task Filter_with_keys_loses_no_command_under_load()
    {
        const int Owners = 50, Rounds = 200;
        await using var node = WalletMachine.StartNode(scheduler: null);
        var client = node.GetClient<Wallets>();
        await client.ProposeAsync(new Audit());
        var received = Task.WhenAll(Enumerable.Range(0, Owners).Select(owner => client.ObserveFeed(WalletMachine.Payments.For(owner))
            .OfType<Change.Applied>().Select(item => (int)((Pay)item.Command).Amount).Take(Rounds).ToArray().ToTask()));

        await Task.WhenAll(Enumerable.Range(0, Owners).Select(async owner =>
        {
            for (var round = 0; round < Rounds; round++) await client.ProposeAsync(new Pay(owner, round));
        }));

        Assert.All(await received.WaitAsync(MaxWait), amounts => Assert.Equal(Enumerable.Range(0, Rounds), amounts));
    }

    [Fact]
    public async Task Views_keep_their_total_while_queries_and_subscribers_skip_states()
    {
        await using var node = WalletMachine.StartNode(scheduler: null);
        var client = node.GetClient<Wallets>();
        var (wrongTotals, latest) = (0, 0L);
        var view = client.Observe(WalletMachine.Keyed.ForEach(1, 2, 3, 4), WalletMachine.Plain.For(0));
        using var subscription = view.Subscribe(value =>
        {
            if (value.Item1.Sum() + value.Item2 != 0) wrongTotals++;
            latest = value.Item2;
        });

        await Task.WhenAll(Enumerable.Range(0, 20).Select(async caller =>
        {
            for (var round = 0; round < 500; round++) await client.ProposeAsync(new Move(1 + caller % 4, 0));
        }));
        await view.WaitUntilCurrentAsync();

        Assert.Equal((0, 10_000), (wrongTotals, latest));
    }

    [Fact]
    public async Task Blocked_subscriber_of_CombineLatest_does_not_stop_other_observers()
    {
        const int Sources = 40;
        await using var node = WalletMachine.StartNode(scheduler: null);
        var client = node.GetClient<Wallets>();
        var (entered, released) = (new TaskCompletionSource(), new TaskCompletionSource());
        var balances = client.Observe(WalletMachine.Plain.For(1));
        using var combined = Enumerable.Repeat(balances, Sources)
            .CombineLatest().Where(all => all.Contains(1)).Subscribe(_ => Block(entered, released.Task));
        await balances.WaitUntilCurrentAsync();

        await client.ProposeAsync(new Pay(1));
        await entered.Task.WaitAsync(MaxWait);
        var balance = await balances.FirstAsync().Timeout(MaxWait);
        released.SetResult();

        Assert.Equal(1, balance);
    }

    private static bool Block(TaskCompletionSource entered, Task released)
    {
        ThreadPool.QueueUserWorkItem(_ => entered.TrySetResult());
        return released.Wait(2 * MaxWait);
    }
}
