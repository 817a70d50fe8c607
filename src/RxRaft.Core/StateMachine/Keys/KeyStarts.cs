namespace RxRaft.Protocol;

/// <summary>Upper bounds for the times at which the operations of idempotency keys began. Immutable, and part of the state.</summary>
/// <param name="Forgotten">The bound for all keys that were removed; 0 if none was.</param>
/// <param name="Latest">The bound for all keys so far.</param>
/// <param name="Steps">The bounds for the keys that are still there, in ascending order. Many keys share one, to save memory.</param>
/// <remarks>
/// All bounds have the unit of <see cref="IdempotencyKey.StartedAt"/>. An operation that began after <see cref="Forgotten"/> cannot be
/// that of a removed key. That holds even if its caller's clock is wrong, because the bound covers the time that the caller has stated.
/// </remarks>
internal sealed record KeyStarts(long Forgotten, long Latest, Lst<KeyStarts.Step> Steps)
{
    /// <summary>Returns bounds that also cover a new key.</summary>
    /// <param name="slack">A new step is higher by this, so that it covers the next keys too.</param>
    public KeyStarts Add(TimeSpan appliedAt, long start, TimeSpan slack)
    {
        if (start <= Latest) return this;

        var bound = start + slack.Ticks / TimeSpan.TicksPerMillisecond;
        return new(Forgotten, bound, Steps.Add(new(appliedAt, bound)));
    }

    /// <summary>Returns the bounds after the removal of a key.</summary>
    public KeyStarts Remove(TimeSpan appliedAt)
    {
        var starts = this;
        while (starts.Steps.Count > 0 && starts.Steps[0] is var step && step.From <= appliedAt)
            starts = new(Math.Max(starts.Forgotten, step.Bound), Latest, starts.Steps.RemoveAt(0));
        return starts;
    }

    /// <summary>The bound for the keys that were applied from an elapsed time until the next step.</summary>
    public readonly record struct Step(TimeSpan From, long Bound);
}
