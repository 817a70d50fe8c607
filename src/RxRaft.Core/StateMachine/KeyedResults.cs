namespace RxRaft.Protocol;

/// <summary>The outcomes of recent commands with an <see cref="IdempotencyKey"/>. Immutable, and part of the replicated state.</summary>
/// <param name="ByKey">The outcomes by the hashes of their keys.</param>
/// <param name="Expirations">The same keys, in the order in which they expire.</param>
/// <remarks>§6.3. A session covers the retries of one node. These also cover a client that repeats its request at another node.</remarks>
internal sealed record KeyedResults<TResult>(Map<UInt128, RequestOutcome<TResult>> ByKey, Set<KeyExpiration> Expirations)
{
    /// <summary>Limits the work of the first command after a long pause.</summary>
    private const int MaxRemovalsPerCommand = 64;

    public static readonly KeyedResults<TResult> Empty = new([], []);

    public KeyedResults<TResult> Add(UInt128 key, TimeSpan expiresAt, RequestOutcome<TResult> outcome) =>
        new(ByKey.Add(key, outcome), Expirations.Add(new(expiresAt, key)));

    public KeyedResults<TResult> RemoveExpired(TimeSpan now)
    {
        var results = this;
        for (var i = 0; i < MaxRemovalsPerCommand && results.Expirations.Min.Case is KeyExpiration next && next.At < now; i++)
            results = new(results.ByKey.Remove(next.Key), results.Expirations.Remove(next));
        return results;
    }
}

/// <summary>The elapsed time after which a key may be removed.</summary>
internal readonly record struct KeyExpiration(TimeSpan At, UInt128 Key) : IComparable<KeyExpiration>
{
    public int CompareTo(KeyExpiration other) => At != other.At ? At.CompareTo(other.At) : Key.CompareTo(other.Key);
}
