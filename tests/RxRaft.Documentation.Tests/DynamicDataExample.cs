using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Reactive.Threading.Tasks;
using DynamicData;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft;

namespace Examples;

/// <summary>A DynamicData cache that follows the change feed: see <c>ToChangeSets</c>.</summary>
public sealed class DynamicDataExample
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    private readonly string address = $"{FreeAddresses.Take(1)[0]}";

    [Fact]
    public async Task Reset_replaces_the_content_of_a_cache_in_one_change_set()
    {
        await using var client = Connect();
        using var host = await StartAsync();
        await client.GetClient<Balances>().ProposeAsync(new Deposit("ada", 100));

        using var clients = new BehaviorSubject<RaftClient>(client);
        var feed = clients.Select(current => current.GetClient<Balances>().ObserveFeed()).Switch();
        using var balances = ToChangeSets(feed).AsObservableCache();
        await balances.Connect().FirstAsync().ToTask().WaitAsync(MaxWait);
        var next = balances.Connect().Skip(1).FirstAsync().ToTask();
        await host.StopAsync();
        await using var restarted = Connect();
        clients.OnNext(restarted);
        using var blank = await StartAsync();

        var removal = Assert.Single(await next.WaitAsync(MaxWait));
        Assert.Equal((ChangeReason.Remove, "ada"), (removal.Reason, removal.Key));
    }

    [Fact]
    public void Rows_that_swap_their_groups_across_a_reset_are_both_kept()
    {
        using var feed = new Subject<FeedItem<Balances>>();
        using var groups = ToChangeSets(feed).Group(account => account.Value).AsObservableCache();

        Reset(ada: 1, bob: 2);
        Reset(ada: 2, bob: 1);

        Assert.Equal(["1 bob", "2 ada"], groups.Items.SelectMany(group => group.Cache.Keys.Select(name => $"{group.Key} {name}")).Order());

        void Reset(long ada, long bob) =>
            feed.OnNext(new FeedItem<Balances>.Reset { State = new(new Bank().InitialState.ByAccount.Add("ada", ada).Add("bob", bob)) });
    }

    [Fact]
    public async Task Observer_of_the_change_sets_that_throws_stops_no_other()
    {
        await using var client = Connect();
        using var host = await StartAsync();
        var balances = ToChangeSets(client.GetClient<Balances>().ObserveFeed());
        var unsubscribed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var faulty = balances.Finally(unsubscribed.SetResult).Subscribe(_ => throw new InvalidOperationException("a bug in a view"));
        var healthy = balances.WatchValue("bob").FirstAsync().ToTask();

        await client.GetClient<Balances>().ProposeAsync(new Deposit("ada", 100));
        await unsubscribed.Task.WaitAsync(MaxWait);
        await client.GetClient<Balances>().ProposeAsync(new Deposit("bob", 5));

        Assert.Equal(5, (await healthy.WaitAsync(MaxWait)).Value);
    }

    /// <remarks>
    /// Each observer has its own cache, so one that throws stops no other. <c>EditDiff</c> turns a reset into one change set. With
    /// <c>Load</c>, the <c>Group</c> of DynamicData 9.4.31 would lose a row when two rows swap their groups.
    /// </remarks>
    private static IObservable<IChangeSet<KeyValuePair<string, long>, string>> ToChangeSets(IObservable<FeedItem<Balances>> feed)
    {
        return Observable.Create<IChangeSet<KeyValuePair<string, long>, string>>(observer =>
        {
            var cache = new SourceCache<KeyValuePair<string, long>, string>(account => account.Key);
            var output = cache.Connect().Subscribe(observer);
            var input = feed.Subscribe(item =>
            {
                if (item is FeedItem<Balances>.Reset reset)
                    cache.EditDiff(reset.State.ByAccount, (old, current) => old.Value == current.Value);
                if (item is FeedItem<Balances>.Applied { Command: Deposit deposit, Result: long balance })
                    cache.AddOrUpdate(KeyValuePair.Create(deposit.Account, balance));
            }, observer.OnError, observer.OnCompleted);
            return new CompositeDisposable(input, output, cache);
        });
    }

    private RaftClient Connect() => RaftClient.Connect(new() { Cluster = "bank", Addresses = [address] }, new Bank());

    private async Task<IHost> StartAsync()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new()
        {
            Args = ["Raft:Cluster=bank", "Raft:Id=1", $"Raft:Listen={address}", $"Raft:Peers:1={address}"],
        });
        builder.Configuration["Raft:AllowInMemoryStorage"] = "true";
        builder.Configuration["Raft:MinElectionTimeout"] = "00:00:00.1";
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft")).AddStateMachine(new Bank()).ServeClients();
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }
}
