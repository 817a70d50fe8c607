namespace RxRaft.Storage;

/// <summary>An entry in a backup, with the log that leads to it.</summary>
internal sealed record SavedPoint(SavedLog Log, LogPosition Entry) : IDisposable
{
    /// <summary>Reads all that a backup at this entry would contain, except the bytes of its snapshot.</summary>
    /// <exception cref="RecoveryRefusedException">The cluster has no configuration there.</exception>
    public BackupContents ReadContents()
    {
        var contents = Log.Base.CreateContents(Log.ReadUpTo(Entry.Index));
        return contents.Log.Configuration.IsEmpty
            ? throw new RecoveryRefusedException($"{Log.Chain.Path} has no members at entry {Entry.Index.Value}: choose a later entry")
            : contents;
    }

    public void Dispose() => Log.Dispose();
}
