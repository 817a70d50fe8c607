namespace RxRaft.Testing;

/// <summary>A copy of the storage of a simulated node, for <see cref="SimulatedCluster.RestoreStorage"/>.</summary>
public sealed record StorageBackup
{
    /// <summary>Blank storage.</summary>
    public static readonly StorageBackup Blank = new(PersistentState.Empty, default);

    internal StorageBackup(PersistentState state, ReadOnlyMemory<byte> snapshot) => (State, Snapshot) = (state, snapshot);

    /// <summary>Everything that was durable.</summary>
    internal PersistentState State { get; init; }

    /// <summary>The bytes of the snapshot in that state.</summary>
    internal ReadOnlyMemory<byte> Snapshot { get; init; }
}
