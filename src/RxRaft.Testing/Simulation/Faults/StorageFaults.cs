namespace RxRaft.Testing;

/// <summary>Latency of a simulated storage.</summary>
/// <param name="MinLatency">The shortest time until a write is durable, inclusive.</param>
/// <param name="MaxLatency">The longest time until a write is durable, inclusive.</param>
/// <remarks>When a node crashes during a write, the write is lost or durable with equal probability.</remarks>
public sealed record StorageFaults(TimeSpan MinLatency, TimeSpan MaxLatency)
{
    /// <summary>A fast storage: 0.1-0.4 ms for each write.</summary>
    public static readonly StorageFaults None = new(TimeSpan.FromMilliseconds(0.1), TimeSpan.FromMilliseconds(0.4));

    /// <summary>A slow storage: 1-60 ms for each write.</summary>
    public static readonly StorageFaults Slow = new(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(60));

    /// <summary>Whether the storage reports its free space, so that <see cref="SimulatedCluster.SetDiskSpace"/> can fill it.</summary>
    public bool CanFillUp { get; init; }
}
