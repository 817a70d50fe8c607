using System.Reactive.Linq;

namespace RxRaft.Storage;

/// <summary>An operator's permission to create a cluster. It is stored in the log, so it cannot outlast the data of that cluster.</summary>
internal static class CreationMark
{
    /// <summary>Marks the storage of a stopped node, and returns when that is durable.</summary>
    /// <returns>False, without a change, if the storage already belongs to a cluster.</returns>
    public static bool TryWrite(IStorage storage)
    {
        var stored = storage.Recover();
        if (!stored.Log.Configuration.IsEmpty || stored.Log.LastIndex != LogIndex.Zero) return false;

        var metadata = stored.Metadata ?? CreateMetadata();
        var change = new Effect.Persist(
            stored.CurrentTerm, stored.VotedFor, Snapshot: None, LogPosition.Zero, LogIndex.Zero, Entries: [], LogPosition.Zero)
        {
            Metadata = metadata with { MayCreateCluster = true },
        };
        storage.Persist(change).DefaultIfEmpty().Wait();
        return true;
    }

    /// <remarks>Stored metadata must have a valid level and valid timeouts. The first start replaces both.</remarks>
    private static NodeMetadata CreateMetadata()
    {
        var blank = NodeMetadata.CreateBlank(new(SegmentHeader.NewSalt()));
        var timeouts = Timeouts.From(ProtocolOptions.Default);
        return blank with
        {
            Info = blank.Info with { LibraryLevel = LibraryLevels.First, ConfiguredTimeouts = timeouts, Timeouts = timeouts },
        };
    }
}
