using System.Data;
using Npgsql;

namespace RxRaft.EntityFrameworkCore;

/// <summary>A holder is paused or cut off in the middle of a write to PostgreSQL.</summary>
/// <remarks>On a busy computer, the short idle timeout can also end a write before the planned fault. Such a attempt is repeated.</remarks>
[Collection(Category.Postgres), Trait(Category.Name, Category.Postgres)]
public sealed class FaultTests(PostgresFixture postgres, ITestOutputHelper output) : IAsyncLifetime
{
    private const string Database = "faults";
    private const int MaxAttempts = 200;

    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(150), Long = TimeSpan.FromMinutes(5);

    private readonly ShopDb successor = Connect(postgres.Port, Retries.Off, new());

    public enum Route { Direct, PgBouncer }

    /// <summary>With <see cref="Wrapped"/>, the caller also puts the write into the execution strategy, as EF Core advises.</summary>
    public enum Retries { Off, On, Wrapped }

    public enum Write { SaveChanges, Statements }

    public enum Fault { PauseAndTakeover, CutAndTakeover, Cut }

    public static IEnumerable<object[]> Routes =>
        from route in Enum.GetValues<Route>()
        from retries in new[] { Retries.Off, Retries.On }
        from write in Enum.GetValues<Write>()
        select new object[] { route, retries, write };

    public static IEnumerable<object[]> Faults =>
        from route in Enum.GetValues<Route>()
        from retries in Enum.GetValues<Retries>()
        from write in Enum.GetValues<Write>()
        from fault in Enum.GetValues<Fault>()
        where retries != Retries.Wrapped || fault == Fault.Cut      // only there can a retry succeed
        select new object[] { route, retries, write, fault };

    public async ValueTask InitializeAsync() => await successor.Database.EnsureCreatedAsync();

    public async ValueTask DisposeAsync()
    {
        await successor.DisposeAsync();
        NpgsqlConnection.ClearAllPools();
    }

    [Theory, MemberData(nameof(Faults))]
    public async Task Fault_at_any_message_causes_no_stale_write_or_false_result(Route route, Retries retries, Write write, Fault fault)
    {
        using var proxy = new FaultProxy(GetPort(route));
        var results = new List<string>();
        for (var attempts = 0; ; attempts++)
        {
            Assert.True(attempts < MaxAttempts, "The write does not succeed without a fault");
            var fence = CreateFence(fault == Fault.PauseAndTakeover ? Short : Long);
            await using var db = Connect(proxy.Port, retries, new() { BeforeSave = TryAuditAsync });
            await fence.ClaimAsync(db);

            var breakpoint = proxy.StopAfter(messages: results.Count);
            var writing = Record.ExceptionAsync(() => WriteAsync(fence, db, write, retries, between: TryAuditAsync)).AsTask();
            var isReached = await Task.WhenAny(breakpoint.Reached, writing) != writing;
            if (isReached && fault != Fault.PauseAndTakeover) breakpoint.Cut();
            int? seen = isReached && fault != Fault.Cut ? await TakeOverAsync(fence) : null;
            breakpoint.Resume();
            var failure = await writing;

            var rows = await AssertResultMatchesDatabaseAsync(fence, failure, seen);

            // On a busy computer, the idle timeout can also end the transaction before its first statement has checked the fence.
            if (fault == Fault.PauseAndTakeover && results is [] && failure is PostgresException) continue;

            if (isReached) results.Add($"{failure?.GetType().Name ?? "success"}, {rows} rows");
            else if (failure is null) break;
        }

        output.WriteLine(string.Join('\n', results));

        // The faults have reached from the first request to the reply to the commit.
        if (fault == Fault.PauseAndTakeover) Assert.Equal("FencedException, 0 rows", results[0]);
        else Assert.Equal("CommitOutcomeUnknownException, 2 rows", results[^1]);
        if (fault == Fault.Cut && retries != Retries.Off) Assert.Equal("success, 2 rows", results[0]);
    }

    /// <remarks>The keepalive finds the end of the session, so no statement fails before EF Core sees a closed connection.</remarks>
    [Theory, MemberData(nameof(Routes))]
    public async Task Deposed_holder_does_not_continue_on_a_new_connection(Route route, Retries retries, Write write)
    {
        int? seen = null;
        Exception? failure = null;
        for (var attempts = 0; seen is null && attempts < MaxAttempts; attempts++)
        {
            var fence = CreateFence(Short);
            await using var db = Connect(GetPort(route), retries, new() { BeforeSave = PauseAndAuditAsync }, ";Keepalive=1");
            await fence.ClaimAsync(db);

            failure = await Record.ExceptionAsync(() => WriteAsync(fence, db, write, retries, between: PauseAndAuditAsync));

            await AssertResultMatchesDatabaseAsync(fence, failure, seen);

            async Task PauseAndAuditAsync(DbContext paused)
            {
                seen = await TakeOverAsync(fence);
                using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
                while (paused.Database.GetDbConnection().State == ConnectionState.Open) await timer.WaitForNextTickAsync();
                await TryAuditAsync(paused);
            }
        }

        Assert.Contains("has ended early", Assert.IsType<InvalidOperationException>(failure).Message);
    }

    [Fact]
    public async Task Claim_is_retried_after_a_lost_reply()
    {
        using var proxy = new FaultProxy(postgres.Port);
        var fence = CreateFence(Long);
        await using var db = Connect(proxy.Port, Retries.On, new());
        await db.Invoices.AnyAsync();
        var breakpoint = proxy.StopAfter(messages: 1);

        var claiming = fence.ClaimAsync(db);
        await breakpoint.Reached;
        breakpoint.Cut();
        breakpoint.Resume();

        await claiming;
    }

    private static Fence CreateFence(TimeSpan idleTimeout) => new($"{Guid.NewGuid()}", 1) { IdleTimeout = idleTimeout };

    private static ShopDb Connect(int port, Retries retries, Hooks hooks, string settings = "") => new(new DbContextOptionsBuilder()
        .UseNpgsql(PostgresFixture.GetConnectionString(port, Database) + settings, npgsql =>
        {
            if (retries != Retries.Off) npgsql.EnableRetryOnFailure(6, maxRetryDelay: TimeSpan.FromMilliseconds(10), errorCodesToAdd: null);
        })
        .AddInterceptors(hooks).Options);

    /// <summary>Writes two invoices with the name of the fence. No statement gets a cancellation token, which must not matter.</summary>
    private static Task WriteAsync(Fence fence, ShopDb db, Write write, Retries retries, Func<DbContext, Task> between)
    {
        if (write == Write.SaveChanges) db.Invoices.AddRange(new Invoice { Customer = fence.Name }, new Invoice { Customer = fence.Name });
        return retries == Retries.Wrapped ? db.Database.CreateExecutionStrategy().ExecuteAsync(RunAsync) : RunAsync();

        Task RunAsync() => write == Write.SaveChanges ? fence.SaveChangesAsync(db) : fence.ExecuteAsync(db, _ => RunStatementsAsync());

        async Task RunStatementsAsync()
        {
            var draft = $"draft of {fence.Name}";
            await db.Database.ExecuteSqlAsync($"""INSERT INTO "Invoices" ("Customer") VALUES ({draft})""");
            await between(db);
            await db.Database.ExecuteSqlAsync($"""INSERT INTO "Invoices" ("Customer") VALUES ({fence.Name})""");
            await db.Invoices.Where(invoice => invoice.Customer == draft)
                .ExecuteUpdateAsync(set => set.SetProperty(invoice => invoice.Customer, fence.Name));
        }
    }

    /// <summary>A query that the application tries twice, and then does without. The second try opens the connection again.</summary>
    private static async Task TryAuditAsync(DbContext db)
    {
        for (var tries = 0; tries < 2; tries++)
            if (await Record.ExceptionAsync(() => db.Set<Invoice>().AnyAsync()) is null) return;
    }

    private int GetPort(Route route) => route == Route.Direct ? postgres.Port : postgres.PgBouncerPort;

    /// <summary>Claims with the next token, and returns the number of rows that the new holder reads.</summary>
    private async Task<int> TakeOverAsync(Fence deposed)
    {
        await new Fence(deposed.Name, deposed.Token + 1).ClaimAsync(successor);
        return await successor.Invoices.CountAsync(invoice => invoice.Customer.EndsWith(deposed.Name));
    }

    /// <summary>Compares the database with the result of a write, and with what a new holder has seen. Returns the rows.</summary>
    private async Task<int> AssertResultMatchesDatabaseAsync(Fence fence, Exception? failure, int? seen)
    {
        var rows = await TakeOverAsync(fence);
        int[] allowed = failure switch { null => [2], CommitOutcomeUnknownException => [0, 2], _ => [0] };

        Assert.True(seen is null || seen == rows, $"Stale write: the new holder read {seen} rows, and later there were {rows}");
        Assert.True(allowed.Contains(rows), $"False result: {rows} rows after {failure?.ToString() ?? "success"}");
        return rows;
    }
}
