using Npgsql;

namespace RxRaft.EntityFrameworkCore;

/// <summary>A commit waits for a synchronous standby that is down.</summary>
[Collection(Category.Postgres), Trait(Category.Name, Category.Postgres)]
public sealed class ReplicationTests : IAsyncLifetime
{
    private static readonly Fence Holder = new("invoices", 1) { IdleTimeout = TimeSpan.FromMinutes(5) };
    private static readonly Fence Successor = new("invoices", 2);

    private readonly string database = $"shop{Guid.NewGuid():N}";
    private readonly PostgresFixture postgres;
    private readonly ShopDb admin;

    public ReplicationTests(PostgresFixture postgres)
    {
        this.postgres = postgres;
        admin = Connect(";Options=-c synchronous_commit=local");
    }

    public enum Setup { Direct, PgBouncer, WarningsOff }

    public static TheoryData<Setup> Setups => new(Enum.GetValues<Setup>());

    public async ValueTask InitializeAsync()
    {
        await admin.Database.EnsureCreatedAsync();
        await Holder.ClaimAsync(admin);
        var statement = $"ALTER DATABASE {database} SET synchronous_commit = on";
        await admin.Database.ExecuteSqlRawAsync(statement);
    }

    public async ValueTask DisposeAsync()
    {
        await admin.DisposeAsync();
        NpgsqlConnection.ClearAllPools();
    }

    [Theory, MemberData(nameof(Setups))]
    public async Task Write_that_no_standby_confirms_has_an_unknown_outcome(Setup setup)
    {
        await using var db = Connect(setup);
        db.Invoices.Add(new());

        await AssertUnconfirmedAsync(CancelAtServerAsync(Holder.SaveChangesAsync(db)));

        Assert.Single(admin.Invoices);
    }

    [Theory, MemberData(nameof(Setups))]
    public async Task Claim_that_no_standby_confirms_has_an_unknown_outcome(Setup setup)
    {
        await using var db = Connect(setup);

        await AssertUnconfirmedAsync(CancelAtServerAsync(Successor.ClaimAsync(db)));
    }

    [Fact]
    public async Task Repeated_claim_waits_for_the_standby_again()
    {
        await using var db = Connect(Setup.Direct);

        await AssertUnconfirmedAsync(CancelAtServerAsync(Holder.ClaimAsync(db)));
    }

    [Fact]
    public async Task Command_timeout_does_not_confirm_a_commit()
    {
        await using var db = Connect(";Command Timeout=1;Cancellation Timeout=0");
        db.Database.SetCommandTimeout(120);         // for all statements but the commit

        await AssertUnconfirmedAsync(Holder.SaveChangesAsync(db));
    }

    [Fact]
    public async Task Claim_that_its_caller_cancels_is_no_success()
    {
        await using var db = Connect(";Cancellation Timeout=0");
        using var stopping = new CancellationTokenSource();
        var claiming = Successor.ClaimAsync(db, stopping.Token);
        await FindWaitingBackendAsync(claiming);

        await stopping.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => claiming);
    }

    private static async Task AssertUnconfirmedAsync(Task call) =>
        Assert.Contains("No synchronous standby", (await Assert.ThrowsAsync<CommitOutcomeUnknownException>(() => call)).Message);

    /// <summary>Ends the wait of a call for the standby, as a command timeout does.</summary>
    private async Task CancelAtServerAsync(Task call)
    {
        var backend = await FindWaitingBackendAsync(call);
        await admin.Database.ExecuteSqlAsync($"SELECT pg_cancel_backend({backend})");
        await call;
    }

    private async Task<int> FindWaitingBackendAsync(Task call)
    {
        var waiting = admin.Database.SqlQuery<int>(
            $"SELECT pid FROM pg_stat_activity WHERE datname = {database} AND wait_event = 'SyncRep'");
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        while (true)
        {
            if (await waiting.ToListAsync() is [var backend]) return backend;
            Assert.False(call.IsCompleted, $"The call has not waited for the standby. {call.Exception}");
            await timer.WaitForNextTickAsync();
        }
    }

    private ShopDb Connect(Setup setup) => Connect(setup switch
    {
        Setup.PgBouncer => $";Port={postgres.PgBouncerPort}",
        Setup.WarningsOff => ";Options=-c client_min_messages=error",
        _ => "",
    });

    private ShopDb Connect(string settings) => new(new DbContextOptionsBuilder()
        .UseNpgsql(PostgresFixture.GetConnectionString(postgres.Port, database) + settings, npgsql => npgsql.EnableRetryOnFailure())
        .Options);
}
