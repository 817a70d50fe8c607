using Microsoft.Data.Sqlite;
using RxRaft;
using RxRaft.Transport;

namespace Orders;

/// <summary>Keeps a SQLite table of all orders, in a process outside the cluster.</summary>
/// <remarks>The position is stored in the same transaction as the rows. So after a kill, no change is lost or applied twice.</remarks>
internal sealed class Projection : IDisposable
{
    private readonly SqliteConnection database;

    public Projection(string file)
    {
        database = new(new SqliteConnectionStringBuilder { DataSource = file, Pooling = false }.ConnectionString);
        database.Open();
        Execute("""
            PRAGMA journal_mode = WAL;
            PRAGMA synchronous = NORMAL;
            CREATE TABLE IF NOT EXISTS orders (id TEXT PRIMARY KEY, item TEXT NOT NULL, status TEXT NOT NULL);
            CREATE TABLE IF NOT EXISTS feed (id INTEGER PRIMARY KEY, position TEXT NOT NULL);
            """);
    }

    public FeedPosition? Position => Execute("SELECT position FROM feed") is string text ? FeedPosition.Parse(text) : null;

    public static async Task RunAsync(string file, IReadOnlyList<string> addresses, TlsOptions? tls, CancellationToken stop)
    {
        using var projection = new Projection(file);
        await using var client = RaftClient.Connect(new() { Cluster = "orders", Addresses = [.. addresses], Tls = tls }, new Shop());
        await projection.FollowAsync(after => client.GetClient<Book>().ReadFeedAsync(after, cancellationToken: stop));
    }

    /// <summary>Applies the feed from the stored position on, until it ends.</summary>
    public async Task FollowAsync(Func<FeedPosition?, IAsyncEnumerable<FeedItem<Book>>> read)
    {
        for (var after = Position; ; after = null)
        {
            try
            {
                await foreach (var item in read(after)) Apply(item);
                return;
            }
            catch (ResultLostException missing)
            {
                // The result would be missing again after a restart. The state contains the effect of its command.
                Console.WriteLine($"Projection: loading the state again. {missing.Message}");
            }
        }
    }

    public void Apply(FeedItem<Book> item)
    {
        using var transaction = database.BeginTransaction();
        if (item is FeedItem<Book>.Reset reset)
        {
            Console.WriteLine($"Projection: reset ({reset.Cause}) to {reset.State.Orders.Count} orders");
            Execute("DELETE FROM orders");
            foreach (var order in reset.State.Orders.Values) Store(order);
        }
        else if (item is FeedItem<Book>.Applied applied && Shop.FindChanged(applied.Result) is { } order)
        {
            Store(order);
        }

        Execute("REPLACE INTO feed VALUES (1, $1)", $"{item.Position}");
        transaction.Commit();
    }

    public void Dispose() => database.Dispose();

    private void Store(Order order) => Execute("REPLACE INTO orders VALUES ($1, $2, $3)", $"{order.Id}", order.Item, $"{order.Status}");

    private object? Execute(string sql, params string[] values)
    {
        using var command = database.CreateCommand();
        command.CommandText = sql;
        for (var i = 0; i < values.Length; i++) command.Parameters.AddWithValue($"${i + 1}", values[i]);
        return command.ExecuteScalar();
    }
}
