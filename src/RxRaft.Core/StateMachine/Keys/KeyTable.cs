using System.Collections.Generic;

namespace RxRaft.Protocol;

/// <summary>The mutable form of <see cref="KeyedResults"/>, for the state to which entries are applied.</summary>
/// <remarks>
/// A key is young during its lifetime, and is never removed then. At library level 1 it is removed right after that. From level 2 it
/// stays for <see cref="KeyRules.Retention"/>, unless a new key needs its room.
/// </remarks>
internal sealed class KeyTable(KeyedResults start)
{
    /// <summary>Limits the work of the first command after a long pause, at library level 1.</summary>
    private const int MaxRemovalsPerCommand = 64;

    /// <summary>With the default lifetime, the bounds of <see cref="KeyStarts"/> are precise to 10 s.</summary>
    private const int StepsPerLifetime = 30;

    private readonly List<IndexedKeyQueue> queues =
        new(System.Array.ConvertAll(start.Queues.ToArray(), queue => new IndexedKeyQueue(queue)));
    private TimeSpan forgottenUntil = start.ForgottenUntil;
    private KeyStarts? starts = start.Starts;

    public int Count { get; private set; } = start.Queues.Sum(queue => queue.Count);

    /// <summary>The number of keys that were added. It is not part of the state.</summary>
    public long AddedCount { get; private set; }

    public KeyedResults ToImmutable() =>
        new(toSeq(queues.ConvertAll(queue => queue.ToImmutable()).ToArray()), forgottenUntil) { Starts = starts };

    /// <summary>Returns the answer to a command with a known key; null if the key is unknown.</summary>
    /// <param name="fingerprint">That of the command; 0 if it is unknown.</param>
    public RequestOutcome<RaftResult>? Find(UInt128 key, uint fingerprint = 0)
    {
        foreach (var queue in queues)
        {
            if (queue.Find((ulong)(key >> 64), unchecked((ulong)key)) is not { } found) continue;

            var outcome = found.Outcome.Expand(queue.FeatureLevel);
            var isReused = queue.HasFingerprints && fingerprint != 0 && fingerprint != unchecked((uint)found.Lower);
            return isReused ? KeyRules.RejectReuse(outcome) : outcome;
        }

        return null;
    }

    /// <summary>Whether a key is unknown, but a call that began at this elapsed time could repeat a removed one.</summary>
    public bool MayHaveForgotten(UInt128 key, TimeSpan callStart) =>
        forgottenUntil > TimeSpan.Zero && callStart <= forgottenUntil && Find(key) is null;

    /// <summary>Returns the latest <see cref="IdempotencyKey.StartedAt"/> that a removed key can have had; 0 if there is none.</summary>
    /// <remarks>A bound in the future comes from a wall clock that was wrong. It must not refuse all keys until that day.</remarks>
    public long GetForgottenStart(TimeSpan now, long wallClock) =>
        starts?.Forgotten <= wallClock ? starts.Forgotten : EstimateForgottenStart(now, wallClock);

    /// <summary>Counts the keys within their lifetime.</summary>
    public int CountYoung(TimeSpan now)
    {
        var count = 0;
        foreach (var queue in queues) count += queue.CountYoung(now);
        return count;
    }

    /// <summary>Returns the elapsed time of the oldest key; null without keys.</summary>
    public TimeSpan? FindFirstTime()
    {
        TimeSpan? first = null;
        foreach (var queue in queues)
            if (first is null || queue.FirstTime < first) first = queue.FirstTime;
        return first;
    }

    /// <summary>Returns the elapsed time after which no key is young.</summary>
    public TimeSpan GetLastExpiry()
    {
        var last = TimeSpan.Zero;
        foreach (var queue in queues) last = Durations.Max(last, queue.LastExpiry);
        return last;
    }

    public void Add(IdempotencyKey key, TimeSpan now, int featureLevel, RequestOutcome<RaftResult> outcome)
    {
        var hasFingerprint = key.Fingerprint != 0;
        var lower = unchecked((ulong)key.Hash);
        if (hasFingerprint) lower = lower >> 32 << 32 | key.Fingerprint;
        GetQueue(key.Lifetime, featureLevel, hasFingerprint).Add(new((ulong)(key.Hash >> 64), lower, now, new(outcome)));
        Count++;
        AddedCount++;
    }

    public void EraseResults() => queues.ForEach(queue => queue.EraseResults());

    /// <summary>Records when the operation of a new key began. Call it before the key is added.</summary>
    public void AddStart(IdempotencyKey key, TimeSpan now, long wallClock)
    {
        // The keys of library level 1 have no starts, but none of their operations began later than now.
        starts ??= new KeyStarts(EstimateForgottenStart(now, wallClock), Latest: 0, Lst<KeyStarts.Step>.Empty)
            .Add(TimeSpan.Zero, wallClock, slack: TimeSpan.Zero);

        // The wall clock counts too, because another attempt of the operation may state a time where this one has none.
        starts = starts.Add(now, Math.Max(key.StartedAt, wallClock), slack: key.Lifetime / StepsPerLifetime);
    }

    /// <summary>Removes the oldest keys that are not young, until one more key fits into a room.</summary>
    public void MakeRoom(TimeSpan now, int room)
    {
        while (Count >= room && FindOldestExpired(now) is { } queue)
        {
            RemoveFirst(queue);
            if (queue.Count == 0) queues.Remove(queue);
        }
    }

    /// <summary>Removes keys that are not young, at library level 1.</summary>
    public void RemoveExpired(TimeSpan now)
    {
        for (var i = queues.Count - 1; i >= 0; i--)
        {
            var queue = queues[i];
            for (var removed = 0; removed < MaxRemovalsPerCommand && queue.HasExpiredKey(now); removed++) RemoveFirst(queue);
            if (queue.Count == 0) queues.RemoveAt(i);
        }
    }

    /// <summary>Removes all keys that were applied before an elapsed time. So it does not matter how often it is called.</summary>
    public void RemoveBefore(TimeSpan time)
    {
        for (var i = queues.Count - 1; i >= 0; i--)
        {
            var queue = queues[i];
            while (queue.Count > 0 && queue.FirstTime < time) RemoveFirst(queue);
            if (queue.Count == 0) queues.RemoveAt(i);
        }
    }

    /// <summary>The elapsed time never runs faster than a correct wall clock, so the estimate is never too early.</summary>
    private long EstimateForgottenStart(TimeSpan now, long wallClock) =>
        forgottenUntil == TimeSpan.Zero ? 0 : Math.Max(1, wallClock - (now - forgottenUntil).Ticks / TimeSpan.TicksPerMillisecond);

    private IndexedKeyQueue? FindOldestExpired(TimeSpan now)
    {
        IndexedKeyQueue? oldest = null;
        foreach (var queue in queues)
            if (queue.HasExpiredKey(now) && (oldest is null || queue.FirstTime < oldest.FirstTime)) oldest = queue;
        return oldest;
    }

    private void RemoveFirst(IndexedKeyQueue queue)
    {
        var appliedAt = queue.RemoveFirst().AppliedAt;

        // Covers the calls that began within half the lifetime. A tenth is added, because their clocks may be slower than the leader's.
        var repeatsEnd = appliedAt + new TimeSpan(queue.Lifetime.Ticks * 6 / 10);
        forgottenUntil = Durations.Max(forgottenUntil, repeatsEnd);
        starts = starts?.Remove(appliedAt);
        Count--;
    }

    private IndexedKeyQueue GetQueue(TimeSpan lifetime, int featureLevel, bool hasFingerprints)
    {
        foreach (var queue in queues)
            if (queue.Lifetime == lifetime && queue.FeatureLevel == featureLevel && queue.HasFingerprints == hasFingerprints) return queue;

        queues.Add(new(lifetime, featureLevel, hasFingerprints));
        return queues[^1];
    }
}
