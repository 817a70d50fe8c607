using System.Collections.Immutable;
using RxRaft.Coordination;

namespace RxRaft.DistributedLock;

/// <summary>The replicated state: all requests, and indexes of them. It is immutable, and keeps nothing of a free lock.</summary>
internal sealed record LockTable
{
    public static readonly LockTable Empty = new();

    /// <summary>Has a claim for each request. Its counter of tokens also numbers the arrivals.</summary>
    public LeaseTable Leases { get; init; } = new();

    public ImmutableSortedDictionary<LeaseId, LockRequest> Requests { get; private init; } =
        ImmutableSortedDictionary<LeaseId, LockRequest>.Empty;

    public ImmutableSortedDictionary<LockTarget, LockQueue> Queues { get; private init; } =
        ImmutableSortedDictionary.Create<LockTarget, LockQueue>(LockTarget.QueueOrder);

    /// <summary>For each client that has any, the numbers of its holders that have waited.</summary>
    private ImmutableSortedDictionary<Guid, ImmutableSortedSet<long>> FormerWaiters { get; init; } =
        ImmutableSortedDictionary<Guid, ImmutableSortedSet<long>>.Empty;

    public static LockTable FromSnapshot(LockSnapshot snapshot) =>
        snapshot.Requests.Aggregate(Empty, (table, request) => table.Add(request)) with { Leases = snapshot.Leases };

    /// <summary>Returns the clients for which <see cref="GetGrants"/> may differ between two tables.</summary>
    public static IEnumerable<Guid> FindClientsWithOtherGrants(LockTable before, LockTable after) =>
        before.FormerWaiters == after.FormerWaiters
            ? []
            : before.FormerWaiters.Keys.Concat(after.FormerWaiters.Keys)
                .Where(client => before.GetFormerWaiters(client) != after.GetFormerWaiters(client));

    public LockSnapshot ToSnapshot() => new(Leases, [.. Requests.Values]);

    /// <summary>Returns the locks that a client has got after waiting, and still holds.</summary>
    public Grant[] GetGrants(Guid client) =>
        [.. GetFormerWaiters(client).Select(number => new Grant(number, Requests[new(client, number)].Token))];

    public LockTable Add(LockRequest request) => this with
    {
        Requests = Requests.Add(request.Key, request),
        FormerWaiters = ChangeFormerWaiters(request, static (numbers, number) => numbers.Add(number)),
        Queues = Queues.SetItem(request.Target, GetQueue(request.Target).Add(request)),
    };

    public LockTable Remove(LockRequest request) => this with
    {
        Requests = Requests.Remove(request.Key),
        FormerWaiters = ChangeFormerWaiters(request, static (numbers, number) => numbers.Remove(number)),
        Queues = SetQueue(request.Target, Queues[request.Target].Remove(request)),
    };

    /// <summary>Removes a request together with its claim.</summary>
    public LockTable End(LockRequest request) => Remove(request) with { Leases = Leases.Remove(request.Key) };

    private ImmutableSortedSet<long> GetFormerWaiters(Guid client) => FormerWaiters.GetValueOrDefault(client) ?? [];

    private ImmutableSortedDictionary<Guid, ImmutableSortedSet<long>> ChangeFormerWaiters(
        LockRequest request, Func<ImmutableSortedSet<long>, long, ImmutableSortedSet<long>> change)
    {
        if (request is not { HasWaited: true, Token: > 0, Key: var key }) return FormerWaiters;

        var numbers = change(GetFormerWaiters(key.Holder), key.Number);
        return numbers.IsEmpty ? FormerWaiters.Remove(key.Holder) : FormerWaiters.SetItem(key.Holder, numbers);
    }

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
        ? this with { Held = request.Target, Holders = Holders + 1 }
        : this with { Waiters = Waiters.Add((request.Arrival, request.Key)) };

    public LockQueue Remove(LockRequest request) => request.Token > 0
        ? this with { Holders = Holders - 1 }
        : this with { Waiters = Waiters.Remove((request.Arrival, request.Key)) };
}

/// <summary>A <see cref="LockTable"/> without its indexes: what is stored, and what nodes compare.</summary>
internal sealed record LockSnapshot(LeaseTable Leases, LockRequest[] Requests);

/// <summary>The fencing token that the request with a number has got.</summary>
internal readonly record struct Grant(long Number, long Token);
