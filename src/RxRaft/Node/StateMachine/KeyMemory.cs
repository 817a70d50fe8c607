using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace RxRaft;

/// <summary>Measures the memory of the idempotency keys with their results, for <see cref="Limits.MaxIdempotencyBytes"/>.</summary>
/// <remarks>
/// Not thread-safe. Nodes may measure different sizes, but must all apply the same commands. So the size only lowers the
/// <see cref="IdempotencyKey.MaxKeys"/> that this node writes into its proposals, and a known key still gets its result.
/// A result counts with all that it reaches, even if that is shared: a snapshot writes each result separately.
/// </remarks>
/// <param name="maxBytes">The limit.</param>
/// <param name="limit">Gets the number of keys that fit.</param>
internal sealed class KeyMemory<TResult>(long maxBytes, KeyLimit limit)
{
    /// <summary>A key in its queue and its index, with the slot for its result.</summary>
    private static readonly int KeyBytes = 52 + Math.Max(sizeof(long), Unsafe.SizeOf<TResult>());

    private readonly ObjectSizes objects = new();
    private readonly Queue<int> sizes = [];     // of the latest keys, from the first one whose outcome has memory of its own
    private long outcomeBytes;
    private long addedCount;
    private int reportedCount;

    /// <summary>Counts the key of the command that was just applied, if it is new.</summary>
    public void OnApplied(KeyTable<TResult> keys, RequestOutcome<TResult> outcome, TimeSpan elapsedTime)
    {
        if (keys.AddedCount != addedCount) Add(Measure(outcome));
        addedCount = keys.AddedCount;
        ReportCapacity(keys, elapsedTime);
    }

    /// <summary>Notices the keys that have expired during entries without a key.</summary>
    public void OnBatchApplied(KeyTable<TResult> keys, TimeSpan elapsedTime)
    {
        if (keys.Count != reportedCount) ReportCapacity(keys, elapsedTime);
    }

    /// <summary>Starts again with the keys of a snapshot.</summary>
    public void OnRestored(KeyTable<TResult> keys, TimeSpan elapsedTime)
    {
        sizes.Clear();
        (outcomeBytes, addedCount) = (0, keys.AddedCount);
        foreach (var queue in keys.ToImmutable().Queues)
            for (var i = 0; i < queue.Count; i++) Add(Measure(queue[i].Outcome.Expand(queue.FeatureLevel)));
        ReportCapacity(keys, elapsedTime);
    }

    /// <summary>Reports how many keys of the current average size fit, at least 1.</summary>
    private void ReportCapacity(KeyTable<TResult> keys, TimeSpan elapsedTime)
    {
        // Keys expire in their order, except for a while after a change of their lifetime.
        while (sizes.Count > keys.Count) outcomeBytes -= sizes.Dequeue();
        reportedCount = keys.Count;

        // Far from the limit, the average of a few keys says little.
        var bytes = outcomeBytes + (long)keys.Count * KeyBytes;
        if (bytes <= maxBytes / 2) limit.Remove();
        else limit.Set(GetCapacity(), duration: keys.GetLastExpiry() - elapsedTime);

        int GetCapacity() => (int)Math.Clamp((double)maxBytes / bytes * keys.Count, 1, int.MaxValue);
    }

    [DynamicDependency(DynamicallyAccessedMemberTypes.NonPublicFields, typeof(RequestOutcome<>.Failed))]
    [DynamicDependency(DynamicallyAccessedMemberTypes.NonPublicFields, typeof(RequestOutcome<>.ResultLost))]
    private int Measure(RequestOutcome<TResult> outcome)
    {
        if (outcome is not RequestOutcome<TResult>.Applied(var result))
            return (int)objects.Measure(outcome.WithoutException(), isInline: false, int.MaxValue);

        return RaftResult.MayHoldObjects(result) ? (int)objects.Measure(result, typeof(TResult).IsValueType, int.MaxValue) : 0;
    }

    private void Add(int size)
    {
        if (size > 0 || sizes.Count > 0) sizes.Enqueue(size);
        outcomeBytes += size;
    }
}
