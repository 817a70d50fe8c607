namespace RxRaft.Testing;

/// <summary>A copy of the storage of a simulated node, for <see cref="SimulatedCluster.RestoreStorage"/>.</summary>
/// <param name="State">Everything that was durable.</param>
/// <param name="Snapshot">The bytes of the snapshot in that state.</param>
public sealed record StorageBackup(PersistentState State, ReadOnlyMemory<byte> Snapshot)
{
    /// <summary>Blank storage.</summary>
    public static readonly StorageBackup Blank = new(PersistentState.Empty, default);
}
