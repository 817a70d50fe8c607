namespace RxRaft.Transport;

/// <summary>The frames with which two nodes check a connection from end to end. raft.proto specifies them.</summary>
/// <remarks>
/// The operating system cannot do that. A relay acknowledges data that it never delivers, and after a partition TCP waits for
/// seconds before it sends again.
/// </remarks>
internal static class KeepAlive
{
    /// <summary>Sent by the node that opened a connection, when it has nothing else to send.</summary>
    public static readonly ReadOnlyMemory<byte> Ping = Encode(Proto.Kind.Ping);

    /// <summary>Sent by the node that accepted a connection, as long as bytes arrive.</summary>
    public static readonly ReadOnlyMemory<byte> Pong = Encode(Proto.Kind.Pong);

    /// <summary>Sent instead of a Pong while a long frame arrives.</summary>
    public static readonly ReadOnlyMemory<byte> BusyPong = Encode(Proto.Kind.BusyPong);

    // A single lost packet must not end a connection. Linux sends it again after 200 ms and a round trip.
    private static readonly TimeSpan RetransmissionTime = TimeSpan.FromMilliseconds(250);

    /// <summary>Returns the time without an answer after which a connection is overdue.</summary>
    /// <param name="pingInterval">The <see cref="TcpConnectionOptions.KeepAliveInterval"/> of this node.</param>
    /// <param name="pongInterval">That of the peer.</param>
    /// <param name="handshakeTime">The duration of the handshake, which is at least a round trip.</param>
    /// <param name="recentReplacements">
    /// The number of short-lived connections directly before this one. Each doubles the time, at most three times, so that a large
    /// frame also passes a link that often stalls.
    /// </param>
    public static TimeSpan GetOverdueTime(TimeSpan pingInterval, TimeSpan pongInterval, TimeSpan handshakeTime, int recentReplacements) =>
        (2 * pingInterval + pongInterval + RetransmissionTime + 2 * handshakeTime) * (1 << Math.Min(recentReplacements, 3));

    private static byte[] Encode(Proto.Kind kind)
    {
        var frame = new byte[FrameHeader.HeaderLength];
        new FrameHeader(kind, 0, 0).Write(frame);
        return frame;
    }
}
