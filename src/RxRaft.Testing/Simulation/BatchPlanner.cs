namespace RxRaft.Testing;

/// <summary>Draws the batches in which a simulated node processes its inputs. They decide which writes are merged.</summary>
/// <param name="seed">Decides all batches of one start of the node.</param>
/// <param name="limits">The longest delay and the largest size. Without a delay, only inputs of the same instant form a batch.</param>
internal sealed class BatchPlanner(ulong seed, BatchPlan limits)
{
    /// <summary>The limits under fault injection. The delay is about the network latency, so that messages meet in a batch.</summary>
    public static readonly BatchPlan SwarmLimits = BatchPlan.Immediate with { Delay = TimeSpan.FromMilliseconds(2) };

    private const double DelayProbability = 0.125, LimitProbability = 0.125;
    private const int MaxLimit = 4;

    private readonly SeededRandom random = new(seed);

    public BatchPlan Next() => new(
        limits.Delay > TimeSpan.Zero && random.NextBool(DelayProbability) ? random.NextBetween(TimeSpan.Zero, limits.Delay) : TimeSpan.Zero,
        Math.Min(limits.MaxItems, random.NextBool(LimitProbability) ? 1 + random.NextInt(MaxLimit) : long.MaxValue));
}
