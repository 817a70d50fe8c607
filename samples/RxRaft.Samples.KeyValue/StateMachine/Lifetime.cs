namespace RxRaft.Samples.KeyValue;

/// <summary>How long a key exists after a change.</summary>
internal closed record Lifetime
{
    public sealed record Forever : Lifetime;

    /// <summary>Keeps the deadline that the key has.</summary>
    public sealed record Unchanged : Lifetime;

    /// <summary>Counted from the moment when the change is applied, on the store's clock.</summary>
    public sealed record For(long Milliseconds) : Lifetime;

    /// <param name="Time">In milliseconds since 1970.</param>
    public sealed record Until(long Time) : Lifetime
    {
        public For ToDuration(long now) => new(Time > now ? Time - now : 0);
    }
}
