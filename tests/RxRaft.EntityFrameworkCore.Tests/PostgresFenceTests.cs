using System.Data;
using Npgsql;

namespace RxRaft.EntityFrameworkCore;

[Collection(Category.Postgres), Trait(Category.Name, Category.Postgres)]
public sealed class PostgresFenceTests(PostgresFixture postgres) : FenceTests, IDisposable
{
    private readonly string connection = PostgresFixture.GetConnectionString(postgres.Port, $"shop{Guid.NewGuid():N}");

    public void Dispose() => NpgsqlConnection.ClearAllPools();

    [Fact]
    public async Task Work_that_catches_the_error_of_a_statement_is_no_success()
    {
        await using var db = await ClaimAsync();

        var failure = await Assert.ThrowsAsync<PostgresException>(() => Holder.ExecuteAsync(db, async stop =>
        {
            await InsertAsync(db);
            await Assert.ThrowsAsync<PostgresException>(() => db.Database.ExecuteSqlAsync($"SELECT 1 / 0", stop));
        }));

        Assert.Equal(PostgresErrorCodes.InFailedSqlTransaction, failure.SqlState);
    }

    [Fact]
    public async Task Options_hold_only_within_the_write()
    {
        await using var db = await ClaimAsync();
        await db.Database.OpenConnectionAsync();
        var fence = new Fence(Holder.Name, Holder.Token) { IdleTimeout = Patience, IsolationLevel = IsolationLevel.Serializable };

        Assert.Equal("5min, serializable", await fence.ExecuteAsync(db, ReadSettingsAsync));
        Assert.Equal("0, read committed", await ReadSettingsAsync(CancellationToken.None));

        Task<string> ReadSettingsAsync(CancellationToken stop) => db.Database.SqlQuery<string>($"""
            SELECT current_setting('idle_in_transaction_session_timeout') || ', ' || current_setting('transaction_isolation') AS "Value"
            """).SingleAsync(stop);
    }

    [Fact]
    public async Task Warning_of_a_trigger_at_the_commit_is_no_failure()
    {
        await using var db = await ClaimAsync();
        await db.Database.ExecuteSqlAsync($"""
            CREATE FUNCTION warn() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE WARNING ''audit''; RETURN NULL; END';
            CREATE CONSTRAINT TRIGGER warn AFTER UPDATE ON fences INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION warn()
            """);
        var warnings = 0;
        ((NpgsqlConnection)db.Database.GetDbConnection()).Notice += (_, _) => warnings++;

        await Holder.ClaimAsync(db);
        await Holder.SaveChangesAsync(db);

        Assert.Equal(2, warnings);
    }

    [Fact]
    public async Task Session_without_warnings_keeps_its_setting()
    {
        await using var db = await ClaimAsync();
        await db.Database.OpenConnectionAsync();
        await db.Database.ExecuteSqlAsync($"SET client_min_messages = error");

        await Successor.ClaimAsync(db);
        await Successor.SaveChangesAsync(db);
        await Assert.ThrowsAsync<FencedException>(() => Holder.ClaimAsync(db));

        Assert.Equal(["error"], await db.Database.SqlQuery<string>($"SHOW client_min_messages").ToListAsync());
    }

    protected override void UseDatabase(DbContextOptionsBuilder options) => options.UseNpgsql(connection);
}
