namespace RxRaft;

/// <summary>How the values of one stream wait for an observer. The rules apply only where observers have threads of their own.</summary>
internal sealed record DeliveryRules<T>
{
    /// <summary>Whether values come so often that the observer gets them in batches, with a pause after each.</summary>
    public bool IsFrequent { get; init; }

    /// <summary>Whether a slow observer skips to the latest value. If not, it skips only when its queue is full.</summary>
    public bool SkipsWhenSlow { get; init; } = true;

    /// <summary>Whether a value that still waits is replaced by the next one, also for a fast observer.</summary>
    public Func<T, bool>? IsReplaceable { get; init; }

    /// <summary>Gets a replaced value and the next one, and returns what waits instead of both. By default that is the next one.</summary>
    public Func<T, T, T> Merge { get; init; } = static (_, next) => next;

    /// <summary>Whether a value reports a lost lease. An observer that skips gets the last loss before the latest value.</summary>
    public Predicate<T>? IsLoss { get; init; }
}
