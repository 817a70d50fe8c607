using System.Collections.Generic;
using System.Runtime.CompilerServices;

namespace RxRaft;

/// <summary>Measures the memory of the idempotency keys with their results, for <see cref="Limits.MaxIdempotencyBytes"/>.</summary>
/// <remarks>
/// Not thread-safe. Nodes may measure different sizes, but must all apply the same commands. So the size only lowers the
/// <see cref="IdempotencyKey.MaxKeys"/> that this node writes into its proposals, and a known key still gets its result.
/// </remarks>
/// <param name="maxBytes">The limit.</param>
/// <param name="usesAllocations">See <see cref="ResultSizes{TResult}"/>.</param>
internal sealed class KeyMemory<TResult>(long maxBytes, bool usesAllocations)
{
    /// <summary>A key in its queue and its index, with a result of up to 8 bytes.</summary>
    private const int KeyBytes = 60;

    private readonly ResultSizes<TResult> results = new((int)Math.Min(maxBytes, int.MaxValue / 2), usesAllocations);
    private readonly ObjectSizes objects = new();
    private readonly Queue<int> sizes = [];     // of the latest keys, from the first one whose outcome has memory of its own
    private long outcomeBytes;
    private long addedCount;

    /// <summary>Call it before a command with a key is applied, on the same thread.</summary>
    public void OnApplying() => results.Start();

    /// <summary>Counts the key of that command, if it is new.</summary>
    public void OnApplied(KeyTable<TResult> keys, CommandOutcome<TResult> outcome, int commandBytes)
    {
        if (keys.AddedCount != addedCount) Add(outcome.Other is null ? results.Measure(outcome.Result, commandBytes) : Measure(outcome));
        addedCount = keys.AddedCount;

        // Keys expire in their order, except for a while after a change of their lifetime.
        while (sizes.Count > keys.Count) outcomeBytes -= sizes.Dequeue();
    }

    /// <summary>Starts again with the keys of a snapshot.</summary>
    public void OnRestored(KeyTable<TResult> keys)
    {
        sizes.Clear();
        (outcomeBytes, addedCount) = (0, keys.AddedCount);
        foreach (var queue in keys.ToImmutable().Queues)
            for (var i = 0; i < queue.Count; i++) Add(Measure(queue[i].Outcome));
    }

    /// <summary>Returns how many keys of the current average size fit, at least 1.</summary>
    public int GetCapacity(KeyTable<TResult> keys)
    {
        // Far from the limit, the average of a few keys says little.
        var bytes = outcomeBytes + (long)keys.Count * KeyBytes;
        return bytes <= maxBytes / 2 ? int.MaxValue : (int)Math.Clamp((double)maxBytes / bytes * keys.Count, 1, int.MaxValue);
    }

    private int Measure(CommandOutcome<TResult> outcome)
    {
        if (outcome.WithoutException().Other is { } other) return (int)objects.Measure(other, isInline: false, int.MaxValue);

        return RuntimeHelpers.IsReferenceOrContainsReferences<TResult>()
            ? (int)objects.Measure(outcome.Result, typeof(TResult).IsValueType, int.MaxValue)
            : 0;
    }

    private void Add(int size)
    {
        if (size > 0 || sizes.Count > 0) sizes.Enqueue(size);
        outcomeBytes += size;
    }
}
