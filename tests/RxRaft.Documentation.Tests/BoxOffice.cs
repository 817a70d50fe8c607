using System.Collections.Immutable;
using RxRaft;

namespace Examples;

// begin-snippet: timers-example
public sealed record Hold(TimeSpan Until, string Seat) : IComparable<Hold>
{
    public int CompareTo(Hold? other) =>
        Until != other!.Until ? Until.CompareTo(other.Until) : string.CompareOrdinal(Seat, other.Seat);
}

public sealed record Holds(ImmutableDictionary<string, Hold> BySeat, ImmutableSortedSet<Hold> ByDeadline);

[RaftCommand("hold")]
public sealed record HoldSeat(string Seat) : ICommand<Holds, bool>
{
    public (Holds, bool) Apply(Holds holds, ApplyContext context)
    {
        if (holds.BySeat.ContainsKey(Seat)) return (holds, false);

        var hold = new Hold(context.ElapsedTime + TimeSpan.FromSeconds(30), Seat);
        return (new(holds.BySeat.Add(Seat, hold), holds.ByDeadline.Add(hold)), true);
    }
}

[RaftCommand("expire")]
public sealed record ExpireHold(string Seat) : ICommand<Holds, bool>
{
    public (Holds, bool) Apply(Holds holds, ApplyContext context) =>
        holds.BySeat.TryGetValue(Seat, out var hold) && hold.Until <= context.ElapsedTime
            ? (new(holds.BySeat.Remove(Seat), holds.ByDeadline.Remove(hold)), true)
            : (holds, false);
}

public sealed class BoxOffice : RaftStateMachine<Holds>
{
    public override Holds InitialState => new(ImmutableDictionary<string, Hold>.Empty, []);

    public override RaftTimer<Holds>? GetNextTimer(Holds holds) =>
        holds.ByDeadline.Min is { } first ? At(first.Until, new ExpireHold(first.Seat)) : null;
}
// end-snippet
