using System.Diagnostics.CodeAnalysis;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Reactive.Threading.Tasks;
using DynamicData;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft;

namespace Examples;

public sealed class FeedExamples
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    private readonly string address = $"{FreeAddresses.Take(1)[0]}";

    [Fact]
    public async Task Node_and_client_have_the_feed()
    {
        using var host = await StartAsync();
        await using var client = Connect();
        var bank = host.Services.GetRequiredService<IRaftClient<Balances>>();

        // begin-snippet: feed-example
        using var subscription = bank.ObserveFeed().Subscribe(item => Console.WriteLine(item switch
        {
            FeedItem<Balances>.Reset reset => $"{reset.State.ByAccount.Count} accounts",
            FeedItem<Balances>.Applied { Command: Deposit deposit, Result: long balance, WallClock: var time } =>
                $"{time:T}: {deposit.Account} now has {balance}",
            _ => $"current at {item.Position}",
        }));
        // end-snippet

        bank = client.GetClient<Balances>();

        // begin-snippet: feed-filters-2
        using var ada = bank.ObserveFeed(Bank.Account.For("ada")).Subscribe(Console.WriteLine);
        // end-snippet

        await bank.ProposeAsync(new Deposit("ada", 100));
        await bank.ProposeAsync(new Deposit("bob", 5));
        var first = await bank.ObserveFeed(Bank.Account.For("ada")).FirstAsync();
        Assert.Equal([new("ada", 100)], Assert.IsType<FeedItem<Balances>.Reset>(first).State.ByAccount);
    }

    [Fact]
    public async Task Projection_continues_at_its_stored_position_and_follows_a_reset()
    {
        await using var client = Connect();
        var directory = Directory.CreateTempSubdirectory();
        var connectionString = $"Data Source={directory.FullName}/bank.db;Pooling=false";
        using (var host = await StartAsync())
        {
            await client.GetClient<Balances>().ProposeAsync(new Deposit("ada", 100));
            await ProjectUntilAsync(client, "ada=100");
            await client.GetClient<Balances>().ProposeAsync(new Deposit("bob", 5));
            await ProjectUntilAsync(client, "ada=100,bob=5");
            await host.StopAsync();
        }

        using var blank = await StartAsync();
        await using var restarted = Connect();
        await restarted.GetClient<Balances>().ProposeAsync(new Deposit("eve", 1));
        await ProjectUntilAsync(restarted, "eve=1");
        directory.Delete(recursive: true);

        async Task ProjectUntilAsync(RaftClient source, string rows)
        {
            await using var database = new SqliteConnection(connectionString);
            await database.OpenAsync();
            using var stopping = new CancellationTokenSource();
            var projection = ProjectAsync(source.GetClient<Balances>(), database, stopping.Token);
            await Observable.Interval(TimeSpan.FromMilliseconds(10)).FirstAsync(_ => ReadRows() == rows).ToTask().WaitAsync(MaxWait);
            await stopping.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => projection);
        }

        string? ReadRows()
        {
            using var reader = new SqliteConnection(connectionString);
            reader.Open();
            using var query = new SqliteCommand("SELECT group_concat(account || '=' || balance ORDER BY account) FROM balances", reader);
            return query.ExecuteScalar() as string;
        }
    }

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

    private static IObservable<IChangeSet<KeyValuePair<string, long>, string>> ToChangeSets(IObservable<FeedItem<Balances>> feed)
    {
        // begin-snippet: feed-dynamicdata-cache
        var balances = Observable.Create<IChangeSet<KeyValuePair<string, long>, string>>(observer =>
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
        // end-snippet

        return balances;
    }

    [SuppressMessage("Security", "CA2100", Justification = "All statements are constants.")]
    private static async Task ProjectAsync(IRaftClient<Balances> bank, SqliteConnection database, CancellationToken stopping)
    {
        // begin-snippet: feed-table-in-database
        Run("CREATE TABLE IF NOT EXISTS balances (account TEXT PRIMARY KEY, balance INTEGER)");
        Run("CREATE TABLE IF NOT EXISTS feed (id INTEGER PRIMARY KEY, position TEXT)");
        FeedPosition? after = Run("SELECT position FROM feed") is string text ? FeedPosition.Parse(text) : null;

        await foreach (var item in bank.ReadFeedAsync(after, cancellationToken: stopping))
        {
            using var transaction = database.BeginTransaction();
            switch (item)
            {
                case FeedItem<Balances>.Reset reset:
                    Run("DELETE FROM balances");
                    foreach (var (name, value) in reset.State.ByAccount) Run("INSERT INTO balances VALUES (@0, @1)", name, value);
                    break;
                case FeedItem<Balances>.Applied { Command: Deposit deposit, Result: long balance }:
                    Run("REPLACE INTO balances VALUES (@0, @1)", deposit.Account, balance);
                    break;
            }

            Run("REPLACE INTO feed VALUES (1, @0)", item.Position.ToString());
            transaction.Commit();
        }

        object? Run(string sql, params object[] values)
        {
            using var command = database.CreateCommand();       // it joins the open transaction
            command.CommandText = sql;
            foreach (var (number, value) in values.Index()) command.Parameters.AddWithValue($"@{number}", value);
            return command.ExecuteScalar();
        }
        // end-snippet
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

    /// <summary>The bank of the examples, with a filter.</summary>
    private sealed class Bank : RaftStateMachine<Balances>
    {
        // begin-snippet: feed-filters
        public static readonly FeedFilter<Balances, string> Account = new(
            "account",
            selectState: (balances, name) => new(balances.ByAccount.Clear().Add(name, balances.Of(name))),
            includes: (command, _, name) => command is Deposit deposit && deposit.Account == name);
        // end-snippet

        public override Balances InitialState => new Examples.Bank().InitialState;
    }
}
