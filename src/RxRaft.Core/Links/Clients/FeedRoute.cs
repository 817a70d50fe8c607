using static RxRaft.Links.FeedInput;
using static RxRaft.Links.FeedPhase;
using Next = RxRaft.Decision<RxRaft.Links.FeedRoute, RxRaft.Links.FeedEffect>;

namespace RxRaft.Links;

/// <summary>The phases of a <see cref="FeedRoute"/>.</summary>
internal closed record FeedPhase
{
    /// <summary>It chooses a node when this time has come, and the subscriber has read all messages.</summary>
    public sealed record BackingOff(MonotonicTime Until) : FeedPhase;

    /// <summary>A node sends the messages.</summary>
    /// <param name="Source">That node.</param>
    /// <param name="LastActiveAt">When a message has last arrived, or was last read.</param>
    /// <param name="NextCheck">When to look for silence.</param>
    public sealed record Receiving(OpenLink Source, MonotonicTime LastActiveAt, MonotonicTime NextCheck) : FeedPhase
    {
        public bool IsWithinMessage { get; init; }

        /// <summary>The number of messages that were read, and whose credit has not been returned.</summary>
        public int OwedCredit { get; init; }
    }
}

/// <summary>Decides at which node one subscription to the change feed continues, and how much that node may send.</summary>
/// <remarks>It asks the nodes in rounds, from the best to the worst, and accepts a reset only when none has the commands.</remarks>
/// <param name="Route">The connections of the client.</param>
/// <param name="MaxSilence">A node that sends nothing for this time, not even its position, is behind or has no leader.</param>
/// <param name="Random">The source of the jitter.</param>
internal sealed record FeedRoute(ClientRoute Route, TimeSpan MaxSilence, Randomness Random) : IReducer<FeedRoute, FeedInput, FeedEffect>
{
    /// <summary>So many messages may be on their way or unread.</summary>
    private const int Credit = 4;

    /// <summary>Credit is returned for so many messages at once, which saves requests.</summary>
    private const int CreditStep = Credit / 2;

    public MonotonicTime Deadline => Phase switch
    {
        BackingOff backoff => Unread > 0 ? MonotonicTime.Never : backoff.Until,
        Receiving receiving => receiving.NextCheck,
    };

    private FeedPhase Phase { get; init; } = new BackingOff(MonotonicTime.Zero);

    private Search Round { get; init; } = new();

    private int Unread { get; init; }

    private int Failures { get; init; }

    private bool WasServed { get; init; }

    public Next Step(FeedInput input, MonotonicTime now) =>
        Apply(input, now).Then(feed => feed.Phase is BackingOff && now >= feed.Deadline ? feed.Choose(now) : feed);

    private Next Apply(FeedInput input, MonotonicTime now) => (Phase, input) switch
    {
        (_, RouteChanged(var route)) when route.Version != Route.Version => (this with { Route = route, Round = new() }).Leave(now),
        (Receiving at, RouteChanged(var route)) when !route.OpenLinks.Exists(link => link.Id == at.Source.Id) =>
            (this with { Route = route }).Leave(now),
        (_, RouteChanged(var route)) => this with { Route = route },

        (Receiving at, FragmentArrived) => this with { Phase = at with { IsWithinMessage = true } },
        (Receiving at, MessageArrived) => OnMessage(at, now),
        (Receiving at, MessageRead) => (this with { Unread = Unread - 1 }).ReturnCredit(at with { LastActiveAt = now }),
        (BackingOff, MessageRead) => this with { Unread = Unread - 1 },
        (Receiving at, Tick tick) => CheckSilence(at, tick.LastPartialFrameAt, now),

        (Receiving at, ResetRequired(var cause)) =>
            (this with { Round = Round with { Resets = Round.Resets.Add(new(at.Source.Id, cause)) } }).Leave(now),
        (Receiving at, Rejected({ Cause: RejectionCause.TooManySubscribers } rejection)) =>
            (this with { Round = Round with { Full = Round.Full.Add(new(at.Source.Status.Node, rejection)) } }).Leave(now),
        (Receiving, Rejected(var rejection)) => Fail(rejection),
        (Receiving, Ended) => Leave(now),
        _ => this,
    };

    /// <summary>The position has moved, so what the other nodes have answered no longer counts.</summary>
    private FeedRoute OnMessage(Receiving at, MonotonicTime now) => this with
    {
        Phase = at with { IsWithinMessage = false, LastActiveAt = now },
        Round = new() { Tried = Seq1(at.Source.Status.Node) },
        Unread = Unread + 1,
        Failures = 0,
        WasServed = true,
    };

    private Next ReturnCredit(Receiving at) => at.OwedCredit + 1 < CreditStep
        ? this with { Phase = at with { OwedCredit = at.OwedCredit + 1 } }
        : new Next(this with { Phase = at with { OwedCredit = 0 } }, new FeedEffect.Grant(CreditStep));

    /// <remarks>
    /// A large state may take any time, and so may a message on a full link. Meanwhile the pings of the connection show whether the node is
    /// alive. To subscribe again would only put the same data on that link once more.
    /// </remarks>
    private Next CheckSilence(Receiving at, MonotonicTime lastPartialFrameAt, MonotonicTime now)
    {
        var silentSince = at.IsWithinMessage || Unread > 0 ? now : MonotonicTime.Max(at.LastActiveAt, lastPartialFrameAt);
        return now - silentSince < MaxSilence ? this with { Phase = at with { NextCheck = silentSince + MaxSilence } } : Leave(now);
    }

    private Next Choose(MonotonicTime now)
    {
        var open = Route.OpenLinks;
        if (Route.FindBest(open.Keep(link => !Round.Tried.Exists(link.Status.Node.Equals))).Case is OpenLink untried)
            return (this with { Round = Round with { Tried = Round.Tried.Add(untried.Status.Node) } }).Subscribe(untried, None, now);

        if ((Route.Refusal || FindLackOfRoom(open)).Case is RequestOutcome.Rejected rejection) return Fail(rejection);
        if (Route.IsConnecting && !Round.Resets.IsEmpty) return BackOff(now);

        // Without a leader, nodes are missing or behind, and one of them may still have the commands.
        var nextRound = this with { Round = new() };
        return Route.Best.Exists(best => best.Status.Leader != 0) && Round.Resets.HeadOrNone().Case is ResetOffer offer
            && open.Find(link => link.Id == offer.Link).Case is OpenLink source
            ? nextRound.Subscribe(source, offer.Cause, now)
            : nextRound.BackOff(now);
    }

    /// <remarks>A subscription that has only lost its node waits for room, as it waits for a connection.</remarks>
    private Option<RequestOutcome.Rejected> FindLackOfRoom(Seq<OpenLink> open) =>
        !WasServed && !Route.IsConnecting && open.ForAll(link => Round.Full.Exists(full => full.Node == link.Status.Node))
            ? Round.Full.HeadOrNone().Map(full => full.Rejection)
            : None;

    private Next Subscribe(OpenLink source, Option<int> resetCause, MonotonicTime now) =>
        new(this with { Phase = new Receiving(source, now, now + MaxSilence) }, new FeedEffect.Subscribe(source.Id, resetCause, Credit));

    private Next Leave(MonotonicTime now) => new(this with { Phase = new BackingOff(now) }, new FeedEffect.Unsubscribe());

    private Next Fail(RequestOutcome.Rejected rejection) =>
        new(this with { Phase = new BackingOff(MonotonicTime.Never) }, new FeedEffect.Fail(rejection));

    private FeedRoute BackOff(MonotonicTime now)
    {
        var (delay, random) = RetryPace.Backoff.Draw(Failures + 1, Random);
        return this with { Phase = new BackingOff(now + delay), Failures = Failures + 1, Random = random };
    }

    /// <summary>The nodes that were asked in this round, and their refusals, in that order.</summary>
    private sealed record Search(Seq<NodeId> Tried = default, Seq<ResetOffer> Resets = default, Seq<FullNode> Full = default);

    private sealed record ResetOffer(long Link, int Cause);

    private sealed record FullNode(NodeId Node, RequestOutcome.Rejected Rejection);
}
