using System.Data;
using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace RxRaft.EntityFrameworkCore;

/// <summary>A transaction that no statement of its context can outlive, and whose commit succeeds only if the data is written.</summary>
internal sealed class FencedTransaction : IAsyncDisposable
{
    private readonly DbContext db;
    private readonly DbConnection connection;
    private readonly IDbContextTransaction transaction;
    private readonly string fence;
    private readonly bool isPostgres;

    /// <summary>Takes the ownership of a transaction that has just begun.</summary>
    public FencedTransaction(DbContext db, IDbContextTransaction transaction, string fence, bool isPostgres)
    {
        this.db = db;
        this.transaction = transaction;
        this.fence = fence;
        this.isPostgres = isPostgres;
        connection = db.Database.GetDbConnection();
        connection.StateChange += RefuseReopening;
    }

    /// <summary>Lets the server end the transaction of a paused process. Nothing else could free its row locks.</summary>
    public async Task LimitIdleTimeAsync(TimeSpan timeout, CancellationToken stop)
    {
        if (!isPostgres) return;

        // LOCAL, because a pool gives the session to others after the transaction.
        var statement = FormattableString.Invariant($"SET LOCAL idle_in_transaction_session_timeout = {(int)timeout.TotalMilliseconds}");
        await db.Database.ExecuteSqlRawAsync(statement, stop).ConfigureAwait(false);
    }

    public async Task CommitAsync(CancellationToken stop)
    {
        if (db.Database.CurrentTransaction != transaction) throw CreateEndedError();

        // If the work has caught the error of a statement, PostgreSQL answers COMMIT with a rollback, and reports no error.
        // Any other statement fails, so this one also checks the transaction.
        if (isPostgres) await db.Database.ExecuteSqlRawAsync(ReplicationWatch.EnableWarnings, stop).ConfigureAwait(false);
        stop.ThrowIfCancellationRequested();
        using var replication = isPostgres ? new ReplicationWatch(db) : null;
        try
        {
            // A cancelled commit would have an unknown outcome.
            await transaction.CommitAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception failure) when (!IsRefusal(failure))
        {
            throw new CommitOutcomeUnknownException(
                $"The commit of a write with the fence '{fence}' was not confirmed, so the write may or may not be in the database. " +
                "Do not repeat the write: claim the fence, and read again.", failure);
        }

        if (replication is { IsUnconfirmed: true })
            throw new CommitOutcomeUnknownException(
                $"No synchronous standby has confirmed a write with the fence '{fence}', so a failover may lose the write. " +
                "Check the standbys in pg_stat_replication. Do not repeat the write: claim the fence, and read again.", null);
    }

    public ValueTask DisposeAsync()
    {
        connection.StateChange -= RefuseReopening;
        return transaction.DisposeAsync();
    }

    /// <remarks>
    /// If EF Core finds its connection closed, it drops the transaction, opens the connection again, and commits each further statement
    /// on its own. An exception here fails the opening. Unlike a cancellation, that also stops code that passes no token.
    /// </remarks>
    private void RefuseReopening(object sender, StateChangeEventArgs change)
    {
        if (change.CurrentState == ConnectionState.Open) throw CreateEndedError();
    }

    /// <summary>Whether the database itself has said that it did not commit.</summary>
    /// <remarks>
    /// The codes are a deferred constraint, a serialization failure, a deadlock and the idle timeout. Other errors, such as a shutdown
    /// or one of a connection pooler, can also follow a commit. SQLite has no connection that could lose an answer.
    /// </remarks>
    private bool IsRefusal(Exception failure) =>
        failure is DbException error && (!isPostgres || error.SqlState is ['2', '3', ..] or "40001" or "40P01" or "25P03");

    private InvalidOperationException CreateEndedError() => new(
        $"The transaction of the fence '{fence}' has ended early, so the write cannot continue. Either the connection was lost, " +
        $"for example after a pause longer than {nameof(Fence.IdleTimeout)}, or the work has ended the transaction itself. " +
        "What the work has committed stays in the database. An outbox may commit when it saves, as that of Wolverine does: " +
        "call db.SaveChangesAsync instead, and flush the outbox after the fence has returned.");
}
