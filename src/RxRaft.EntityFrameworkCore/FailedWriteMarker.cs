using Microsoft.EntityFrameworkCore;

namespace RxRaft.EntityFrameworkCore;

/// <summary>Remembers that a change tracker no longer agrees with the database, because a write has failed.</summary>
/// <remarks>
/// After a rollback, the tracker treats lost changes as saved, so a second save would succeed without writing. After a refusal, the
/// tracker keeps changes that a later token would write. The mark is an unchanged entity, which is never saved. So the mark ends exactly
/// when the stale entities do: with <c>ChangeTracker.Clear()</c>, or with the return of the context to its pool.
/// </remarks>
internal static class FailedWriteMarker
{
    /// <summary>No fence has an empty name.</summary>
    private const string Key = "";

    public static void Mark(DbContext db)
    {
        try
        {
            GetRows(db).Attach(new() { [FenceTable.NameProperty] = Key, [FenceTable.TokenProperty] = 0L });
        }
        catch (Exception)
        {
            // A handler of ChangeTracker.Tracked may expect only the application's entities. The mark is set by then, and the caller
            // must get the failure of the write.
        }
    }

    public static void ThrowIfMarked(DbContext db)
    {
        if (GetRows(db).Local.FindEntry(Key) is not null)
            throw new InvalidOperationException(
                $"An earlier fenced write of this {db.GetType().Name} has failed, so its tracked entities may differ from the database. " +
                "Use a new context or call ChangeTracker.Clear(). Then claim the fence, and read again.");
    }

    private static DbSet<Dictionary<string, object>> GetRows(DbContext db) => db.Set<Dictionary<string, object>>(FenceTable.Entity);
}
