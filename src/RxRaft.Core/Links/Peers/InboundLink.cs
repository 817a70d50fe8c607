using Next = RxRaft.Decision<RxRaft.Links.InboundLink, RxRaft.Links.InboundEffect>;

namespace RxRaft.Links;

/// <summary>What happens to an <see cref="InboundLink"/>.</summary>
internal closed record InboundInput
{
    public sealed record Tick(Traffic Traffic) : InboundInput;

    /// <summary>A read has ended within a frame. Not needed while <see cref="InboundLink.IsWatchingFrame"/>.</summary>
    public sealed record FrameBegan : InboundInput;
}

/// <summary>What an <see cref="InboundLink"/> wants done.</summary>
internal closed record InboundEffect
{
    /// <summary>Tells the peer that its bytes arrive. The link is busy if heartbeats wait behind a long frame.</summary>
    public sealed record Pong(bool IsBusy) : InboundEffect;

    public sealed record TimeOut(string Reason) : InboundEffect;
}

/// <summary>Decides how to answer on the connection from a peer.</summary>
/// <remarks>The answers do not depend on the reader: a busy node or a slow disk is no reason to replace a connection.</remarks>
internal sealed record InboundLink(LinkOptions Options, Liveness Liveness) : IReducer<InboundLink, InboundInput, InboundEffect>
{
    public MonotonicTime Deadline => Liveness.NextSample;

    /// <summary>Whether samples are frequent. Heartbeats may wait behind a frame, and both nodes must learn that in time.</summary>
    public bool IsWatchingFrame => Liveness.Interval == Options.KeepAliveInterval;

    public static InboundLink Start(LinkOptions settings, MonotonicTime now) => new(settings, Liveness.Start(settings.PongInterval, now));

    public Next Step(InboundInput input, MonotonicTime now) => input switch
    {
        InboundInput.Tick(var traffic) => OnSample(traffic, now),
        InboundInput.FrameBegan => this with { Liveness = Liveness.WithInterval(Options.KeepAliveInterval, now) },
    };

    private Next OnSample(Traffic traffic, MonotonicTime now)
    {
        var sampled = Liveness.Sample(traffic, now);
        var interval = traffic.IsWithinFrame ? Options.KeepAliveInterval : Options.PongInterval;
        Next next = this with { Liveness = sampled.WithInterval(interval, now) };

        // On a slow link, the whole frame may take any time.
        if (traffic.IsWithinFrame && sampled.Silence >= Options.FrameTimeout)
            return next.With(new InboundEffect.TimeOut($"Nothing more of a frame arrived for {Options.FrameTimeout}"));

        var isPongDue = sampled.HasReceived || traffic.IsReaderBehind;
        return isPongDue && !traffic.IsWriting ? next.With(new InboundEffect.Pong(sampled.IsReceivingLongFrame)) : next;
    }
}
