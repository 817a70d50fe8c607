using Next = RxRaft.Decision<RxRaft.Links.NodeWatch, RxRaft.Links.WatchEffect>;

namespace RxRaft.Links;

/// <summary>How soon a client must notice that a connection has become silent.</summary>
internal enum LinkUrgency
{
    /// <summary>Another connection gets the requests.</summary>
    Standby,

    /// <summary>It leads to the leader, and no request waits. Another node would report a new leader.</summary>
    Idle,

    /// <summary>A request waits, or the client may need another node soon.</summary>
    Urgent,
}

/// <summary>What a <see cref="NodeWatch"/> sees at its deadline.</summary>
internal sealed record WatchInput(Traffic Traffic, LinkUrgency Urgency);

/// <summary>What a <see cref="NodeWatch"/> wants done.</summary>
internal enum WatchEffect { Ping, TimeOut }

/// <summary>Decides when a client asks a node for its status, and when it gives up the connection.</summary>
/// <remarks>Each ping wakes a thread of the node. With hundreds of idle clients, frequent ones would be most of its work.</remarks>
/// <param name="Liveness">Measures the silence of the node.</param>
/// <param name="KeepAliveInterval">The longest time between two pings. The node closes connections that are silent.</param>
/// <param name="NextKeepAlive">When that time ends.</param>
internal sealed record NodeWatch(Liveness Liveness, TimeSpan KeepAliveInterval, MonotonicTime NextKeepAlive)
    : IReducer<NodeWatch, WatchInput, WatchEffect>
{
    private const int PingsPerTimeout = 4;

    /// <summary>With the defaults, a client renews a lease more often than this, and the replies replace the pings.</summary>
    private const int IdleTimeouts = 2;

    public MonotonicTime Deadline => MonotonicTime.Min(Liveness.NextSample, NextKeepAlive);

    /// <summary>The number of samples in a row that have sent a ping, since the node was last heard.</summary>
    /// <remarks>The handshake counts as one, because a status must follow it.</remarks>
    private int UnansweredPings { get; init; } = 1;

    public static NodeWatch Start(TimeSpan silenceTimeout, TimeSpan keepAliveInterval, MonotonicTime now) =>
        new(Liveness.Start(silenceTimeout / PingsPerTimeout, now), keepAliveInterval, now + keepAliveInterval);

    public Next Step(WatchInput input, MonotonicTime now) =>
        now >= Liveness.NextSample ? Sample(input.Traffic, now).Assess(input.Urgency, now) : KeepAlive(now);

    private NodeWatch Sample(Traffic traffic, MonotonicTime now)
    {
        var sampled = Liveness.Sample(traffic, now);
        return this with { Liveness = sampled, UnansweredPings = sampled.Silence > TimeSpan.Zero ? UnansweredPings : 0 };
    }

    private Next Assess(LinkUrgency urgency, MonotonicTime now) =>
        UnansweredPings >= PingsPerTimeout ? new Next(this, WatchEffect.TimeOut)
        : NeedsAnswer(urgency) ? (this with { UnansweredPings = UnansweredPings + 1 }).Ping(now)
        : KeepAlive(now);

    private bool NeedsAnswer(LinkUrgency urgency)
    {
        var hasSentIntoSilence = !Liveness.IsIdle && Liveness.Silence > TimeSpan.Zero;
        var isLongSilence = Liveness.Silence >= IdleTimeouts * PingsPerTimeout * Liveness.Interval;
        return urgency == LinkUrgency.Urgent || UnansweredPings > 0 || hasSentIntoSilence || (urgency == LinkUrgency.Idle && isLongSilence);
    }

    private Next KeepAlive(MonotonicTime now) => now >= NextKeepAlive ? Ping(now) : this;

    private Next Ping(MonotonicTime now) => new(this with { NextKeepAlive = now + KeepAliveInterval }, WatchEffect.Ping);
}
