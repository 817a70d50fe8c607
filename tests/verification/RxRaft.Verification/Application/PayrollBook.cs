using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Verification.Application;

/// <param name="Offers">The deadline of each open offer, in ticks of the book's clock.</param>
/// <param name="Tokens">For each kind of work, the highest fencing token that has paid.</param>
/// <param name="WrongExpiry">The first timer that should not have fired; empty if there is none.</param>
/// <param name="WrongPayment">The first payment of a former holder; empty if there is none.</param>
internal sealed record Wages(
    ImmutableDictionary<long, long> Offers, ImmutableDictionary<string, long> Tokens, string WrongExpiry, string WrongPayment);

/// <summary>No command protects itself. Each only records what RxRaft should have prevented.</summary>
internal closed record PayrollCommand : ICommand<Wages, bool>
{
    public static readonly TimeSpan OfferTime = TimeSpan.FromMilliseconds(300);

    public (Wages, bool) Apply(Wages wages, ApplyContext context) => (Change(wages, context), true);

    protected abstract Wages Change(Wages wages, ApplyContext context);

    private static long GetTicks(ApplyContext context, bool usesWallClock) =>
        usesWallClock ? context.WallClock.UtcTicks : context.ElapsedTime.Ticks;

    /// <summary>Opens an offer, or moves its deadline.</summary>
    [RaftCommand("offer")]
    public sealed record Offer(long Id, bool UsesWallClock) : PayrollCommand
    {
        protected override Wages Change(Wages wages, ApplyContext context) =>
            wages with { Offers = wages.Offers.SetItem(Id, GetTicks(context, UsesWallClock) + OfferTime.Ticks) };
    }

    [RaftCommand("accept")]
    public sealed record Accept(long Id) : PayrollCommand
    {
        protected override Wages Change(Wages wages, ApplyContext context) => wages with { Offers = wages.Offers.Remove(Id) };
    }

    [RaftCommand("lapse")]
    public sealed record Lapse(long Id, bool UsesWallClock) : PayrollCommand
    {
        protected override Wages Change(Wages wages, ApplyContext context)
        {
            var isDue = wages.Offers.TryGetValue(Id, out var deadline) && deadline <= GetTicks(context, UsesWallClock);
            if (!isDue && wages.WrongExpiry == "") wages = wages with { WrongExpiry = $"the offer {Id} at {context.Index}" };
            return wages with { Offers = wages.Offers.Remove(Id) };
        }
    }

    [RaftCommand("pay")]
    public sealed record Pay(string Work, long Token) : PayrollCommand
    {
        protected override Wages Change(Wages wages, ApplyContext context)
        {
            var highest = wages.Tokens.GetValueOrDefault(Work);
            if (Token >= highest) return wages with { Tokens = wages.Tokens.SetItem(Work, Token) };

            return wages.WrongPayment == "" ? wages with { WrongPayment = $"{Work} with {Token} after {highest}" } : wages;
        }
    }
}

internal sealed class PayrollBook(bool usesWallClock) : RaftStateMachine<Wages>
{
    public override string Name => "payroll";

    public override Wages InitialState => new([], [], "", "");

    public override RaftTimer<Wages>? GetNextTimer(Wages wages)
    {
        if (wages.Offers.IsEmpty) return null;

        var (id, deadline) = wages.Offers.MinBy(offer => (offer.Value, offer.Key));
        var lapse = new PayrollCommand.Lapse(id, usesWallClock);
        return usesWallClock ? At(new DateTimeOffset(deadline, TimeSpan.Zero), lapse) : At(new TimeSpan(deadline), lapse);
    }
}
