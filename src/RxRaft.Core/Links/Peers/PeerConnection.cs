namespace RxRaft.Links;

/// <summary>What the handshake with a peer has shown.</summary>
/// <param name="RoundTrip">The time from the Hello to the Welcome.</param>
/// <param name="PongInterval">The peer's <see cref="LinkOptions.PongInterval"/>.</param>
/// <param name="PreviousSilence">For how long the peer had received nothing on the previous connection.</param>
/// <param name="AnnouncedAddress">Where the peer says that it is; empty if it does not know.</param>
internal sealed record PeerWelcome(TimeSpan RoundTrip, TimeSpan PongInterval, TimeSpan PreviousSilence, string AnnouncedAddress);

/// <summary>What a <see cref="PeerLink"/> knows about its connection.</summary>
/// <param name="Welcome">From its handshake.</param>
/// <param name="OpenedAt">When it began to carry messages.</param>
/// <param name="Liveness">Measures the time since the last Pong.</param>
/// <param name="RecentReplacements">The number of short-lived connections that were replaced directly before this one.</param>
internal sealed record PeerConnection(PeerWelcome Welcome, MonotonicTime OpenedAt, Liveness Liveness, int RecentReplacements)
{
    /// <summary>A single lost packet must not end a connection. Linux sends it again after 200 ms and a round trip.</summary>
    private static readonly TimeSpan RetransmissionTime = TimeSpan.FromMilliseconds(250);

    public Trust Trust { get; init; } = new Trust.Current();

    public MonotonicTime TrustChangedAt { get; init; }

    /// <summary>The time in which a write on a healthy connection gets a Pong.</summary>
    public TimeSpan AnswerTime => Welcome.PongInterval + RetransmissionTime + 2 * Welcome.RoundTrip;

    /// <summary>Each recent replacement doubles it, at most three times, so that a large frame passes a link that often stalls.</summary>
    public TimeSpan OverdueTime => new Backoff(AnswerTime, Max: 8 * AnswerTime).GetDelay(1 + RecentReplacements);

    /// <summary>For how long a write had waited for a Pong, at the latest sample.</summary>
    public TimeSpan Unanswered { get; private init; }

    public bool IsOverdue => Unanswered >= OverdueTime;

    /// <summary>The time of the next sample. A connection that may become overdue before the regular one gets another.</summary>
    public MonotonicTime Deadline => Unanswered > TimeSpan.Zero && !IsOverdue
        ? MonotonicTime.Min(Liveness.NextSample, Liveness.Latest.UnansweredSince + OverdueTime)
        : Liveness.NextSample;

    /// <summary>Messages get Pongs too, so a connection with heartbeats needs no Ping.</summary>
    public bool NeedsPing => Liveness.IsIdle && !Liveness.HasReceived;

    public bool NeedsNewHandshake => Trust is not Trust.Current;

    public PeerConnection Sample(Traffic traffic, MonotonicTime now) => this with
    {
        Liveness = Liveness.Sample(traffic, now),
        Unanswered = traffic.IsReaderBehind || traffic.UnansweredSince > now ? TimeSpan.Zero : now - traffic.UnansweredSince,
    };
}
