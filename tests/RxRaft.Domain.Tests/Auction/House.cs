using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace RxRaft.Domain.Auction;

internal readonly record struct LotId(int Value) : IComparable<LotId>
{
    public int CompareTo(LotId other) => Value.CompareTo(other.Value);
}

internal readonly record struct BidderId(string Value);

internal sealed record Bid(BidderId Bidder, decimal Amount);

internal sealed record Bidder(decimal Limit, Set<LotId> Watched);

internal enum Phase { Open, Won, Paid, Unsold }

/// <param name="Bids">The best one first.</param>
/// <param name="Until">The end of the bidding, or of the time to pay.</param>
internal sealed record Lot(string Title, Option<decimal> Reserve, Seq<Bid> Bids, Phase Phase, TimeSpan Until)
{
    public Option<Bid> Best => Bids.HeadOrNone();

    public bool IsPending => Phase is Phase.Open or Phase.Won;
}

[JsonDerivedType(typeof(TooLow), "too-low")]
[JsonDerivedType(typeof(OverLimit), "over-limit")]
[JsonDerivedType(typeof(NotAllowed), "not-allowed")]
internal abstract record Refusal;

internal sealed record TooLow(decimal Minimum) : Refusal;

internal sealed record OverLimit(decimal Credit) : Refusal;

internal sealed record NotAllowed(string Why) : Refusal;

internal sealed record House(Map<LotId, Lot> Lots, ImmutableDictionary<BidderId, Bidder> Bidders)
{
    public static Either<Refusal, Unit> Require(bool condition, Refusal otherwise) => condition ? unit : otherwise;

    public decimal GetCredit(BidderId id) => (Bidders.GetValueOrDefault(id)?.Limit ?? 0)
        - Lots.Values.Filter(lot => lot.IsPending).Choose(lot => lot.Best).Filter(bid => bid.Bidder == id).Sum(bid => bid.Amount);

    public Either<Refusal, Bidder> Find(BidderId id) => Bidders.TryGetValue(id, out var bidder) ? bidder : new NotAllowed("no such bidder");

    public Either<Refusal, Lot> Find(LotId id, Phase phase, TimeSpan now, bool isDue = false) =>
        Lots.Find(id).Filter(lot => lot.Phase == phase && isDue == lot.Until <= now).ToEither<Refusal>(new NotAllowed($"not {phase}"));

    public House Put(LotId id, Lot lot) => this with { Lots = Lots.AddOrUpdate(id, lot) };

    /// <summary>A refusal leaves the house as it is.</summary>
    public (House, Either<Refusal, T>) Decide<T>(Either<Refusal, (House House, T Result)> decision) =>
        (decision.Map(done => done.House).IfLeft(this), decision.Map(done => done.Result));
}

internal class AuctionHouse : RaftStateMachine<House>
{
    public static readonly RaftQuery<House, LotId, Option<Bid>> BestBid =
        new("best", (house, id) => house.Lots.Find(id).Bind(lot => lot.Best));

    public static readonly RaftQuery<House, BidderId, decimal> Credit = new("credit", (house, id) => house.GetCredit(id));

    public override House InitialState => new(Empty, []);

    public override RaftTimer<House>? GetNextTimer(House house) =>
        house.Lots.AsEnumerable().Filter(lot => lot.Value.IsPending).OrderBy(lot => lot.Value.Until).HeadOrNone()
            .Map(lot => At(lot.Value.Until, lot.Value.Phase is Phase.Open ? new Close(lot.Key) : new Forfeit(lot.Key))).ToNullable();
}
