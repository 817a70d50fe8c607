namespace RxRaft.Transport;

/// <summary>The frames with which two nodes check a connection from end to end. raft.proto specifies them.</summary>
internal static class KeepAlive
{
    /// <summary>Sent by the node that opened a connection, when it has nothing else to send.</summary>
    public static readonly ReadOnlyMemory<byte> Ping = Encode(Proto.Kind.Ping);

    /// <summary>Sent by the node that accepted a connection, as long as bytes arrive.</summary>
    public static readonly ReadOnlyMemory<byte> Pong = Encode(Proto.Kind.Pong);

    /// <summary>Sent instead of a Pong while a long frame arrives.</summary>
    public static readonly ReadOnlyMemory<byte> BusyPong = Encode(Proto.Kind.BusyPong);

    private static byte[] Encode(Proto.Kind kind)
    {
        var frame = new byte[FrameHeader.HeaderLength];
        new FrameHeader(kind, 0, 0).Write(frame);
        return frame;
    }
}
