using System.Buffers;
using RxRaft.Coordination;

namespace RxRaft.DistributedLock;

/// <summary>Locks, reader-writer locks and semaphores, each with one queue that is served in the order of arrival.</summary>
/// <remarks>Every request is a claim on the one lease of its process. The keeper of that lease ends those that nothing wants.</remarks>
internal sealed class LockStateMachine(int maxRequests = 100_000) : LeaseStateMachine<LockTable>(LockJson.WithLeases)
{
    public static readonly LockStateMachine Instance = new();

    /// <summary>One observation of this query serves all waiters of a client.</summary>
    public static readonly RaftQuery<LockTable, Guid, Grant[]> Grants =
        new RaftQuery<LockTable, Guid, Grant[]>("grants", (table, client) => table.GetGrants(client))
            .ChangedBy(LockTable.FindClientsWithOtherGrants);

    public override string Name => "locks";

    /// <summary>So a holder keeps its lock through an outage of three quarters of the lifetime.</summary>
    public override int RenewalsPerLifetime => 20;

    public override LockTable InitialState => LockTable.Empty;

    // The number of requests has a limit of its own, and a holder must always be able to release its lock.
    public override bool FreesMemory(ICommand<LockTable> command) => true;

    public override object GetComparedValue(LockTable state) => state.ToSnapshot();

    public override LeaseTable GetLeases(LockTable state) => state.Leases;

    public override ICommand<LockTable, LeaseResult> Wrap(LeaseCommand command) => new LockCommand.ForLeases(command);

    public override bool IsAllowed(ICommand<LockTable> command, Func<Guid, bool> isOwn) =>
        command is LockCommand.ForLeases(var inner) ? inner.IsAllowed(isOwn) : ((LockCommand)command).IsAllowed(isOwn);

    public override IEnumerable<string> DescribeResources(LockTable state, LeaseId lease, IEnumerable<LeaseId> claims) =>
        claims.Select(claim => state.Requests[claim]).Where(request => request.Token > 0).Select(request => request.Target.GetQueueName());

    public override RaftTimer<LockTable>? GetNextTimer(LockTable state) => state.Leases.GetNextTimer<LockTable>(Wrap);

    public override LockTable ApplyRestore(LockTable state, bool isClone, ApplyContext context) =>
        state with { Leases = state.Leases.ApplyRestore(context) };

    // A command cannot see the limit of this instance.
    public override (LockTable State, TResult Result) Apply<TResult>(
        LockTable state, ICommand<LockTable, TResult> command, ApplyContext context) =>
        command is LockCommand own && ApplyWithinLimit(state, own, context) is (var next, TResult result)
            ? (next, result)
            : base.Apply(state, command, context);

    public (LockTable State, LockResult Result) ApplyWithinLimit(LockTable state, LockCommand command, ApplyContext context) =>
        command switch
        {
            LockCommand.Acquire acquire => Acquire(Advance(state, context), acquire, context),
            LockCommand.Release release => Release(Advance(state, context), release, context),
        };

    public override IEnumerable<StateTable> Describe(LockTable state, DateTimeOffset now) =>
    [
        new("holders", ["name", "mode", "token", "waiters", .. LeaseTable.Columns],
            from request in state.Requests.Values
            where request.Token > 0
            let target = request.Target
            let waiters = state.Queues[target].Waiters.Count
            orderby request.Token
            select (string[])[target.Name, $"{target.Mode}", $"{request.Token}", $"{waiters}", .. state.Leases.Describe(request.Key, now)]),
    ];

    public static (LockTable, LeaseResult) ApplyToLeases(LockTable state, LeaseCommand command, ApplyContext context)
    {
        var table = Advance(state, context);
        var (leases, endedIds, result) = table.Leases.Apply(command, context);
        var expired = endedIds.Select(id => table.Requests.GetValueOrDefault(id)).OfType<LockRequest>().ToList();
        var targets = expired.ConvertAll(request => request.Target);

        // All are removed first, so that no lock goes to a waiter that has expired as well.
        var rest = expired.Aggregate(table with { Leases = leases }, (current, request) => current.Remove(request));
        var freed = table.Leases.IsPaused && !leases.IsPaused ? rest.Queues.Keys : targets;
        var granted = freed.Aggregate(rest, (current, target) => GrantToWaiters(current, target, context));
        return (granted, result);
    }

    protected override ISerializer<T>? CreateSerializer<T>() =>
        new TableSerializer() as ISerializer<T> ?? LockSerializer.Instance as ISerializer<T>;

    private static LockTable Advance(LockTable state, ApplyContext context) => state with { Leases = state.Leases.Advance(context) };

    private static LockTable GrantToWaiters(LockTable table, LockTarget target, ApplyContext context)
    {
        if (table.Leases.IsPaused) return table;

        while (table.Queues.GetValueOrDefault(target) is { Waiters.IsEmpty: false } queue
            && table.Requests[queue.Waiters.Min.Key] is var first && queue.HasRoomFor(first.Target))
        {
            var leases = table.Leases.IssueToken(first.Key, context);
            table = table.Remove(first).Add(first with { Token = leases.LastToken }) with { Leases = leases };
        }

        return table;
    }

    /// <summary>Grants a released lock to its waiters, and tells the releasing client which of them are its own.</summary>
    private static (LockTable, LockResult) HandOver(LockTable before, LockTarget target, Guid client, ApplyContext context)
    {
        var after = GrantToWaiters(before, target, context);
        var grantCount = (int)(after.Leases.LastToken - before.Leases.LastToken);
        if (grantCount == 0) return (after, LockResult.Released.WithoutGrants);

        var grants = before.Queues[target].Waiters.Take(grantCount)
            .Where(waiter => waiter.Key.Holder == client)
            .Select(waiter => new Grant(waiter.Key.Number, after.Requests[waiter.Key].Token));
        return (after, new LockResult.Released { Grants = [.. grants] });
    }

    private static (LockTable, LockResult) Release(LockTable table, LockCommand.Release release, ApplyContext context) =>
        table.Requests.GetValueOrDefault(release.Key) is { } request
            ? HandOver(table.End(request), request.Target, release.Key.Holder, context)
            : (table, LockResult.Released.WithoutGrants);

    private (LockTable, LockResult) Acquire(LockTable table, LockCommand.Acquire acquire, ApplyContext context)
    {
        var (key, target, waits, lease) = (acquire.Key, acquire.Target, acquire.Waits, acquire.Key with { Number = acquire.Lease });
        if (target?.IsValid() != true) return Reject("Its name, mode or count is out of range");
        if (table.Leases.FindTokenProblem(acquire.SeenToken).Case is string problem) return Reject(problem);
        if (!table.Leases.IsOpen(lease)) return (table, new LockResult.NoLease());
        if (table.Leases.Contains(key)) return (table, new LockResult.Refused());

        var queue = table.Queues.GetValueOrDefault(target);
        if (queue is not null && queue.Held.MaxCount != target.MaxCount)
            return Reject($"It is in use with a maxCount of {queue.Held.MaxCount}, not {target.MaxCount}: use the same in all processes");

        // A reader does not pass a writer that waits, so writers do not starve.
        var hasRoom = queue is null || (queue.Waiters.IsEmpty && queue.HasRoomFor(target));
        var isFree = hasRoom && !table.Leases.IsPaused;
        if (!isFree && !waits) return (table, new LockResult.Refused());
        if (table.Requests.Count >= maxRequests)
            return Reject($"The cluster has its maximum of {maxRequests} holders and waiters: dispose of handles that are not needed");

        var number = table.Leases.LastToken + 1;
        var request = new LockRequest(key, target, number, Token: isFree ? number : 0, HasWaited: !isFree);
        var leases = table.Leases.Attach(key, lease, issuesToken: isFree, context);
        return (table.Add(request) with { Leases = leases }, isFree ? new LockResult.Granted(number) : new LockResult.Queued());

        (LockTable, LockResult) Reject(string reason) => (table, new LockResult.Rejected(reason));
    }

    private sealed class TableSerializer : ISerializer<LockTable>
    {
        private static readonly SystemTextJsonSerializer<LockSnapshot> Json = new(LockJson.WithLeases);

        public void Serialize(LockTable value, IBufferWriter<byte> writer) => Json.Serialize(value.ToSnapshot(), writer);

        public LockTable Deserialize(ReadOnlyMemory<byte> bytes) => LockTable.FromSnapshot(Json.Deserialize(bytes));
    }
}
