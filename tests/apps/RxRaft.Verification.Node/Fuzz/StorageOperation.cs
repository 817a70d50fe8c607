namespace RxRaft.Verification;

/// <summary>One operation of a <see cref="StorageScenario"/>.</summary>
internal abstract record StorageOperation
{
    private StorageOperation() { }

    /// <summary>Persists several changes that are pending at the same time.</summary>
    public sealed record PersistBatch(Seq<Effect.Persist> Changes) : StorageOperation;

    /// <summary>Saves a snapshot of the node's own state machine.</summary>
    public sealed record SaveSnapshot(Snapshot Snapshot) : StorageOperation;

    /// <summary>Writes a chunk of a snapshot that a leader sends.</summary>
    public sealed record WriteSnapshotChunk(Effect.WriteSnapshotChunk Chunk) : StorageOperation;
}
