namespace RxRaft.Benchmarks.Deployed;

/// <summary>What three servers have used during one load, or during their start.</summary>
public sealed record CostSample
{
    public string Name { get; init; } = "";

    public double Seconds { get; init; }

    /// <summary>The latency of a write in milliseconds, from the time at which it was due.</summary>
    public double P50 { get; init; }

    /// <inheritdoc cref="P50"/>
    public double P99 { get; init; }

    /// <summary>The sum of the three servers.</summary>
    public double ProcessorMs { get; init; }

    /// <summary>The sum of the three servers, as <c>/proc/PID/io</c> counts it.</summary>
    public double WrittenBytes { get; init; }

    /// <summary>The maximum of the three servers, at the end.</summary>
    public double ResidentBytes { get; init; }

    /// <inheritdoc cref="ResidentBytes"/>
    public double Threads { get; init; }

    /// <inheritdoc cref="ResidentBytes"/>
    public double Handles { get; init; }

    /// <inheritdoc cref="ResidentBytes"/>
    public double DiskBytes { get; init; }
}
