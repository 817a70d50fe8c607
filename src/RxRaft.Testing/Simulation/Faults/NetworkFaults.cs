namespace RxRaft.Testing;

/// <summary>Latency and random faults of a simulated network. For network partitions, see <see cref="SimulatedNetwork"/>.</summary>
public sealed record NetworkFaults
{
    /// <summary>The shortest latency of a message, inclusive.</summary>
    public TimeSpan MinLatency { get; init; }

    /// <summary>The longest latency, inclusive. It is drawn uniformly for each message. Messages of one link keep their order.</summary>
    public TimeSpan MaxLatency { get; init; }

    /// <summary>The probability, from 0 to 1, that a message is lost.</summary>
    public double LossProbability { get; init; }

    /// <summary>The probability that a message arrives twice. The copy is delayed like a reordered message.</summary>
    public double DuplicationProbability { get; init; }

    /// <summary>The probability that a message is delayed, and later messages may arrive before it.</summary>
    public double ReorderingProbability { get; init; }

    /// <summary>The longest delay of a reordered message, in addition to the latency.</summary>
    public TimeSpan MaxReorderingDelay { get; init; }

    /// <summary>No faults: a latency of 0.5-2 ms, and every message arrives once and in order.</summary>
    public static readonly NetworkFaults None =
        new() { MinLatency = TimeSpan.FromMilliseconds(0.5), MaxLatency = TimeSpan.FromMilliseconds(2) };

    /// <summary>
    /// A latency of 0.5-27 ms; 10 % of the messages are lost, 10 % are duplicated, and 20 % are delayed by up to 200 ms.
    /// </summary>
    public static readonly NetworkFaults Unreliable = None with
    {
        MaxLatency = TimeSpan.FromMilliseconds(27),
        LossProbability = 0.1,
        DuplicationProbability = 0.1,
        ReorderingProbability = 0.2,
        MaxReorderingDelay = TimeSpan.FromMilliseconds(200),
    };
}
