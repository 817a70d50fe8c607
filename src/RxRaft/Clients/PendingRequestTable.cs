using System.Collections.Generic;
using System.Threading;

namespace RxRaft;

/// <summary>A hash table of the requests that wait for an answer.</summary>
/// <remarks>
/// Thread-safe. Every command is added and removed once. To allocate nothing for that, the requests themselves are the nodes of the chains.
/// A bucket is locked while <see cref="LockMarker"/> is the first in its chain; threads seldom meet there. With 1,024 clients and in-memory
/// storage, this gives 8 % more commits per second than a concurrent dictionary.
/// </remarks>
internal sealed class PendingRequestTable
{
    /// <summary>The number of buckets, a power of two. With more pending requests the chains get longer.</summary>
    public const int BucketCount = 1 << 14;

    private static readonly IPendingRequest LockMarker = new LockedMarker();

    private readonly IPendingRequest?[] buckets = new IPendingRequest?[BucketCount];

    /// <summary>Adds a request.</summary>
    /// <returns>False if a request with the same id is pending.</returns>
    public bool TryAdd(IPendingRequest pending)
    {
        ref var bucket = ref GetBucket(pending.Request);
        var first = LockBucket(ref bucket);
        var added = Find(pending.Request, first).Found is null;
        if (added) pending.Next = first;
        UnlockBucket(ref bucket, added ? pending : first);
        return added;
    }

    /// <summary>Removes and returns a request if it is pending and of the given type. Only one caller gets it.</summary>
    public TPending? Remove<TPending>(RequestId request) where TPending : class
    {
        ref var bucket = ref GetBucket(request);
        var first = LockBucket(ref bucket);
        var (previous, found) = Find(request, first);
        var removed = found as TPending;
        if (removed is not null)
        {
            if (previous is null) first = found!.Next; else previous.Next = found!.Next;
            found.Next = null;      // so that a task that a caller keeps does not keep other requests in memory
        }

        UnlockBucket(ref bucket, first);
        return removed;
    }

    /// <summary>Removes and returns all requests, bucket by bucket.</summary>
    public IEnumerable<IPendingRequest> RemoveAll()
    {
        for (var i = 0; i < BucketCount; i++)
        {
            var first = LockBucket(ref buckets[i]);
            UnlockBucket(ref buckets[i], null);
            while (first is { } pending)
            {
                (first, pending.Next) = (pending.Next, null);
                yield return pending;
            }
        }
    }

    /// <summary>Returns the requests whose deadline is at or before a tick. They stay in the table.</summary>
    public List<RequestId> FindOverdue(long tick)
    {
        var overdue = new List<RequestId>();
        foreach (ref var bucket in buckets.AsSpan())
        {
            if (Volatile.Read(ref bucket) is null) continue;

            var first = LockBucket(ref bucket);
            for (var pending = first; pending is not null; pending = pending.Next)
                if (pending.Deadline <= tick) overdue.Add(pending.Request);
            UnlockBucket(ref bucket, first);
        }

        return overdue;
    }

    private static (IPendingRequest? Previous, IPendingRequest? Found) Find(RequestId request, IPendingRequest? first)
    {
        IPendingRequest? previous = null;
        var current = first;
        while (current is not null && current.Request != request) (previous, current) = (current, current.Next);
        return (previous, current);
    }

    /// <summary>
    /// Returns the bucket of a request. Consecutive requests of a session have adjacent buckets, often in one cache line.
    /// </summary>
    private ref IPendingRequest? GetBucket(RequestId request) =>
        ref buckets[(request.Sequence + (request.Session.Value * 31)) & (BucketCount - 1)];

    /// <summary>Locks a bucket until <see cref="UnlockBucket"/>.</summary>
    /// <returns>The first request in its chain.</returns>
    private static IPendingRequest? LockBucket(ref IPendingRequest? bucket)
    {
        var spinner = default(SpinWait);
        while (true)
        {
            var first = Interlocked.Exchange(ref bucket, LockMarker);
            if (first != LockMarker) return first;
            spinner.SpinOnce();
        }
    }

    private static void UnlockBucket(ref IPendingRequest? bucket, IPendingRequest? first) => Volatile.Write(ref bucket, first);

    private sealed class LockedMarker : IPendingRequest
    {
        public RequestId Request => default;
        public IPendingRequest? Next { get; set; }
        public void Answer(RequestOutcome outcome) { }
    }
}
