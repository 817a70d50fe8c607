namespace RxRaft.Links;

/// <summary>Decides when an unanswered request to connect counts as refused.</summary>
/// <remarks>
/// Windows reports a refusal only after 2 s, and a firewall may drop it. But a machine that has just closed a connection is reachable. If
/// the process still listened, its operating system would accept a new one within a round trip, even while the process is paused.
/// </remarks>
/// <param name="RoundTrip">As the latest connection has measured it.</param>
/// <param name="Until">Only requests that start before this time count.</param>
internal readonly record struct SilentRefusal(TimeSpan RoundTrip, MonotonicTime Until)
{
    /// <summary>For queues in the network, and delays of this process.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromMilliseconds(25);

    /// <summary>For how long a closed connection shows that the machine is reachable. A dying process may close its port last.</summary>
    private static readonly TimeSpan Validity = TimeSpan.FromMilliseconds(250);

    public SilentRefusal OnClosedByHost(MonotonicTime now) => this with { Until = now + Validity + 2 * RoundTrip };

    /// <summary>Takes the time after the TCP handshake if it is shorter: a request to connect may have been sent several times.</summary>
    /// <param name="duration">Of all handshakes of the connection together.</param>
    public SilentRefusal OnConnected(TimeSpan duration) =>
        duration > RoundTrip ? this with { RoundTrip = Durations.Min(RoundTrip, duration - RoundTrip) } : this;

    public SilentRefusal Stop() => this with { Until = MonotonicTime.Zero };

    public MonotonicTime GetDeadline(RacingSocket socket) =>
        socket.Step == ConnectStep.Tcp && socket.StartedAt < Until ? socket.StartedAt + 2 * RoundTrip + Margin : MonotonicTime.Never;
}
