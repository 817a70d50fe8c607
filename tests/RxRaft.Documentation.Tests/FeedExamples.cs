using System.Diagnostics.CodeAnalysis;
using System.Net.ServerSentEvents;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft;

namespace Examples.Composing;

public sealed class FeedExamples
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    private readonly string address = $"{FreeAddresses.Take(1)[0]}";

    [Fact]
    public async Task Node_and_client_have_the_feed()
    {
        using var host = await StartAsync();
        await using var client = Connect();
        var ledger = host.Services.GetRequiredService<IRaftClient<Accounts>>();

        // begin-snippet: feed-example
        using var subscription = ledger.ObserveFeed().Subscribe(item => Console.WriteLine(item switch
        {
            FeedItem<Accounts>.Reset reset => $"{reset.State.Balances.Count} accounts",
            FeedItem<Accounts>.Applied { Command: Transfer transfer, Result: int left } => $"{transfer.From} has {left} left",
            FeedItem<Accounts>.Applied other => $"applied {other.Command}",
            FeedItem<Accounts>.CaughtUp => $"current at {item.Position}",
        }));
        // end-snippet

        ledger = client.GetClient<Accounts>();
        await ledger.ProposeAsync(new Transfer("ada", "bob", 30));
        var first = await ledger.ObserveFeed(Ledger.Account.For("ada")).FirstAsync();
        Assert.Equal([new("ada", 70)], Assert.IsType<FeedItem<Accounts>.Reset>(first).State.Balances);
    }

    [Fact]
    public async Task Projection_continues_at_its_stored_position_and_follows_a_reset()
    {
        await using var client = Connect();
        var directory = Directory.CreateTempSubdirectory();
        var connectionString = $"Data Source={directory.FullName}/bank.db;Pooling=false";
        using (var host = await StartAsync())
        {
            await client.GetClient<Accounts>().ProposeAsync(new Transfer("ada", "bob", 30));
            await ProjectUntilAsync(client, "ada=70,bob=30");
            await client.GetClient<Accounts>().ProposeAsync(new Transfer("bob", "eve", 5));
            await ProjectUntilAsync(client, "ada=70,bob=25,eve=5");
            await host.StopAsync();
        }

        using var blank = await StartAsync();
        await using var restarted = Connect();
        await restarted.GetClient<Accounts>().ProposeAsync(new Transfer("ada", "bob", 1));
        await ProjectUntilAsync(restarted, "ada=99,bob=1");
        directory.Delete(recursive: true);

        async Task ProjectUntilAsync(RaftClient source, string rows)
        {
            await using var database = new SqliteConnection(connectionString);
            await database.OpenAsync();
            using var stopping = new CancellationTokenSource();
            var projection = ProjectAsync(source.GetClient<Accounts>(), database, stopping.Token);
            await Observable.Interval(TimeSpan.FromMilliseconds(10)).FirstAsync(_ => ReadRows() == rows).ToTask().WaitAsync(MaxWait);
            await stopping.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => projection);
        }

        string? ReadRows()
        {
            using var reader = new SqliteConnection(connectionString);
            reader.Open();
            using var query = new SqliteCommand("SELECT group_concat(name || '=' || balance ORDER BY name) FROM balances", reader);
            return query.ExecuteScalar() as string;
        }
    }

    [Fact]
    public async Task Browser_gets_the_balance_of_one_account_and_continues_after_its_last_event()
    {
        var builder = WebApplication.CreateSlimBuilder(["--environment=Development", "--urls=http://127.0.0.1:0"]);
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft")).AddStateMachine(new Ledger());
        await using var app = builder.Build();

        // begin-snippet: feed-feed-in-browser
        app.MapRaftFeed<Accounts>("/accounts/{name}/events",
            reset: (accounts, http) => accounts.Balances.GetValueOrDefault($"{http.GetRouteValue("name")}"),
            applied: (item, http) => item.Command is Transfer transfer ? GetChange(transfer, $"{http.GetRouteValue("name")}") : null);

        static int? GetChange(Transfer transfer, string name) => (transfer.From == name, transfer.To == name) switch
        {
            (true, false) => -transfer.Amount,
            (false, true) => transfer.Amount,
            _ => null,
        };
        // end-snippet

        await app.StartAsync();
        var ledger = app.Services.GetRequiredService<IRaftClient<Accounts>>();
        await ledger.ProposeAsync(new Transfer("ada", "bob", 30));
        var reset = await ReadFirstEvent(lastId: null);
        await ledger.ProposeAsync(new Transfer("bob", "eve", 20));
        await ledger.ProposeAsync(new Transfer("ada", "eve", 5));
        var next = await ReadFirstEvent(reset.EventId);

        Assert.Equal([("reset", "70"), ("applied", "-5")], [(reset.EventType, reset.Data), (next.EventType, next.Data)]);

        async Task<SseItem<string>> ReadFirstEvent(string? lastId)
        {
            using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false, MaxResponseDrainSize = 0 });
            if (lastId is not null) client.DefaultRequestHeaders.Add("Last-Event-ID", lastId);
            await using var events = await client.GetStreamAsync($"{app.Urls.Single()}/accounts/ada/events");
            return await SseParser.Create(events).EnumerateAsync().FirstAsync();
        }
    }

    [SuppressMessage("Security", "CA2100", Justification = "All statements are constants.")]
    private static async Task ProjectAsync(IRaftClient<Accounts> ledger, SqliteConnection database, CancellationToken stopping)
    {
        // begin-snippet: feed-table-in-database
        Run("CREATE TABLE IF NOT EXISTS balances (name TEXT PRIMARY KEY, balance INTEGER)");
        Run("CREATE TABLE IF NOT EXISTS feed (id INTEGER PRIMARY KEY, position TEXT)");
        FeedPosition? after = Run("SELECT position FROM feed") is string text ? FeedPosition.Parse(text) : null;

        await foreach (var item in ledger.ReadFeedAsync(after, cancellationToken: stopping))
        {
            using var transaction = database.BeginTransaction();
            switch (item)
            {
                case FeedItem<Accounts>.Reset reset:
                    Run("DELETE FROM balances");
                    foreach (var (name, balance) in reset.State.Balances) Add(name, balance);
                    break;
                case FeedItem<Accounts>.Applied { Command: Transfer transfer }:
                    Add(transfer.From, -transfer.Amount);
                    Add(transfer.To, transfer.Amount);
                    break;
            }

            Run("REPLACE INTO feed VALUES (1, @0)", item.Position.ToString());
            transaction.Commit();
        }

        void Add(string name, int amount) =>
            Run("INSERT INTO balances VALUES (@0, @1) ON CONFLICT DO UPDATE SET balance = balance + @1", name, amount);

        object? Run(string sql, params object[] values)
        {
            using var command = database.CreateCommand();       // it joins the open transaction
            command.CommandText = sql;
            foreach (var (number, value) in values.Index()) command.Parameters.AddWithValue($"@{number}", value);
            return command.ExecuteScalar();
        }
        // end-snippet
    }

    private RaftClient Connect() => RaftClient.Connect(new() { Cluster = "bank", Addresses = [address] }, new Ledger());

    private async Task<IHost> StartAsync()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new()
        {
            Args = ["Raft:Cluster=bank", "Raft:Id=1", $"Raft:Listen={address}", $"Raft:Peers:1={address}"],
        });
        builder.Configuration["Raft:AllowInMemoryStorage"] = "true";
        builder.Configuration["Raft:MinElectionTimeout"] = "00:00:00.1";
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft")).AddStateMachine(new Ledger()).ServeClients();
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    /// <summary>The ledger of the README, with a filter.</summary>
    private sealed class Ledger : RaftStateMachine<Accounts>
    {
        // begin-snippet: feed-filters
        public static readonly FeedFilter<Accounts, string> Account = new(
            "account",
            selectState: (accounts, name) => new(accounts.Balances.Clear().Add(name, accounts.Balances.GetValueOrDefault(name))),
            keys: (command, _) => command is Transfer transfer ? [transfer.From, transfer.To] : []);
        // end-snippet

        public override Accounts InitialState => new Composing.Ledger().InitialState;
    }
}
