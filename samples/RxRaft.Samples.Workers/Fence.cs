using System.ComponentModel.DataAnnotations;
using System.ComponentModel.DataAnnotations.Schema;
using Microsoft.EntityFrameworkCore;

namespace Workers;

// example
/// <summary>A row with the highest fencing token that the database has seen for one partition, job or lock.</summary>
[Table("fences")]
internal sealed record Fence([property: Key, Column("name")] string Name, [property: Column("token")] long Token)
{
    /// <summary>Stores the token. From then on, no earlier holder can write. Call it before your first read.</summary>
    public async Task ClaimAsync(DbContext db, CancellationToken stop)
    {
        var rows = await db.Database.ExecuteSqlAsync($"""
            INSERT INTO fences (name, token) VALUES ({Name}, {Token})
            ON CONFLICT (name) DO UPDATE SET token = excluded.token WHERE fences.token <= excluded.token
            """, stop);
        if (rows == 0) throw new FencedException($"'{Name}' has a newer holder than the one with the token {Token}");
    }

    /// <summary>Saves the changes of a context, unless there is a newer holder.</summary>
    public async Task SaveChangesAsync(DbContext db, CancellationToken stop)
    {
        await using var transaction = await db.Database.BeginTransactionAsync(stop);

        // If this process is paused below, only the server can free its row locks for the next holder.
        if (db.Database.IsNpgsql()) await db.Database.ExecuteSqlAsync($"SET LOCAL idle_in_transaction_session_timeout = '5s'", stop);
        await ClaimAsync(db, stop);     // locks the row, so no new holder can begin before the commit
        await db.SaveChangesAsync(stop);
        await transaction.CommitAsync(stop);
    }
}

internal sealed class FencedException(string message) : Exception(message);
// end
