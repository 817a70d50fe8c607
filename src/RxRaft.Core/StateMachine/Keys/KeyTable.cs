using System.Collections.Generic;

namespace RxRaft.Protocol;

/// <summary>The mutable form of <see cref="KeyedResults{TResult}"/>, for the state to which entries are applied.</summary>
internal sealed class KeyTable<TResult>(KeyedResults<TResult> start)
{
    /// <summary>Limits the work of the first command after a long pause.</summary>
    private const int MaxRemovalsPerCommand = 64;

    private readonly List<IndexedKeyQueue<TResult>> queues =
        new(System.Array.ConvertAll(start.Queues.ToArray(), queue => new IndexedKeyQueue<TResult>(queue)));
    private TimeSpan forgottenUntil = start.ForgottenUntil;

    public int Count { get; private set; } = start.Queues.Sum(queue => queue.Count);

    /// <summary>The number of calls of <see cref="Add"/>. It is not part of the state.</summary>
    public long AddedCount { get; private set; }

    public KeyedResults<TResult> ToImmutable() => new(toSeq(queues.ConvertAll(queue => queue.ToImmutable()).ToArray()), forgottenUntil);

    /// <summary>Returns the outcome of the command with a key; null if the key is unknown.</summary>
    public RequestOutcome<TResult>? Find(UInt128 key)
    {
        foreach (var queue in queues)
            if (queue.Find((ulong)(key >> 64), unchecked((ulong)key)) is { } found) return found.Expand(queue.FeatureLevel);

        return null;
    }

    /// <summary>Whether a key is unknown, but a call that began at this elapsed time could repeat a removed one.</summary>
    public bool MayHaveForgotten(UInt128 key, TimeSpan callStart) =>
        forgottenUntil > TimeSpan.Zero && callStart <= forgottenUntil && Find(key) is null;

    /// <summary>Returns the elapsed time after which all keys have expired.</summary>
    public TimeSpan GetLastExpiry()
    {
        var last = TimeSpan.Zero;
        foreach (var queue in queues) last = Durations.Max(last, queue.LastExpiry);
        return last;
    }

    public void Add(IdempotencyKey key, TimeSpan now, int featureLevel, RequestOutcome<TResult> outcome)
    {
        GetQueue(key.Lifetime, featureLevel).Add(new((ulong)(key.Hash >> 64), unchecked((ulong)key.Hash), now, new(outcome)));
        Count++;
        AddedCount++;
    }

    public void RemoveExpired(TimeSpan now)
    {
        for (var i = queues.Count - 1; i >= 0; i--)
        {
            var queue = queues[i];
            for (var removed = 0; removed < MaxRemovalsPerCommand && queue.HasExpiredKey(now); removed++)
            {
                // Callers may repeat for half the lifetime. A tenth is added, because their clocks may be slower than the leader's.
                var repeatsEnd = queue.RemoveFirst().AppliedAt + new TimeSpan(queue.Lifetime.Ticks * 6 / 10);
                forgottenUntil = Durations.Max(forgottenUntil, repeatsEnd);
                Count--;
            }

            if (queue.Count == 0) queues.RemoveAt(i);
        }
    }

    private IndexedKeyQueue<TResult> GetQueue(TimeSpan lifetime, int featureLevel)
    {
        foreach (var queue in queues)
            if (queue.Lifetime == lifetime && queue.FeatureLevel == featureLevel) return queue;

        queues.Add(new(lifetime, featureLevel));
        return queues[^1];
    }
}
