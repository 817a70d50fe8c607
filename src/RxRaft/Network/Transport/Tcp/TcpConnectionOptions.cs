namespace RxRaft.Transport;

/// <summary>
/// The limits and timeouts of the connections between nodes: the <see cref="TcpTransportOptions"/> whose defaults suit every cluster. A
/// host binds them from its configuration.
/// </summary>
public record TcpConnectionOptions
{
    /// <summary>
    /// Maximum size of one frame in bytes, including its header of 12 bytes. 4 KiB to 64 MiB; default: 4 MiB. Use the same value
    /// for all nodes: a node that receives a larger frame closes the connection.
    /// </summary>
    /// <remarks>
    /// A node does not start if its <see cref="Limits"/> allow a larger AppendEntries message, command or snapshot chunk.
    /// </remarks>
    public int MaxFrameBytes { get; init; } = 4 << 20;

    /// <summary>
    /// Maximum size of the send queue of one peer in bytes. Can be exceeded by one frame. <see cref="MaxFrameBytes"/> to 256 MiB;
    /// default: 16 MiB.
    /// </summary>
    /// <remarks>
    /// When the queue is full, the oldest queued AppendEntries messages (including heartbeats) and snapshot chunks are dropped,
    /// until half of the queue is free. If there is still no space for a new message, it is dropped.
    /// </remarks>
    public int MaxQueuedBytes { get; init; } = 16 << 20;

    /// <summary>
    /// Maximum number of handshakes with inbound connections that run at once; with TLS each has a thread. Above 0; default: 64.
    /// </summary>
    /// <remarks>
    /// Further connections wait, and so do those that have sent nothing yet. While one is ready, a handshake that has taken half of
    /// <see cref="HandshakeTimeout"/> is closed. If more than <see cref="MaxClients"/> plus this number wait, the host with the most
    /// loses its oldest one.
    /// </remarks>
    internal int MaxConcurrentHandshakes { get; init; } = 64;

    /// <summary>Maximum number of remote clients that are connected at once. Above 0. Default: 1,000.</summary>
    /// <remarks>When it is reached, each client name may still have a tenth of it. Clients without permissions never get more.</remarks>
    public int MaxClients { get; init; } = 1_000;

    /// <summary>
    /// Maximum duration of the handshake, including TLS and, for outbound connections, the attempt to connect. The limit applies separately
    /// to each DNS lookup and to each IP address of a name. Above 0, at most one hour; default: 2 s.
    /// </summary>
    public TimeSpan HandshakeTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Maximum time without progress within a received frame or a write, and without bytes from a remote client. Above 0, at most one
    /// hour; default: 30 s.
    /// </summary>
    internal TimeSpan FrameTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Time without an answer of a peer after which its connection is closed, even if no new one can be opened. Rounded to whole seconds
    /// where the operating system requires it. Above 0, at most one hour; default: 10 s.
    /// </summary>
    internal TimeSpan UnresponsivePeerTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Time between two attempts to connect to an unreachable peer, and between two confirmations that a long message is arriving. Should
    /// not exceed <see cref="ProtocolOptions.HeartbeatInterval"/>; nodes may differ. 1 ms to one hour; default: 50 ms.
    /// </summary>
    /// <remarks>
    /// Other messages are confirmed every four intervals, and an idle connection is checked every eight. A connection is overdue if a write
    /// is not confirmed within four intervals, two round trips and 250 ms. It is replaced if the peer answers on a new connection first.
    /// </remarks>
    public TimeSpan KeepAliveInterval { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// Delay before the next attempt to connect, after a connection was closed or rejected, or a name was not found. It doubles with each
    /// such failure, and each delay is shortened randomly by up to half. Also the delay after a connection could not be accepted. Above 0,
    /// at most one hour; default: 50 ms.
    /// </summary>
    /// <remarks>There is no delay after the end of a connection, unless another ended within <see cref="MaxReconnectDelay"/>.</remarks>
    internal TimeSpan MinReconnectDelay { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// Maximum delay before the next attempt to connect. <see cref="MinReconnectDelay"/> to one hour; default: 1 s.
    /// </summary>
    internal TimeSpan MaxReconnectDelay { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>An error message for each of these options that is invalid, with its value.</summary>
    private protected Seq<string> ConnectionProblems =>
        Seq<(bool IsInvalid, string Message)>(
            (MaxFrameBytes is < 4 << 10 or > 64 << 20,
                TextFormat.Invariant($"{nameof(MaxFrameBytes)} is {MaxFrameBytes}: it must be 4096 to 67108864")),
            (MaxQueuedBytes < MaxFrameBytes || MaxQueuedBytes > 256 << 20, TextFormat.Invariant(
                $"{nameof(MaxQueuedBytes)} is {MaxQueuedBytes}: it must be {nameof(MaxFrameBytes)} to 268435456")),
            (MaxConcurrentHandshakes <= 0, TextFormat.Invariant(
                $"{nameof(MaxConcurrentHandshakes)} is {MaxConcurrentHandshakes}: it must be above 0")),
            (MaxClients <= 0, TextFormat.Invariant($"{nameof(MaxClients)} is {MaxClients}: it must be above 0")),
            (MaxReconnectDelay < MinReconnectDelay, TextFormat.Invariant(
                $"{nameof(MaxReconnectDelay)} is {MaxReconnectDelay}: it must not be below ")
                + TextFormat.Invariant($"{nameof(MinReconnectDelay)}, {MinReconnectDelay}")),
            (KeepAliveInterval < TimeSpan.FromMilliseconds(1) || KeepAliveInterval > TimeSpan.FromHours(1), TextFormat.Invariant(
                $"{nameof(KeepAliveInterval)} is {KeepAliveInterval}: it must be at least one millisecond and at most one hour")))
        .Filter(problem => problem.IsInvalid).Map(problem => problem.Message)
        .ConcatStrict(Seq((nameof(HandshakeTimeout), HandshakeTimeout), (nameof(FrameTimeout), FrameTimeout),
            (nameof(UnresponsivePeerTimeout), UnresponsivePeerTimeout), (nameof(MinReconnectDelay), MinReconnectDelay),
            (nameof(MaxReconnectDelay), MaxReconnectDelay)).Choose(FindDurationProblem));

    private static Option<string> FindDurationProblem((string Name, TimeSpan Value) option) =>
        option.Value > TimeSpan.Zero && option.Value <= TimeSpan.FromHours(1)
            ? None
            : TextFormat.Invariant($"{option.Name} is {option.Value}: it must be above 0 and at most one hour");
}
