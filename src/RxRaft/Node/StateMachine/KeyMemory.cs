using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace RxRaft;

/// <summary>Measures the memory of the idempotency keys with their results, for <see cref="Limits.MaxIdempotencyBytes"/>.</summary>
/// <remarks>
/// Not thread-safe. Nodes may measure different sizes, but must all apply the same commands. So the size only lowers the
/// <see cref="IdempotencyKey.MaxKeys"/> and the <see cref="IdempotencyKey.Room"/> that this node writes into its proposals.
/// A result counts with all that it reaches, even if that is shared: a snapshot writes each result separately.
/// </remarks>
/// <param name="maxBytes">The limit for young keys.</param>
/// <param name="room">The limit for keeping older ones.</param>
/// <param name="limit">Gets the number of keys that fit.</param>
internal sealed class KeyMemory(long maxBytes, KeyRoom room, KeyLimit limit)
{
    /// <summary>A key in its queue and its index, with the slot for its result.</summary>
    private static readonly int KeyBytes = 52 + Unsafe.SizeOf<RaftResult>();

    private readonly ObjectSizes objects = new();
    private readonly LatestKeys young = new(), fitting = new();
    private long addedCount;
    private bool usesRoom;

    /// <summary>Counts the key of the command that was just applied, if it is new.</summary>
    public void OnApplied(KeyTable keys, RequestOutcome<RaftResult> outcome, TimeSpan elapsedTime)
    {
        if (keys.AddedCount != addedCount) Add(Measure(outcome));
        addedCount = keys.AddedCount;
        ReportLimits(keys, elapsedTime);
    }

    /// <summary>Notices the keys that have aged during entries without a key.</summary>
    public void OnBatchApplied(KeyTable keys, TimeSpan elapsedTime)
    {
        if (!usesRoom) return;

        ReportLimits(keys, elapsedTime);
        limit.OldestAge = elapsedTime - keys.FindFirstTime();
    }

    /// <summary>Starts again with the keys of a snapshot.</summary>
    public void OnRestored(KeyTable keys, TimeSpan elapsedTime)
    {
        young.KeepLatest(0);
        fitting.KeepLatest(0);
        addedCount = keys.AddedCount;
        foreach (var queue in keys.ToImmutable().Queues)
            for (var i = 0; i < queue.Count; i++) Add(Measure(queue[i].Outcome.Expand(queue.FeatureLevel)));
        OnBatchApplied(keys, elapsedTime);
    }

    /// <remarks>Keys age in their order, except for a while after a change of their lifetime.</remarks>
    private void ReportLimits(KeyTable keys, TimeSpan elapsedTime)
    {
        fitting.KeepLatest(keys.Count);
        while (fitting.Bytes > room.Share) fitting.KeepLatest(fitting.Count - 1);
        limit.Room = fitting.Count < keys.Count ? Math.Max(1, fitting.Count) : int.MaxValue;

        // Far from the limit, the average of a few keys says little.
        young.KeepLatest(keys.CountYoung(elapsedTime));
        if (young.Bytes <= maxBytes / 2) limit.Remove();
        else limit.Set(GetCapacity(), duration: keys.GetLastExpiry() - elapsedTime);

        int GetCapacity() => (int)Math.Clamp((double)maxBytes / young.Bytes * young.Count, 1, int.MaxValue);
    }

    [DynamicDependency(DynamicallyAccessedMemberTypes.NonPublicFields, typeof(RequestOutcome<>.Failed))]
    [DynamicDependency(DynamicallyAccessedMemberTypes.NonPublicFields, typeof(RequestOutcome<>.ResultLost))]
    private int Measure(RequestOutcome<RaftResult> outcome)
    {
        if (outcome is not RequestOutcome<RaftResult>.Applied(var result))
            return (int)objects.Measure(outcome.WithoutException(), isInline: false, int.MaxValue);

        return result.MayHoldObjects ? (int)objects.Measure(result, isInline: true, int.MaxValue) : 0;
    }

    private void Add(int size)
    {
        if (!usesRoom) room.Join();
        usesRoom = true;
        young.Add(size);
        fitting.Add(size);
    }

    /// <summary>Adds up the memory of the latest keys.</summary>
    private sealed class LatestKeys
    {
        private readonly Queue<int> sizes = [];     // from the first key whose outcome has memory of its own

        public int Count { get; private set; }

        public long Bytes { get; private set; }

        public void Add(int outcomeBytes)
        {
            if (outcomeBytes > 0 || sizes.Count > 0) sizes.Enqueue(outcomeBytes);
            Bytes += (long)KeyBytes + outcomeBytes;
            Count++;
        }

        public void KeepLatest(int count)
        {
            for (; Count > count; Count--) Bytes -= (long)KeyBytes + (sizes.Count == Count ? sizes.Dequeue() : 0);
        }
    }
}
