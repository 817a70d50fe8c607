using System.Collections.Immutable;
using System.Text.Json.Serialization;
using LanguageExt;
using RxRaft;

namespace Examples;

// example
public sealed record Hold(TimeSpan Until, string Seat) : IComparable<Hold>
{
    public int CompareTo(Hold? other) =>
        Until != other!.Until ? Until.CompareTo(other.Until) : string.CompareOrdinal(Seat, other.Seat);
}

public sealed record Holds(ImmutableDictionary<string, Hold> BySeat, ImmutableSortedSet<Hold> ByDeadline);

[JsonDerivedType(typeof(HoldSeat), "hold")]
[JsonDerivedType(typeof(ExpireHold), "expire")]
public abstract record SeatCommand(string Seat);

public sealed record HoldSeat(string Seat) : SeatCommand(Seat);

public sealed record ExpireHold(string Seat) : SeatCommand(Seat);

public sealed class BoxOffice : JsonStateMachine<Holds, SeatCommand, bool>
{
    public override Holds InitialState => new(ImmutableDictionary<string, Hold>.Empty, []);

    public override Option<Timer<SeatCommand>> GetNextTimer(Holds holds) =>
        holds.ByDeadline.Min is { } first ? At(first.Until, new ExpireHold(first.Seat)) : Prelude.None;

    public override (Holds State, bool Result) Apply(Holds holds, SeatCommand command, ApplyContext context)
    {
        switch (command, holds.BySeat.GetValueOrDefault(command.Seat))
        {
            case (HoldSeat, null):
                var added = new Hold(context.ElapsedTime + TimeSpan.FromSeconds(30), command.Seat);
                return (new(holds.BySeat.Add(added.Seat, added), holds.ByDeadline.Add(added)), true);
            case (ExpireHold, { } hold) when hold.Until <= context.ElapsedTime:
                return (new(holds.BySeat.Remove(hold.Seat), holds.ByDeadline.Remove(hold)), true);
            default:
                return (holds, false);
        }
    }
}
// end
