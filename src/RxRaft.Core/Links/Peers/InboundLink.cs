using Next = RxRaft.Links.Decision<RxRaft.Links.InboundLink, RxRaft.Links.InboundEffect>;

namespace RxRaft.Links;

/// <summary>What an <see cref="InboundLink"/> wants done.</summary>
internal abstract record InboundEffect
{
    private InboundEffect() { }

    /// <summary>Tells the peer that its bytes arrive. The link is busy if heartbeats wait behind a long frame.</summary>
    public sealed record Pong(bool IsBusy) : InboundEffect;

    public sealed record TimeOut(string Reason) : InboundEffect;
}

/// <summary>Decides how to answer on the connection from a peer.</summary>
/// <remarks>The answers do not depend on the reader: a busy node or a slow disk is no reason to replace a connection.</remarks>
internal sealed record InboundLink(LinkSettings Settings, Liveness Liveness) : IReducer<InboundLink, Traffic, InboundEffect>
{
    public MonotonicTime Deadline => Liveness.NextSample;

    public Next Step(Traffic input, MonotonicTime now)
    {
        var sampled = Liveness.Sample(input, now);
        Next next = this with { Liveness = sampled };

        // On a slow link, the whole frame may take any time.
        if (input.IsWithinFrame && sampled.Silence >= Settings.FrameTimeout)
            return next.With(new InboundEffect.TimeOut($"Nothing more of a frame arrived for {Settings.FrameTimeout}"));

        var isPongDue = sampled.HasReceived || input.IsReaderBehind;
        return isPongDue && !input.IsWriting ? next.With(new InboundEffect.Pong(sampled.IsReceivingLongFrame)) : next;
    }
}
