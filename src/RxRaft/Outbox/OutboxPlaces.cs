using System.Collections.Immutable;

namespace RxRaft;

/// <summary>An item of an outbox in a queue. Tickets are ordered by their times, and then as the items were added.</summary>
internal readonly record struct OutboxTicket(MonotonicTime Time, long Number, string Key) : IComparable<OutboxTicket>
{
    public int CompareTo(OutboxTicket other) => (Time.SinceStart, Number).CompareTo((other.Time.SinceStart, other.Number));
}

/// <summary>The items that wait behind each other: those of one receiver.</summary>
/// <remarks>Of items without a receiver it is only known whether they have failed, so they form two lanes by that.</remarks>
internal readonly record struct OutboxLane(string? Receiver, bool IsForRetries)
{
    public static OutboxLane For(string? receiver, int failures) => new(receiver, receiver is null && failures > 0);
}

/// <summary>Shares the places for attempts between the lanes of an outbox. Immutable; each operation takes logarithmic time.</summary>
/// <remarks>
/// A free place goes to the lane that has the fewest, and not to one that has more places than are free. So lanes whose attempts hang
/// leave room for others (Choudhury and Hahne, "Dynamic queue length thresholds for shared-memory packet switches", 1998).
/// </remarks>
internal sealed record OutboxPlaces(int FreeCount, int LaneLimit)
{
    private ImmutableDictionary<OutboxLane, LaneState> Lanes { get; init; } = ImmutableDictionary<OutboxLane, LaneState>.Empty;

    /// <summary>The first ticket of each lane that is below its limit, with the number of the lane's places.</summary>
    private ImmutableSortedSet<(int Taken, OutboxTicket Ticket)> Candidates { get; init; } = [];

    /// <summary>Returns the key of the item that gets a place now.</summary>
    public Option<string> FindNext() =>
        FreeCount > 0 && !Candidates.IsEmpty && Candidates.Min.Taken <= FreeCount ? Some(Candidates.Min.Ticket.Key) : None;

    public OutboxPlaces Enqueue(OutboxLane lane, OutboxTicket ticket) => Change(lane, old => old with { Queue = old.Queue.Add(ticket) });

    public OutboxPlaces Remove(OutboxLane lane, OutboxTicket ticket) => Change(lane, old => old with { Queue = old.Queue.Remove(ticket) });

    /// <summary>Gives a place to the first ticket of a lane.</summary>
    public OutboxPlaces Take(OutboxLane lane) =>
        Change(lane, old => old with { Queue = old.Queue.Remove(old.Queue.Min), Taken = old.Taken + 1 });

    /// <summary>Stops counting one place against the limit of its lane. It remains taken.</summary>
    public OutboxPlaces Exempt(OutboxLane lane) => Change(lane, old => old with { Exempt = old.Exempt + 1 });

    public OutboxPlaces Release(OutboxLane lane, bool isExempt) =>
        Change(lane, old => old with { Taken = old.Taken - 1, Exempt = old.Exempt - (isExempt ? 1 : 0) });

    /// <summary>Removes all tickets, in linear time. The places remain taken.</summary>
    public OutboxPlaces ClearQueues() => Lanes.Keys.Fold(this, (places, lane) => places.Change(lane, old => old with { Queue = [] }));

    private OutboxPlaces Change(OutboxLane lane, Func<LaneState, LaneState> change)
    {
        var before = Lanes.GetValueOrDefault(lane, LaneState.Empty);
        var after = change(before);
        var others = IsCandidate(before) ? Candidates.Remove((before.Taken, before.Queue.Min)) : Candidates;
        return this with
        {
            FreeCount = FreeCount + before.Taken - after.Taken,
            Lanes = after is { Taken: 0, Queue.IsEmpty: true } ? Lanes.Remove(lane) : Lanes.SetItem(lane, after),
            Candidates = IsCandidate(after) ? others.Add((after.Taken, after.Queue.Min)) : others,
        };
    }

    private bool IsCandidate(LaneState lane) => !lane.Queue.IsEmpty && lane.Taken - lane.Exempt < LaneLimit;

    private sealed record LaneState(ImmutableSortedSet<OutboxTicket> Queue, int Taken, int Exempt)
    {
        public static readonly LaneState Empty = new([], 0, 0);
    }
}
