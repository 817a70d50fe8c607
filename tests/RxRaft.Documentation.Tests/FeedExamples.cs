using System.Collections.Immutable;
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
using BankClient = RxRaft.RaftClient<System.Collections.Immutable.ImmutableDictionary<string, long>, Examples.Deposit, long>;
using Change = RxRaft.FeedItem<System.Collections.Immutable.ImmutableDictionary<string, long>, Examples.Deposit, long>;

namespace Examples;

public sealed class FeedExamples
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    private readonly string address = $"{FreeAddresses.Take(1)[0]}";

    [Fact]
    public async Task Node_and_client_have_the_feed()
    {
        // begin-snippet: feed-filters
        var account = new FeedFilter<ImmutableDictionary<string, long>, Deposit, long, string>(
            "account",
            selectState: (accounts, name) => accounts.Clear().Add(name, accounts.GetValueOrDefault(name)),
            includes: (deposit, _, name) => deposit.Account == name);
        // end-snippet

        using var host = await StartAsync(account);
        await using var client = Connect();
        var node = host.Services.GetRequiredService<RaftNode<ImmutableDictionary<string, long>, Deposit, long>>();

        // begin-snippet: feed-example
        using var subscription = node.ObserveChanges().Subscribe(change => Console.WriteLine(change switch
        {
            Change.Reset reset => $"{reset.State.Count} accounts",
            Change.Applied applied => $"{applied.Command.Account} now has {applied.Result}",
            _ => $"current at {change.Position}",
        }));
        // end-snippet

        // begin-snippet: feed-filters-2
        using var ada = client.ObserveChanges(account, "ada").Subscribe(Console.WriteLine);
        // end-snippet

        await client.ProposeAsync(new("ada", 100));
        await client.ProposeAsync(new("bob", 5));
        Assert.Equal([new("ada", 100)], Assert.IsType<Change.Reset>(await client.ObserveChanges(account, "ada").FirstAsync()).State);
    }

    [Fact]
    public async Task Projection_continues_at_its_stored_position_and_follows_a_reset()
    {
        await using var client = Connect();
        var directory = Directory.CreateTempSubdirectory();
        var connectionString = $"Data Source={directory.FullName}/bank.db;Pooling=false";
        using (var host = await StartAsync())
        {
            await client.ProposeAsync(new("ada", 100));
            await ProjectUntilAsync(client, "ada=100");
            await client.ProposeAsync(new("bob", 5));
            await ProjectUntilAsync(client, "ada=100,bob=5");
            await host.StopAsync();
        }

        using var blank = await StartAsync();
        await using var restarted = Connect();
        await restarted.ProposeAsync(new("eve", 1));
        await ProjectUntilAsync(restarted, "eve=1");
        directory.Delete(recursive: true);

        async Task ProjectUntilAsync(BankClient source, string rows)
        {
            await using var database = new SqliteConnection(connectionString);
            await database.OpenAsync();
            using var stopping = new CancellationTokenSource();
            var projection = ProjectAsync(source, database, stopping.Token);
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
        await client.ProposeAsync(new("ada", 100));

        using var clients = new BehaviorSubject<BankClient>(client);
        using var balances = ToChangeSets(clients.Select(current => current.ObserveChanges()).Switch()).AsObservableCache();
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
        using var feed = new Subject<Change>();
        using var groups = ToChangeSets(feed).Group(account => account.Value).AsObservableCache();

        Reset(ada: 1, bob: 2);
        Reset(ada: 2, bob: 1);

        Assert.Equal(["1 bob", "2 ada"], groups.Items.SelectMany(group => group.Cache.Keys.Select(name => $"{group.Key} {name}")).Order());

        void Reset(long ada, long bob) =>
            feed.OnNext(new Change.Reset(default, new Bank().InitialState.Add("ada", ada).Add("bob", bob), ResetCause.TooOld));
    }

    [Fact]
    public async Task Observer_of_the_change_sets_that_throws_stops_no_other()
    {
        await using var client = Connect();
        using var host = await StartAsync();
        var balances = ToChangeSets(client.ObserveChanges());
        var unsubscribed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var faulty = balances.Finally(unsubscribed.SetResult).Subscribe(_ => throw new InvalidOperationException("a bug in a view"));
        var healthy = balances.WatchValue("bob").FirstAsync().ToTask();

        await client.ProposeAsync(new("ada", 100));
        await unsubscribed.Task.WaitAsync(MaxWait);
        await client.ProposeAsync(new("bob", 5));

        Assert.Equal(5, (await healthy.WaitAsync(MaxWait)).Value);
    }

    private static IObservable<IChangeSet<KeyValuePair<string, long>, string>> ToChangeSets(IObservable<Change> feed)
    {
        // begin-snippet: feed-dynamicdata-cache
        var balances = Observable.Create<IChangeSet<KeyValuePair<string, long>, string>>(observer =>
        {
            var cache = new SourceCache<KeyValuePair<string, long>, string>(account => account.Key);
            var output = cache.Connect().Subscribe(observer);
            var input = feed.Subscribe(change =>
            {
                if (change is Change.Reset reset) cache.EditDiff(reset.State, (old, current) => old.Value == current.Value);
                if (change is Change.Applied applied) cache.AddOrUpdate(KeyValuePair.Create(applied.Command.Account, applied.Result));
            }, observer.OnError, observer.OnCompleted);
            return new CompositeDisposable(input, output, cache);
        });
        // end-snippet

        return balances;
    }

    [SuppressMessage("Security", "CA2100", Justification = "All statements are constants.")]
    private static async Task ProjectAsync(BankClient client, SqliteConnection database, CancellationToken stopping)
    {
        // begin-snippet: feed-table-in-database
        Run("CREATE TABLE IF NOT EXISTS balances (account TEXT PRIMARY KEY, balance INTEGER)");
        Run("CREATE TABLE IF NOT EXISTS feed (id INTEGER PRIMARY KEY, position TEXT)");
        FeedPosition? after = Run("SELECT position FROM feed") is string text ? FeedPosition.Parse(text) : null;

        await foreach (var change in client.ReadChangesAsync(after, cancellationToken: stopping))
        {
            using var transaction = database.BeginTransaction();
            switch (change)
            {
                case Change.Reset reset:
                    Run("DELETE FROM balances");
                    foreach (var (name, balance) in reset.State) Run("INSERT INTO balances VALUES (@0, @1)", name, balance);
                    break;
                case Change.Applied applied:
                    Run("REPLACE INTO balances VALUES (@0, @1)", applied.Command.Account, applied.Result);
                    break;
            }

            Run("REPLACE INTO feed VALUES (1, @0)", change.Position.ToString());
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

    private BankClient Connect() => RaftClient.Connect(new() { Cluster = "bank", Addresses = [address] }, new Bank());

    private async Task<IHost> StartAsync(params RaftQuery[] filters)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new()
        {
            Args = ["Raft:Cluster=bank", "Raft:Id=1", $"Raft:Listen={address}", $"Raft:Peers:1={address}"],
        });
        builder.Configuration["Raft:AllowInMemoryStorage"] = "true";
        builder.Configuration["Raft:MinElectionTimeout"] = "00:00:00.1";
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft"), new Bank()).ServeClients(filters);
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }
}
