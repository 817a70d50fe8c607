using System.Collections.Immutable;

namespace RxRaft.Hosting;

/// <summary>An item of an outbox in a queue. Tickets are ordered by their times, and then as the items were added.</summary>
internal readonly record struct OutboxTicket(MonotonicTime Time, long Number, string Key) : IComparable<OutboxTicket>
{
    public int CompareTo(OutboxTicket other) => (Time.SinceStart, Number).CompareTo((other.Time.SinceStart, other.Number));
}

/// <summary>The items that wait behind each other: those of one receiver.</summary>
/// <remarks>Of items without a receiver it is only known whether and how they have failed, so they form three lanes by that.</remarks>
internal readonly record struct OutboxLane(string? Receiver, bool IsForRetries, bool IsForSlowFailures)
{
    public static OutboxLane For(string? receiver, int failures, bool hasFailedSlowly) =>
        receiver is null ? new(null, failures > 0, hasFailedSlowly) : new(receiver, IsForRetries: false, IsForSlowFailures: false);
}

/// <summary>Shares the slots for attempts between the lanes of an outbox. Immutable; each operation takes logarithmic time.</summary>
/// <remarks>
/// A free slot goes to the lane that has the fewest, and not to one that has more slots than are free. So lanes whose attempts hang
/// leave room for others (Choudhury and Hahne, "Dynamic queue length thresholds for shared-memory packet switches", 1998). That room
/// shrinks with their number, so lanes whose last attempt has failed slowly get no slot while they have half of all slots together.
/// </remarks>
internal sealed record OutboxSlots(int Count, int LaneLimit)
{
    private int FreeCount { get; init; } = Count;

    /// <summary>The number of slots that hanging lanes have.</summary>
    private int HangingCount { get; init; }

    private ImmutableDictionary<OutboxLane, LaneState> Lanes { get; init; } = ImmutableDictionary<OutboxLane, LaneState>.Empty;

    /// <summary>The first ticket of each lane that is below its limit and does not hang, with the number of the lane's slots.</summary>
    private ImmutableSortedSet<(int Taken, OutboxTicket Ticket)> Candidates { get; init; } = [];

    /// <summary>The same for the lanes that hang.</summary>
    private ImmutableSortedSet<(int Taken, OutboxTicket Ticket)> HangingCandidates { get; init; } = [];

    /// <summary>Returns the key of the item that gets a slot now.</summary>
    public Option<string> FindNext()
    {
        var admitsHanging = !HangingCandidates.IsEmpty && HangingCount < Math.Max(1, Count / 2);
        var candidates = admitsHanging ? Candidates.Add(HangingCandidates.Min) : Candidates;
        return FreeCount > 0 && !candidates.IsEmpty && candidates.Min.Taken <= FreeCount ? Some(candidates.Min.Ticket.Key) : None;
    }

    /// <remarks>An idle lane is forgotten, so the last attempt of its next item tells whether it hangs.</remarks>
    public OutboxSlots Enqueue(OutboxLane lane, OutboxTicket ticket, bool hasFailedSlowly) =>
        Change(lane, old => old with { Queue = old.Queue.Add(ticket), Hangs = old.IsIdle ? hasFailedSlowly : old.Hangs });

    /// <summary>Notes how an attempt has ended. Without a receiver, that says nothing about the other items of its lane.</summary>
    public OutboxSlots OnAttemptEnded(OutboxLane lane, bool hasFailedSlowly) =>
        lane.Receiver is null || Lanes[lane].Hangs == hasFailedSlowly ? this : Change(lane, old => old with { Hangs = hasFailedSlowly });

    public OutboxSlots Remove(OutboxLane lane, OutboxTicket ticket) => Change(lane, old => old with { Queue = old.Queue.Remove(ticket) });

    /// <summary>Gives a slot to the first ticket of a lane.</summary>
    public OutboxSlots Take(OutboxLane lane) =>
        Change(lane, old => old with { Queue = old.Queue.Remove(old.Queue.Min), Taken = old.Taken + 1 });

    /// <summary>Stops counting one slot against the limit of its lane. It remains taken.</summary>
    public OutboxSlots Exempt(OutboxLane lane) => Change(lane, old => old with { Exempt = old.Exempt + 1 });

    public OutboxSlots Release(OutboxLane lane, bool isExempt) =>
        Change(lane, old => old with { Taken = old.Taken - 1, Exempt = old.Exempt - (isExempt ? 1 : 0) });

    /// <summary>Removes all tickets, in linear time. The slots remain taken.</summary>
    public OutboxSlots ClearQueues() => Lanes.Keys.Fold(this, (slots, lane) => slots.Change(lane, old => old with { Queue = [] }));

    private OutboxSlots Change(OutboxLane lane, Func<LaneState, LaneState> change)
    {
        var before = Lanes.GetValueOrDefault(lane, LaneState.Empty);
        var after = change(before);
        return this with
        {
            FreeCount = FreeCount + before.Taken - after.Taken,
            HangingCount = HangingCount - (before.Hangs ? before.Taken : 0) + (after.Hangs ? after.Taken : 0),
            Lanes = after.IsIdle ? Lanes.Remove(lane) : Lanes.SetItem(lane, after),
            Candidates = Update(Candidates, hangs: false),
            HangingCandidates = Update(HangingCandidates, hangs: true),
        };

        ImmutableSortedSet<(int, OutboxTicket)> Update(ImmutableSortedSet<(int, OutboxTicket)> candidates, bool hangs)
        {
            var others = before.Hangs == hangs && IsCandidate(before) ? candidates.Remove((before.Taken, before.Queue.Min)) : candidates;
            return after.Hangs == hangs && IsCandidate(after) ? others.Add((after.Taken, after.Queue.Min)) : others;
        }
    }

    private bool IsCandidate(LaneState lane) => !lane.Queue.IsEmpty && lane.Taken - lane.Exempt < LaneLimit;

    private sealed record LaneState(ImmutableSortedSet<OutboxTicket> Queue, int Taken, int Exempt, bool Hangs)
    {
        public static readonly LaneState Empty = new([], 0, 0, Hangs: false);

        public bool IsIdle => Taken == 0 && Queue.IsEmpty;
    }
}
