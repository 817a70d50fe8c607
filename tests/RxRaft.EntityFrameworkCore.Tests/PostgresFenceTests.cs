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

    protected override void UseDatabase(DbContextOptionsBuilder options) => options.UseNpgsql(connection);
}
