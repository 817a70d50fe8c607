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

    /// <summary>The latest <see cref="KeyExpiration.RepeatsEnd"/> of the removed keys. A later call repeats none of them.</summary>
    public TimeSpan ForgottenUntil { get; init; }

    public KeyedResults<TResult> Add(KeyExpiration expiration, RequestOutcome<TResult> outcome) =>
        this with { ByKey = ByKey.Add(expiration.Key, outcome), Expirations = Expirations.Add(expiration) };

    /// <summary>Whether a key is unknown, but a call that began at this elapsed time could repeat a removed one.</summary>
    public bool MayHaveForgotten(UInt128 key, TimeSpan callStart) =>
        ForgottenUntil > TimeSpan.Zero && callStart <= ForgottenUntil && !ByKey.ContainsKey(key);

    public KeyedResults<TResult> RemoveExpired(TimeSpan now)
    {
        var results = this;
        for (var i = 0; i < MaxRemovalsPerCommand && results.Expirations.Min.Case is KeyExpiration next && next.At < now; i++)
            results = results.Remove(next);
        return results;
    }

    private KeyedResults<TResult> Remove(KeyExpiration expired) => new(ByKey.Remove(expired.Key), Expirations.Remove(expired))
    {
        ForgottenUntil = expired.RepeatsEnd > ForgottenUntil ? expired.RepeatsEnd : ForgottenUntil,
    };
}

/// <summary>The elapsed time after which a key may be removed.</summary>
/// <param name="RepeatsEnd">The elapsed time until which callers may begin to repeat the request.</param>
internal readonly record struct KeyExpiration(TimeSpan At, UInt128 Key, TimeSpan RepeatsEnd) : IComparable<KeyExpiration>
{
    /// <remarks>Callers may repeat for half the lifetime. A tenth is added, because their clocks may be slower than the leader's.</remarks>
    public static KeyExpiration Create(IdempotencyKey key, TimeSpan now) =>
        new(now + key.Lifetime, key.Hash, RepeatsEnd: now + new TimeSpan(key.Lifetime.Ticks * 6 / 10));

    public int CompareTo(KeyExpiration other) => At != other.At ? At.CompareTo(other.At) : Key.CompareTo(other.Key);
}
