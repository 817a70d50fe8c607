using System.Transactions;
using Microsoft.EntityFrameworkCore;
using IsolationLevel = System.Data.IsolationLevel;

namespace RxRaft.EntityFrameworkCore;

/// <summary>
/// The right to write to a database as the holder of a partition, a job or a lock. The database refuses the writes of a holder as soon as
/// a holder with a higher fencing token has claimed the same name.
/// </summary>
/// <remarks>
/// Claim first, then read, then write through the fence. The context needs PostgreSQL or SQLite, and
/// <see cref="FenceModelBuilderExtensions.AddFences"/> in its model. A fence is immutable and thread-safe, but a context is not.
/// </remarks>
public sealed class Fence
{
    /// <summary>Creates a fence, without any access to a database.</summary>
    /// <param name="name">What is held, such as <c>invoicers/3</c>. Each partition, job and lock needs a name of its own.</param>
    /// <param name="token">The fencing token of this holder.</param>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    public Fence(string name, long token)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        Name = name;
        Token = token;
    }

    /// <summary>What is held. The key of a row in the table of fences.</summary>
    public string Name { get; }

    /// <summary>The fencing token of this holder.</summary>
    public long Token { get; }

    /// <summary>
    /// The longest pause between two statements of a write. Default: 5 s. After a longer pause, PostgreSQL rolls the write back, so that a
    /// paused process does not block the next holder. The limit does not apply while PostgreSQL waits for the rest of a large batch, or
    /// sends a large result. SQLite has no such limit.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The value is less than 1 ms, or more than 24 days.</exception>
    public TimeSpan IdleTimeout
    {
        get;
        init
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(value, TimeSpan.FromMilliseconds(1), nameof(IdleTimeout));
            ArgumentOutOfRangeException.ThrowIfGreaterThan(value, TimeSpan.FromDays(24), nameof(IdleTimeout));
            field = value;
        }
    } = TimeSpan.FromSeconds(5);

    /// <summary>The isolation level of a write. By default, the database provider chooses the level.</summary>
    public IsolationLevel IsolationLevel { get; init; } = IsolationLevel.Unspecified;

    /// <summary>Stores the token, so that no earlier holder can write any more. Call this before the first read.</summary>
    /// <remarks>Waits for a write that is in progress. A failed claim may still be stored. A repeated claim does no harm.</remarks>
    /// <exception cref="CommitOutcomeUnknownException">No synchronous standby has confirmed the claim.</exception>
    /// <exception cref="FencedException">A holder with a higher token has claimed the fence.</exception>
    /// <exception cref="InvalidOperationException">The table is missing, or the context is in a transaction.</exception>
    /// <exception cref="NotSupportedException">The database is neither PostgreSQL nor SQLite, or its connection is wrapped.</exception>
    public async Task ClaimAsync(DbContext db, CancellationToken cancellationToken = default)
    {
        var table = GetTable(db);
        await db.Database.CreateExecutionStrategy().ExecuteAsync(async stop =>
        {
            using var replication = table.IsPostgres ? new ReplicationWatch(db) : null;
            var isHolder = await table.TryRaiseAsync(Name, Token, stop).ConfigureAwait(false);
            if (!isHolder) throw CreateFencedError();
            if (replication is not { IsUnconfirmed: true }) return;

            // A caller that cancels can also end the wait for a healthy standby.
            stop.ThrowIfCancellationRequested();
            throw new CommitOutcomeUnknownException(
                $"No synchronous standby has confirmed the claim of the fence '{Name}', so an earlier holder may write again after " +
                "a failover. Check the standbys in pg_stat_replication, and claim again before you read.", null);
        }, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Saves the changes of a context in one transaction, unless a holder with a higher token has claimed the fence.</summary>
    /// <returns>The result of <see cref="DbContext.SaveChangesAsync(CancellationToken)"/>, after the commit.</returns>
    /// <remarks>
    /// The context's retries cover the start of the transaction, but never repeat the write. After a failed write, the fence refuses
    /// the context until its change tracker is cleared. A cancellation is ignored once the commit has begun.
    /// </remarks>
    /// <exception cref="FencedException">A holder with a higher token has claimed the fence.</exception>
    /// <exception cref="CommitOutcomeUnknownException">
    /// The write may be in the database, and a failover may lose it. After other exceptions it is not in the database, unless the work
    /// has committed the transaction itself.
    /// </exception>
    /// <exception cref="InvalidOperationException">
    /// The fence was not claimed, its table is missing, the context is in a transaction, an earlier write of the context has failed, or
    /// the connection was lost.
    /// </exception>
    /// <exception cref="NotSupportedException">The database is neither PostgreSQL nor SQLite, or its connection is wrapped.</exception>
    public Task<int> SaveChangesAsync(DbContext db, CancellationToken cancellationToken = default) =>
        WriteAsync(db, stop => db.SaveChangesAsync(stop), cancellationToken);

    /// <summary>Runs work in one transaction, unless a holder with a higher token has claimed the fence.</summary>
    /// <param name="db">The context of the work. Statements of any other context are not fenced.</param>
    /// <param name="work">
    /// Queries, <c>ExecuteUpdateAsync</c>, <c>ExecuteDeleteAsync</c>, SQL and <c>db.SaveChangesAsync</c>. Runs at most once, on any thread.
    /// The work must leave no unsaved changes, and must not end the transaction. Flush an outbox only after this method has returned.
    /// </param>
    /// <returns>The result of the work, after the commit.</returns>
    /// <inheritdoc cref="SaveChangesAsync" path="/remarks"/>
    /// <inheritdoc cref="SaveChangesAsync" path="/exception"/>
    public Task<TResult> ExecuteAsync<TResult>(
        DbContext db, Func<CancellationToken, Task<TResult>> work, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(work);
        return WriteAsync(db, async stop =>
        {
            var result = await work(stop).ConfigureAwait(false);
            if (db.ChangeTracker.HasChanges())
                throw new InvalidOperationException(
                    $"The work of the fence '{Name}' has left unsaved changes, so nothing was written. " +
                    "Call db.SaveChangesAsync at the end of the work.");
            return result;
        }, cancellationToken);
    }

    /// <summary>Runs work without a result in one transaction, unless a holder with a higher token has claimed the fence.</summary>
    /// <inheritdoc cref="ExecuteAsync{TResult}" path="/param"/>
    /// <inheritdoc cref="SaveChangesAsync" path="/remarks"/>
    /// <inheritdoc cref="SaveChangesAsync" path="/exception"/>
    public Task ExecuteAsync(DbContext db, Func<CancellationToken, Task> work, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(work);
        return ExecuteAsync(db, async stop =>
        {
            await work(stop).ConfigureAwait(false);
            return true;
        }, cancellationToken);
    }

    private async Task<T> WriteAsync<T>(DbContext db, Func<CancellationToken, Task<T>> work, CancellationToken cancellationToken)
    {
        var table = GetTable(db);
        FailedWriteMarker.ThrowIfMarked(db);

        // A strategy with retries allows a transaction only within its own operation. But the strategy must not see a failure of the
        // work: a second run would find the change tracker as the first has left it, and write nothing, or twice.
        var finished = await db.Database.CreateExecutionStrategy().ExecuteAsync(async stop =>
        {
            var transaction = await BeginAsync(db, table, stop).ConfigureAwait(false);
            var write = RunAndCommitAsync(db, transaction, work, stop);
            await ((Task)write).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return write;
        }, cancellationToken).ConfigureAwait(false);
        return await finished.ConfigureAwait(false);
    }

    private async Task<FencedTransaction> BeginAsync(DbContext db, FenceTable table, CancellationToken stop)
    {
        var begun = await db.Database.BeginTransactionAsync(IsolationLevel, stop).ConfigureAwait(false);
        var transaction = new FencedTransaction(db, begun, Name, table.IsPostgres);
        try
        {
            await transaction.LimitIdleTimeAsync(IdleTimeout, stop).ConfigureAwait(false);
            await LockAsync(db, table, stop).ConfigureAwait(false);
            return transaction;
        }
        catch
        {
            await transaction.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Locks the row of the fence, so that no claim can succeed before the end of the transaction.</summary>
    private async Task LockAsync(DbContext db, FenceTable table, CancellationToken stop)
    {
        if (await table.TryLockAsync(Name, Token, stop).ConfigureAwait(false)) return;

        // A claim at this point would come too late: an earlier holder may have changed what the caller has read.
        if (!await table.HasHigherTokenAsync(Name, Token, stop).ConfigureAwait(false))
            throw new InvalidOperationException(
                $"The fence '{Name}' was not claimed with the token {Token}. Call {nameof(ClaimAsync)} before the first read.");

        FailedWriteMarker.Mark(db);
        throw CreateFencedError();
    }

    private static async Task<T> RunAndCommitAsync<T>(
        DbContext db, FencedTransaction transaction, Func<CancellationToken, Task<T>> work, CancellationToken stop)
    {
        try
        {
            var result = await work(stop).ConfigureAwait(false);
            await transaction.CommitAsync(stop).ConfigureAwait(false);
            return result;
        }
        catch
        {
            FailedWriteMarker.Mark(db);
            throw;
        }
        finally
        {
            await transaction.DisposeAsync().ConfigureAwait(false);
        }
    }

    private FenceTable GetTable(DbContext db)
    {
        ArgumentNullException.ThrowIfNull(db);
        var table = new FenceTable(db);

        // In a foreign transaction, the fence could neither limit a pause nor notice a lost connection.
        if (db.Database.CurrentTransaction is not null
            || db.Database.GetEnlistedTransaction() is not null
            || Transaction.Current is not null)
            throw new InvalidOperationException(
                $"The fence '{Name}' cannot be used within a transaction or a TransactionScope. Let fence.{nameof(ExecuteAsync)} " +
                "begin the transaction, and call db.SaveChangesAsync within its work. If the transaction belongs to an outbox, " +
                "such as that of CAP, do not only remove it: messages would be sent for work that fails. Within the work, give " +
                "db.Database.CurrentTransaction to the outbox, and flush the outbox after the fence has returned. " +
                "See \"Use a fence with Wolverine or CAP\" in the guide \"How to fence a database with EF Core\".");
        return table;
    }

    private FencedException CreateFencedError() => new(
        $"'{Name}' has a newer holder than the one with the token {Token}. If this repeats for the current owner, another cluster has " +
        "used this database, such as the local voter of a developer: stop that process, and delete this row from the table of fences.");
}
