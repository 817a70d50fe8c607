namespace RxRaft.Protocol;

/// <summary>Defines what a write does to the state in a storage.</summary>
[Experimental("RXRAFT001")]
public static class PersistentStateExtensions
{
    /// <summary>Returns the state after a complete write.</summary>
    public static PersistentState Apply(this PersistentState stored, Effect.Persist write)
    {
        var log = write.Snapshot.Case is Snapshot snapshot ? stored.Log.WithSnapshot(snapshot, write.Base) : stored.Log;
        return new(write.CurrentTerm, write.VotedFor, log.TruncateAfter(write.LastKeptIndex).Append(write.Entries))
        {
            Metadata = write.Metadata ?? stored.Metadata,
        };
    }
}
