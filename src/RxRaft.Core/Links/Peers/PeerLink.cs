using static RxRaft.Links.LinkEffect;
using static RxRaft.Links.LinkInput;
using static RxRaft.Links.LinkPhase;
using Next = RxRaft.Decision<RxRaft.Links.PeerLink, RxRaft.Links.LinkEffect>;

namespace RxRaft.Links;

/// <summary>The phases of a <see cref="PeerLink"/>.</summary>
internal closed record LinkPhase
{
    /// <summary>There is no connection, and the link dials.</summary>
    public sealed record Down : LinkPhase;

    public sealed record Connected(PeerConnection Current) : LinkPhase;

    /// <summary>The connection is overdue or has old certificates. It stays in use while the link dials.</summary>
    /// <param name="Current">That connection.</param>
    /// <param name="Until">When the link gives up, unless the problem is seen again.</param>
    /// <param name="Silence">The silence when the problem was last seen.</param>
    public sealed record Replacing(PeerConnection Current, MonotonicTime Until, TimeSpan Silence) : LinkPhase;

    /// <summary>A new connection waits until the peer has read all of the old one. A lost proposal would cost seconds.</summary>
    /// <param name="New">The handshake of the new one.</param>
    /// <param name="Until">The end of the wait, which is short, because heartbeats wait too.</param>
    public sealed record Draining(PeerWelcome New, MonotonicTime Until) : LinkPhase;
}

/// <summary>Decides how to keep one working connection to a peer.</summary>
/// <remarks>
/// An overdue connection stays in use until a new one has completed its handshake. That distinguishes a broken connection from a slow
/// network or a paused peer, where the old connection answers first and no message is lost.
/// </remarks>
internal sealed record PeerLink(NodeId Peer, LinkOptions Options) : IReducer<PeerLink, LinkInput, LinkEffect>
{
    public LinkPhase Phase { get; private init; } = new Down();

    /// <summary>Whether there is a connection on which the peer's answers are not overdue.</summary>
    public bool IsAnswering => Phase is Connected or Draining or Replacing { Current.IsOverdue: false };

    public MonotonicTime Deadline => Phase switch
    {
        Down => MonotonicTime.Never,
        Connected link => link.Current.Deadline,
        Replacing link => link.Current.Deadline,
        Draining link => link.Until,
    };

    private PeerLoss Loss { get; init; } = new();

    public Next Step(LinkInput input, MonotonicTime now) => Apply(input, now).Then(link => link.ReportLossIfDue());

    private Next Apply(LinkInput input, MonotonicTime now) => (Phase, input) switch
    {
        (_, Refused) => this with { Loss = Loss.OnRefused() },
        (_, InboundOpened) => new Next(this with { Loss = Loss.OnInboundOpened() }, new Dial(new DialInput.RetryNow())),
        (_, InboundEnded) => this with { Loss = Loss.OnInboundEnded() },

        (Down, Welcomed next) => Open(next.Welcome, recentReplacements: 0, now),
        (Replacing link, Welcomed next) => Choose(link with { Current = link.Current.Sample(next.Traffic, now) }, next.Welcome, now),
        (_, Welcomed) => new Next(this, new DiscardNew()),

        (Connected link, _) => Watch(link.Current, input, now),
        (Replacing link, _) => Watch(link.Current, input, now),
        (Draining link, Closed) => EndDrain(link, now),
        (Draining link, Tick) when now >= link.Until => EndDrain(link, now),
        _ => this,
    };

    private Next Watch(PeerConnection current, LinkInput input, MonotonicTime now) => (current, input) switch
    {
        // An overdue connection may have been ended by a timeout of this machine.
        (_, Closed(var reason)) => Drop(current, reason, now, wasClosedByPeer: !current.IsOverdue),
        (_, Tick(var traffic)) => OnSample(current.Sample(traffic, now), now),
        (_, TrustChanged(var trust)) => UpdateSearch(current with { Trust = trust, TrustChangedAt = now }, now),
        (_, ExpectedAt expected) when ReachesOldProcess(current, expected.Announcements, now) => LeaveOldProcess(current, expected, now),
        _ => this,
    };

    private Next OnSample(PeerConnection current, MonotonicTime now) =>
        FindFatalProblem(current, now).Case is string problem ? Drop(current, problem, now)
        : current.NeedsPing ? UpdateSearch(current, now).With(new Ping())
        : UpdateSearch(current, now);

    /// <summary>Says why a connection must end even without a replacement.</summary>
    private Option<string> FindFatalProblem(PeerConnection current, MonotonicTime now)
    {
        if (current.Liveness.Silence >= Options.UnresponsivePeerTimeout && current.Unanswered >= current.AnswerTime)
            return $"{DescribeSilence(current.Liveness.Silence)}: the node or the network is down";
        if (current.Liveness.WriteStall >= Options.FrameTimeout) return $"A write made no progress for {Options.FrameTimeout}";

        // Not at once, because a new handshake may show a renewed certificate.
        return current.Trust is Trust.Lost(var problem) && now - current.TrustChangedAt > Options.HandshakeTimeout ? problem : None;
    }

    /// <summary>Starts or stops the search for a replacement.</summary>
    /// <remarks>
    /// A Pong from before a partition may arrive after it, while TCP still waits to send in the other direction. So the search continues
    /// for a while, and in <see cref="Choose"/> the peer's view of the connection counts too.
    /// </remarks>
    private Next UpdateSearch(PeerConnection current, MonotonicTime now)
    {
        var hasProblem = current.IsOverdue || current.NeedsNewHandshake;
        return (Phase, hasProblem) switch
        {
            (Connected, true) => Search().With(new Dial(new DialInput.Start())),
            (Replacing, true) => Search(),
            (Replacing link, false) when now < link.Until => Become(link with { Current = current }),
            (Replacing, false) => Become(new Connected(current)).With(new Dial(new DialInput.Stop())),
            _ => Become(new Connected(current)),
        };

        Next Search() => Become(new Replacing(current, now + Options.HandshakeTimeout, current.Unanswered));
    }

    /// <summary>Chooses between the current connection and a new one.</summary>
    private Next Choose(Replacing link, PeerWelcome next, MonotonicTime now)
    {
        var current = link.Current;
        if (current.NeedsNewHandshake)
            return Become(new Draining(next, now + Options.KeepAliveInterval + current.Welcome.RoundTrip)).With(new Drain());

        var isBroken = current.IsOverdue || next.PreviousSilence >= current.OverdueTime;
        if (!isBroken) return Become(new Connected(current)).With(new DiscardNew());

        var wasShortLived = now - current.OpenedAt < Options.UnresponsivePeerTimeout;
        return new Next(this, new Close($"{DescribeSilence(link.Silence)}, but answers on a new connection, which replaces this one"))
            .Then(closed => closed.Open(next, wasShortLived ? current.RecentReplacements + 1 : 0, now));
    }

    private Next EndDrain(Draining link, MonotonicTime now) =>
        new Next(this, new Close("A connection with the current certificates replaces this one"))
            .Then(closed => closed.Open(link.New, recentReplacements: 0, now));

    /// <summary>Whether a process at an earlier address of the peer has answered.</summary>
    /// <remarks>Not at once: the peer may have moved there, and its messages then change what is expected.</remarks>
    private bool ReachesOldProcess(PeerConnection current, Seq<string> expected, MonotonicTime now) =>
        current.Welcome.AnnouncedAddress is not "" and var announced && !expected.Exists(announced.Equals)
        && now - current.OpenedAt >= Options.HandshakeTimeout;

    private Next LeaveOldProcess(PeerConnection current, ExpectedAt expected, MonotonicTime now)
    {
        var reason = $"{Peer} has moved to {expected.Announcements.Head}, but a process at {expected.Dialed} also runs as {Peer}: stop it";
        return new Next(this, new Dial(new DialInput.SkipAddress())).Then(link => link.Drop(current, reason, now));
    }

    private Next Open(PeerWelcome welcome, int recentReplacements, MonotonicTime now)
    {
        var current = new PeerConnection(welcome, now, Liveness.Start(Options.PongInterval, now), recentReplacements);
        return new(this with { Phase = new Connected(current), Loss = Loss.OnOutboundOpened() }, new UseNew());
    }

    private Next Drop(PeerConnection current, string reason, MonotonicTime now, bool wasClosedByPeer = false) => new(
        this with { Phase = new Down(), Loss = Loss.OnOutboundEnded() },
        new Close(reason), new Dial(new DialInput.Redial(now - current.OpenedAt, wasClosedByPeer)));

    private Next ReportLossIfDue() => Loss.IsReportDue ? new Next(this with { Loss = Loss.OnReported() }, new ReportLoss()) : this;

    private Next Become(LinkPhase phase) => this with { Phase = phase };

    private string DescribeSilence(TimeSpan silence) => TextFormat.Invariant($"{Peer} has not answered for {silence.TotalSeconds:0.0} s");
}
