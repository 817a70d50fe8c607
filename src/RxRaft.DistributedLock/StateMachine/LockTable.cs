using System.Collections.Immutable;
using RxRaft.Hosting;

namespace RxRaft.DistributedLock;

/// <summary>The replicated state: all requests, and indexes of them. It is immutable, and keeps nothing of a free lock.</summary>
internal sealed record LockTable
{
    public static readonly LockTable Empty = new();

    /// <summary>Has a lease for each request. Its counter of tokens also numbers the arrivals.</summary>
    public LeaseTable Leases { get; init; } = new();

    /// <summary>The number of holders and waiters that have expired so far, for a metric.</summary>
    public long ExpiredCount { get; init; }

    public ImmutableSortedDictionary<LeaseId, LockRequest> Requests { get; private init; } =
        ImmutableSortedDictionary<LeaseId, LockRequest>.Empty;

    public ImmutableSortedDictionary<LockTarget, LockQueue> Queues { get; private init; } =
        ImmutableSortedDictionary.Create<LockTarget, LockQueue>(LockTarget.QueueOrder);

    /// <summary>The holders that have waited, so that those of one client are found without a search through all requests.</summary>
    private ImmutableSortedSet<LeaseId> FormerWaiters { get; init; } = [];

    public static LockTable FromSnapshot(LockSnapshot snapshot) =>
        snapshot.Requests.Aggregate(Empty, (table, request) => table.Add(request)) with
        {
            Leases = snapshot.Leases,
            ExpiredCount = snapshot.ExpiredCount,
        };

    public LockSnapshot ToSnapshot() => new(Leases, [.. Requests.Values], ExpiredCount);

    /// <summary>Returns the locks that a client has got after waiting, and still holds.</summary>
    public Grant[] GetGrants(Guid client)
    {
        var (start, end) = (FormerWaiters.IndexOf(new(client, long.MinValue)), FormerWaiters.IndexOf(new(client, long.MaxValue)));
        (start, end) = (start < 0 ? ~start : start, end < 0 ? ~end : end + 1);
        return [.. Enumerable.Range(start, end - start).Select(i => new Grant(FormerWaiters[i].Number, Requests[FormerWaiters[i]].Token))];
    }

    public LockTable Add(LockRequest request) => this with
    {
        Requests = Requests.Add(request.Key, request),
        FormerWaiters = request is { HasWaited: true, Token: > 0 } ? FormerWaiters.Add(request.Key) : FormerWaiters,
        Queues = request.Target is { } target ? Queues.SetItem(target, GetQueue(target).Add(request)) : Queues,
    };

    public LockTable Remove(LockRequest request) => this with
    {
        Requests = Requests.Remove(request.Key),
        FormerWaiters = FormerWaiters.Remove(request.Key),
        Queues = request.Target is { } target ? SetQueue(target, Queues[target].Remove(request)) : Queues,
    };

    /// <summary>Removes a request together with its lease.</summary>
    public LockTable End(LockRequest request) => Remove(request) with { Leases = Leases.Remove(request.Key) };

    private LockQueue GetQueue(LockTarget target) => Queues.GetValueOrDefault(target) ?? new(target, Holders: 0, Waiters: []);

    private ImmutableSortedDictionary<LockTarget, LockQueue> SetQueue(LockTarget target, LockQueue queue) =>
        queue is { Holders: 0, Waiters.IsEmpty: true } ? Queues.Remove(target) : Queues.SetItem(target, queue);
}

/// <summary>The holders and waiters of one name.</summary>
/// <param name="Held">What the holders have asked for. They all have the same mode.</param>
internal sealed record LockQueue(LockTarget Held, int Holders, ImmutableSortedSet<(long Arrival, LeaseId Key)> Waiters)
{
    public bool HasRoomFor(LockTarget target) => Holders == 0 || target.Mode switch
    {
        LockMode.Shared => Held.Mode == LockMode.Shared,
        LockMode.Semaphore => Holders < target.MaxCount,
        _ => false,
    };

    public LockQueue Add(LockRequest request) => request.Token > 0
        ? this with { Held = request.Target!, Holders = Holders + 1 }
        : this with { Waiters = Waiters.Add((request.Arrival, request.Key)) };

    public LockQueue Remove(LockRequest request) => request.Token > 0
        ? this with { Holders = Holders - 1 }
        : this with { Waiters = Waiters.Remove((request.Arrival, request.Key)) };
}

/// <summary>A <see cref="LockTable"/> without its indexes: what is stored, and what nodes compare.</summary>
internal sealed record LockSnapshot(LeaseTable Leases, LockRequest[] Requests, long ExpiredCount = 0);

/// <summary>The fencing token that the request with a number has got.</summary>
internal readonly record struct Grant(long Number, long Token);
