using static RxRaft.Domain.Auction.House;

namespace RxRaft.Domain.Auction;

internal sealed record Leading(Option<BidderId> Outbid);

internal sealed record Receipt(decimal Total);

[RaftCommand("list-lot")]
internal sealed record ListLot(string Title, Option<decimal> Reserve, TimeSpan Duration) : ICommand<House, LotId>
{
    public (House, LotId) Apply(House house, ApplyContext context)
    {
        var id = new LotId(house.Lots.Count + 1);
        return (house.Put(id, new(Title, Reserve, Empty, Phase.Open, context.ElapsedTime + Duration)), id);
    }
}

[RaftCommand("register")]
internal sealed record Register(BidderId Bidder, decimal Limit) : ICommand<House, Either<Refusal, Unit>>
{
    public (House, Either<Refusal, Unit>) Apply(House house, ApplyContext context) => house.Decide(
        from _ in Require(!house.Bidders.ContainsKey(Bidder), new NotAllowed("the name is taken"))
        select (house with { Bidders = house.Bidders.Add(Bidder, new(Limit, Empty)) }, unit));
}

[RaftCommand("place-bid")]
internal sealed record PlaceBid(LotId Lot, BidderId Bidder, decimal Amount) : ICommand<House, Either<Refusal, Leading>>
{
    public (House, Either<Refusal, Leading>) Apply(House house, ApplyContext context) => house.Decide(
        from lot in house.Find(Lot, Phase.Open, context.ElapsedTime)
        let minimum = lot.Best.Map(bid => bid.Amount + 1).IfNone(1)
        from isHighest in Require(Amount >= minimum, new TooLow(minimum))
        from isCovered in Require(Amount <= house.GetCredit(Bidder), new OverLimit(house.GetCredit(Bidder)))
        select (house.Put(Lot, lot with { Bids = new Bid(Bidder, Amount).Cons(lot.Bids) }), new Leading(lot.Best.Map(bid => bid.Bidder))));
}

[RaftCommand("retract")]
internal sealed record Retract(LotId Lot, BidderId Bidder) : ICommand<House, Either<Refusal, Unit>>
{
    public (House, Either<Refusal, Unit>) Apply(House house, ApplyContext context) => house.Decide(
        from lot in house.Find(Lot, Phase.Open, context.ElapsedTime)
        select (house.Put(Lot, lot with { Bids = lot.Bids.Filter(bid => bid.Bidder != Bidder) }), unit));
}

[RaftCommand("watch")]
internal sealed record Watch(LotId Lot, BidderId Bidder) : ICommand<House, Either<Refusal, Unit>>
{
    public (House, Either<Refusal, Unit>) Apply(House house, ApplyContext context) => house.Decide(
        from bidder in house.Find(Bidder)
        select (house with { Bidders = house.Bidders.SetItem(Bidder, bidder with { Watched = bidder.Watched.TryAdd(Lot) }) }, unit));
}

[RaftCommand("withdraw")]
internal sealed record Withdraw(LotId Lot) : ICommand<House, Either<Refusal, Unit>>
{
    public (House, Either<Refusal, Unit>) Apply(House house, ApplyContext context) => house.Decide(
        from lot in house.Find(Lot, Phase.Open, context.ElapsedTime)
        from _ in Require(lot.Bids.IsEmpty, new NotAllowed("it has bids"))
        select (house.Put(Lot, lot with { Phase = Phase.Unsold }), unit));
}

[RaftCommand("pay")]
internal sealed record Pay(LotId Lot, BidderId Bidder) : ICommand<House, Either<Refusal, Receipt>>
{
    public (House, Either<Refusal, Receipt>) Apply(House house, ApplyContext context) => house.Decide(
        from lot in house.Find(Lot, Phase.Won, context.ElapsedTime)
        from _ in Require(lot.Bids.Head.Bidder == Bidder, new NotAllowed("nothing is owed"))
        select (house.Put(Lot, lot with { Phase = Phase.Paid }), new Receipt(lot.Bids.Head.Amount)));
}

[RaftCommand("close")]
internal sealed record Close(LotId Lot) : ICommand<House, Either<Refusal, Option<Bid>>>
{
    public (House, Either<Refusal, Option<Bid>>) Apply(House house, ApplyContext context) => house.Decide(
        from lot in house.Find(Lot, Phase.Open, context.ElapsedTime, isDue: true)
        let winner = lot.Best.Filter(bid => bid.Amount >= lot.Reserve.IfNone(0))
        let payBy = context.ElapsedTime + TimeSpan.FromSeconds(20)
        select (house.Put(Lot, lot with { Phase = winner.IsSome ? Phase.Won : Phase.Unsold, Until = payBy }), winner));
}

[RaftCommand("forfeit")]
internal sealed record Forfeit(LotId Lot) : ICommand<House, Either<Refusal, Unit>>
{
    public (House, Either<Refusal, Unit>) Apply(House house, ApplyContext context) => house.Decide(
        from lot in house.Find(Lot, Phase.Won, context.ElapsedTime, isDue: true)
        select (house.Put(Lot, lot with { Phase = Phase.Unsold }), unit));
}
