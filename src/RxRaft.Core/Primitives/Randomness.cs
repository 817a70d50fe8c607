namespace RxRaft.Protocol;

/// <summary>
/// An immutable random number generator (SplitMix64). Drawing returns a number and the generator for the next draw.
/// </summary>
/// <param name="State">The complete state of the generator. It is also the seed.</param>
/// <remarks>
/// It is part of the node's state, so that the same start and the same inputs always give the same run. Not for secrets.
/// </remarks>
[Experimental("RXRAFT001")]
public readonly record struct Randomness(ulong State)
{
    /// <summary>Creates the generator of a node. Nodes that share a seed still draw different timeouts.</summary>
    public static Randomness For(ulong seed, NodeId node) => new(Mix(seed ^ Mix(node.Value + Gamma)));

    /// <summary>Draws 64 random bits.</summary>
    public (ulong Value, Randomness Next) Next()
    {
        var next = new Randomness(unchecked(State + Gamma));
        return (Mix(next.State), next);
    }

    /// <summary>Draws a uniformly distributed integer from 0 up to a bound.</summary>
    /// <param name="bound">Exclusive, above 0. The bias is below bound / 2^64.</param>
    public (ulong Value, Randomness Next) NextBelow(ulong bound)
    {
        var (bits, next) = Next();
        return (Math.BigMul(bits, bound, out _), next);
    }

    /// <summary>Draws a uniformly distributed duration.</summary>
    /// <param name="min">Inclusive.</param>
    /// <param name="max">Inclusive, not below <paramref name="min"/>.</param>
    public (TimeSpan Value, Randomness Next) NextBetween(TimeSpan min, TimeSpan max)
    {
        var (ticks, next) = NextBelow((ulong)(max - min).Ticks + 1);
        return (min + TimeSpan.FromTicks((long)ticks), next);
    }

    /// <summary>Combines three numbers into one, like a hash. Different inputs rarely give the same result.</summary>
    internal static ulong Combine(ulong first, ulong second, ulong third) =>
        unchecked(Mix(Mix(Mix(first + Gamma) ^ (second + Gamma)) ^ (third + Gamma)));

    private const ulong Gamma = 0x9E3779B97F4A7C15;

    /// <summary>The last step of SplitMix64. Journals and digests of states depend on it, so it must not change.</summary>
    internal static ulong Mix(ulong bits)
    {
        unchecked
        {
            bits = (bits ^ (bits >> 30)) * 0xBF58476D1CE4E5B9;
            bits = (bits ^ (bits >> 27)) * 0x94D049BB133111EB;
            return bits ^ (bits >> 31);
        }
    }
}
