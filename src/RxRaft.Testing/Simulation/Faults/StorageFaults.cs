namespace RxRaft.Testing;

/// <summary>Latency of a simulated storage.</summary>
/// <remarks>When a node crashes during a write, the write is lost or durable with equal probability.</remarks>
public sealed record StorageFaults
{
    /// <summary>The shortest time until a write is durable, inclusive.</summary>
    public TimeSpan MinLatency { get; init; }

    /// <summary>The longest time until a write is durable, inclusive.</summary>
    public TimeSpan MaxLatency { get; init; }

    /// <summary>A fast storage: 0.1-0.4 ms for each write.</summary>
    public static readonly StorageFaults None =
        new() { MinLatency = TimeSpan.FromMilliseconds(0.1), MaxLatency = TimeSpan.FromMilliseconds(0.4) };

    /// <summary>A slow storage: 1-60 ms for each write.</summary>
    public static readonly StorageFaults Slow =
        new() { MinLatency = TimeSpan.FromMilliseconds(1), MaxLatency = TimeSpan.FromMilliseconds(60) };

    /// <summary>Whether the storage reports its free space, so that <see cref="SimulatedCluster.SetDiskSpace"/> can fill it.</summary>
    public bool CanFillUp { get; init; }
}
