using System.Buffers;
using System.Globalization;
using LanguageExt;

namespace RxRaft.DistributedLock;

/// <summary>Locks, reader-writer locks and semaphores, each with one queue that is served in the order of arrival.</summary>
/// <remarks>
/// Every request has a lease of its own, and its client renews only those that it still wants. So a request whose result or release was
/// lost ends by itself. Leases: Gray and Cheriton, 1989. Fencing tokens: the sequencers of Chubby, Burrows 2006, §2.4.
/// </remarks>
internal sealed class LockStateMachine(int maxRequests = 100_000) : IStateMachine<LockTable, LockCommand, LockResult>
{
    public static readonly LockStateMachine Instance = new();

    public static readonly TimeSpan MinExpiry = TimeSpan.FromSeconds(1), MaxExpiry = TimeSpan.FromHours(1);

    /// <summary>One observation of this query serves all waiters of a client.</summary>
    public static readonly RaftQuery<LockTable, Guid, Grant[]> Grants = new("grants", (table, client) => table.GetGrants(client));

    /// <summary>
    /// A loss of data takes the counter back, but the next term is the Unix time in milliseconds. The counter is at least the term times
    /// this factor, so it passes all earlier values unless a million were used per second. It is below 2^53 until the year 2255, so
    /// stores that keep numbers as doubles compare tokens correctly.
    /// </summary>
    public const long NumbersPerTerm = 1_000;

    /// <summary>A check for expiry reads all requests. The pause limits that work, and delays an expiry by at most 0.2 s.</summary>
    private static readonly TimeSpan CheckPausePerRequest = TimeSpan.FromMicroseconds(2);

    public LockTable InitialState => LockTable.Empty;

    public ISerializer<LockTable> StateSerializer { get; } = new TableSerializer();

    public ISerializer<LockCommand> CommandSerializer => LockSerializer.Instance;

    public ISerializer<LockResult> ResultSerializer => LockSerializer.Instance;

    public object GetComparedValue(LockTable state) => state.ToSnapshot();

    public Option<Timer<LockCommand>> GetNextTimer(LockTable state) =>
        state.Requests.IsEmpty ? default : Prelude.Some(new Timer<LockCommand>(state.NextExpiryCheck, new LockCommand.Expire()));

    public (LockTable State, LockResult Result) Apply(LockTable state, LockCommand command, ApplyContext context)
    {
        var minCounter = checked((long)context.Term.Value * NumbersPerTerm);
        var table = state.Counter < minCounter ? state with { Counter = minCounter } : state;
        if (command.SeenToken > Math.Max(table.Counter, table.ForgottenToken)) table = RecordForgottenToken(table, command.SeenToken);
        return command switch
        {
            LockCommand.Acquire acquire => Acquire(table, acquire, context.ElapsedTime),
            LockCommand.Renew renew => Renew(table, renew, context.ElapsedTime),
            LockCommand.Release release => Release(table, release, context.ElapsedTime),
            LockCommand.Expire => Expire(table, context.ElapsedTime),
            _ => throw new ArgumentOutOfRangeException(nameof(command)),
        };
    }

    private static bool IsValid(TimeSpan expiry) => expiry >= MinExpiry && expiry <= MaxExpiry;

    /// <summary>Ends all waits, so that nothing is granted. Holders stay until they expire, because they may still be at work.</summary>
    /// <remarks>It would not help to continue above this token: other processes may have got higher ones.</remarks>
    private static LockTable RecordForgottenToken(LockTable table, long token) => table.Requests.Values
        .Where(request => request is { Target: not null, Token: 0 })
        .Aggregate(table with { ForgottenToken = token }, (current, waiter) => current.Remove(waiter));

    private static string DescribeForgottenToken(LockTable table) => string.Create(CultureInfo.InvariantCulture,
        $"The group has lost data, and its fencing tokens have gone back: a process has seen {table.ForgottenToken}, but the next would be "
        + $"{table.Counter + 1}. Stop all voters, and start them with a MinTerm above a thousandth of the highest token in your stores: "
        + $"at least {table.ForgottenToken / NumbersPerTerm + 1}");

    private static (LockTable, LockResult) Renew(LockTable table, LockCommand.Renew renew, TimeSpan now)
    {
        var missing = new List<long>();
        foreach (var (number, token) in renew.Requests)
        {
            var request = table.Requests.GetValueOrDefault(new(renew.Client, number));
            if (request is { Target: not null } && (token == 0 || token == request.Token) && !table.HasGoneBack)
                table = table.ExtendDeadline(request, now + request.Expiry);
            else missing.Add(number);
        }

        return (table, new LockResult.Renewed(new(missing)));
    }

    private static (LockTable, LockResult) Expire(LockTable table, TimeSpan now)
    {
        // All are removed first, so that no lock goes to a waiter that has expired as well.
        var expired = table.Requests.Values.Where(request => request.Deadline <= now).OrderBy(request => request.Deadline).ToList();
        var targets = expired.Select(request => request.Target).OfType<LockTarget>().ToList();
        var rest = targets.Aggregate(expired.Aggregate(table, (current, request) => current.Remove(request)), GrantToWaiters);
        var updated = rest with { ExpiredCount = rest.ExpiredCount + targets.Count, NextExpiryCheck = GetNextExpiryCheck(rest, now) };
        return (updated, new LockResult.Expired(targets.Count));
    }

    private static TimeSpan GetNextExpiryCheck(LockTable table, TimeSpan now)
    {
        var pauseEnd = now + table.Requests.Count * CheckPausePerRequest;
        var firstDeadline = table.Requests.Values.Select(request => request.Deadline).DefaultIfEmpty().Min();
        return firstDeadline > pauseEnd ? firstDeadline : pauseEnd;
    }

    private static LockTable GrantToWaiters(LockTable table, LockTarget target)
    {
        while (table.Queues.GetValueOrDefault(target) is { Waiters.IsEmpty: false } queue
            && table.Requests[queue.Waiters.Min.Key] is var first && queue.HasRoomFor(first.Target!))
            table = table.Remove(first).Add(first with { Token = table.Counter + 1 });
        return table;
    }

    /// <summary>Grants a released lock to its waiters, and tells the releasing client which of them are its own.</summary>
    private static (LockTable, LockResult) HandOver(LockTable before, LockTarget target, Guid client)
    {
        var after = GrantToWaiters(before, target);
        var grantCount = (int)(after.Counter - before.Counter);
        if (grantCount == 0) return (after, LockResult.Released.WithoutGrants);

        var grants = before.Queues[target].Waiters.Take(grantCount)
            .Where(waiter => waiter.Key.Client == client)
            .Select(waiter => new Grant(waiter.Key.Number, after.Requests[waiter.Key].Token));
        return (after, new LockResult.Released { Grants = [.. grants] });
    }

    private (LockTable, LockResult) Acquire(LockTable table, LockCommand.Acquire acquire, TimeSpan now)
    {
        var (key, target, expiry, waits) = acquire;
        if (target?.IsValid() != true || !IsValid(expiry)) return Reject("Its name, mode, count or expiry is out of range");
        if (table.HasGoneBack) return Reject(DescribeForgottenToken(table));
        if (table.Requests.ContainsKey(key)) return (table, new LockResult.Refused());

        var queue = table.Queues.GetValueOrDefault(target);
        if (queue is not null && queue.Held.MaxCount != target.MaxCount)
            return Reject($"It is in use with a maxCount of {queue.Held.MaxCount}, not {target.MaxCount}: use the same in all processes");

        // A reader does not pass a writer that waits, so writers do not starve.
        var isFree = queue is null || (queue.Waiters.IsEmpty && queue.HasRoomFor(target));
        if (!isFree && !waits) return (table, new LockResult.Refused());
        if (table.Requests.Count >= maxRequests)
            return Reject($"The group has its maximum of {maxRequests} holders and waiters: dispose of handles that are no longer needed");

        var number = table.Counter + 1;
        var request = new LockRequest(key, target, number, expiry, now + expiry, Token: isFree ? number : 0, HasWaited: !isFree);
        return (table.Add(request), isFree ? new LockResult.Granted(number) : new LockResult.Queued());

        (LockTable, LockResult) Reject(string reason) => (table, new LockResult.Rejected(reason));
    }

    private (LockTable, LockResult) Release(LockTable table, LockCommand.Release release, TimeSpan now) =>
        table.Requests.GetValueOrDefault(release.Key) switch
        {
            { Target: { } target } request => HandOver(table.Remove(request), target, release.Key.Client),
            null when IsValid(release.Expiry) && table.Requests.Count < maxRequests =>
                (table.Add(new(release.Key, Target: null, Arrival: 0, release.Expiry, now + release.Expiry)),
                    LockResult.Released.WithoutGrants),
            _ => (table, LockResult.Released.WithoutGrants),
        };

    private sealed class TableSerializer : ISerializer<LockTable>
    {
        private readonly SystemTextJsonSerializer<LockSnapshot> json = new();

        public void Serialize(LockTable value, IBufferWriter<byte> writer) => json.Serialize(value.ToSnapshot(), writer);

        public LockTable Deserialize(ReadOnlyMemory<byte> bytes) => LockTable.FromSnapshot(json.Deserialize(bytes));
    }
}
