using System.Buffers;
using Google.Protobuf;

namespace RxRaft.Transport;

/// <summary>The handshake that begins every connection. raft.proto specifies it.</summary>
internal static class Handshake
{
    /// <summary>The version of raft.proto. It is the only one that this program supports.</summary>
    public const uint Version = 3;

    /// <summary>Maximum size of a handshake frame, in bytes, including its header.</summary>
    public const int MaxFrameBytes = 4 << 10;

    private const byte TlsHandshakeRecordType = 22;               // RFC 8446, 5.1

    /// <summary>The first bytes that each side sends. The check fails if anything on the way converts line ends.</summary>
    public static ReadOnlySpan<byte> Preface => "RxRaft\r\n"u8;

    /// <summary>Encodes the preface, followed by one handshake message.</summary>
    public static ReadOnlyMemory<byte> EncodeWithPreface(Proto.Kind kind, IMessage message)
    {
        var buffer = new ByteWriter();
        buffer.Write(Preface);
        MessageWriter.WritePlainMessage(kind, message, buffer);
        return buffer.WrittenMemory;
    }

    /// <summary>Checks the first received bytes, up to the length of the preface.</summary>
    /// <exception cref="InvalidFrameException">The preface does not begin with these bytes.</exception>
    public static void RequirePreface(ReadOnlySpan<byte> bytes)
    {
        if (bytes is [TlsHandshakeRecordType, ..])
            throw new InvalidFrameException(ConnectionRejectionReason.NotRaft, "The peer uses TLS, but this node runs without TLS");
        if (!Preface.StartsWith(bytes))
            throw new InvalidFrameException(ConnectionRejectionReason.NotRaft,
                $"The peer sent the bytes {Convert.ToHexString(bytes)}, "
                + $"but the protocol begins with {Convert.ToHexString(Preface)}");
    }

    /// <summary>Creates the first message of a node that opens a connection.</summary>
    public static Proto.Hello CreateHello(ClusterName cluster, NodeId self, NodeId peer, ClusterIdentity identity = default) => new()
    {
        MinVersion      = Version,
        MaxVersion      = Version,
        Cluster         = cluster.Name,
        From            = self.Value,
        To              = peer.Value,
        ClusterIdentity = identity.Value,
        LibraryVersion  = LibraryRelease.Own,
    };

    /// <summary>Returns the release of RxRaft that has sent a Hello. Only the nodes of the first release do not say it.</summary>
    public static string GetRelease(Proto.Hello hello) => hello switch
    {
        { IsClient: true } => LibraryLevels.ParseRelease(hello.ClientVersion?.LibraryVersion ?? ""),
        { LibraryVersion: "", MaxVersion: Version } => LibraryLevels.FindRelease(LibraryLevels.First),
        _ => LibraryLevels.ParseRelease(hello.LibraryVersion),
    } ?? ProgramVersion.Unknown;

    /// <summary>Reads the preface and the frame after it, and then stops reading. A failure closes the connection.</summary>
    public static void ReadFirstFrame(this Connection connection, Action<Frame> onFrame) => connection.StartReading(connection.Loop, () =>
    {
        if (connection.Frames.TryTakeFirst(out var frame)) onFrame(frame);
        else connection.ReadMore();
    });

    /// <exception cref="InvalidFrameException">The frame is no Hello.</exception>
    public static Proto.Hello ParseHello(Frame frame) => frame.Header.Kind == Proto.Kind.Hello
        ? Parse(Proto.Hello.Parser, frame.Message)
        : throw new InvalidFrameException(ConnectionRejectionReason.NotRaft,
            $"The first message is of kind {(int)frame.Header.Kind}: it must be {(int)Proto.Kind.Hello} (Hello)");

    /// <summary>Decides whether to accept the node that sent a Hello.</summary>
    /// <param name="hello">The received message.</param>
    /// <param name="cluster">The cluster of this node.</param>
    /// <param name="self">The id of this node.</param>
    /// <param name="isPeer">Whether a node is one of this node's peers.</param>
    /// <param name="identity">The identity of this node's cluster, if it has one.</param>
    public static HandshakeResult EvaluateHello(
        Proto.Hello hello, ClusterName cluster, NodeId self, Func<NodeId, bool> isPeer, ClusterIdentity identity = default)
    {
        var rejected = RequireCommonVersion(hello, self) ?? RequireSameName(hello, cluster, self)
            ?? RequireSameIdentity(hello, identity, self);
        if (rejected is not null) return rejected;
        if (hello.IsClient) return new HandshakeResult.Accepted(Peer: default);

        var from = new NodeId(hello.From);
        rejected = RequireTarget(hello, self) ?? RequireId(from) ?? RequirePeer(from, isPeer, self);
        return rejected is null ? new HandshakeResult.Accepted(from) : rejected;
    }

    /// <summary>Answers a Hello with a Rejection, and then closes the connection.</summary>
    public static void Reject(this Connection connection, HandshakeResult.Rejected rejected)
    {
        var rejection = new Proto.Rejection { Reason = (uint)rejected.Reason, Detail = rejected.Detail };
        if (connection.WriteBatch(EncodeWithPreface(Proto.Kind.Rejection, rejection), Close)) Close();

        void Close() => connection.Close(new ConnectionRejectedException(rejected.Reason, rejected.Detail));
    }

    /// <summary>Rejects an open connection later, if the certificate of its handshake is no longer trusted.</summary>
    public static IDisposable CloseWhenUntrusted(this Connection connection) => connection.ObserveTrust(trust =>
    {
        if (trust is Trust.Lost(var problem))
            connection.Close(new ConnectionRejectedException(ConnectionRejectionReason.TlsFailed, problem));
    });

    /// <summary>Evaluates the reply to a Hello.</summary>
    /// <returns>The Welcome.</returns>
    /// <exception cref="ConnectionRejectedException">The peer rejected the connection, or there is no common version.</exception>
    /// <exception cref="InvalidFrameException">The message is not a valid reply.</exception>
    public static Proto.Welcome ProcessReply(FrameHeader header, in ReadOnlySequence<byte> message) => header.Kind switch
    {
        Proto.Kind.Welcome => ProcessReply(Parse(Proto.Welcome.Parser, message)),
        Proto.Kind.Rejection => throw CreateException(Parse(Proto.Rejection.Parser, message)),
        _ => throw new InvalidFrameException(ConnectionRejectionReason.NotRaft,
            $"The reply is of kind {(int)header.Kind}: it must be {(int)Proto.Kind.Welcome} (Welcome) or "
            + $"{(int)Proto.Kind.Rejection} (Rejection)"),
    };

    /// <summary>Decodes a handshake message.</summary>
    /// <exception cref="InvalidFrameException">The message is malformed.</exception>
    public static T Parse<T>(MessageParser<T> parser, in ReadOnlySequence<byte> bytes) where T : IMessage<T>
    {
        try
        {
            return MessageReader.Parse(parser, bytes);
        }
        catch (InvalidProtocolBufferException failure)
        {
            throw new InvalidFrameException(ConnectionRejectionReason.Malformed,
                $"{typeof(T).Name} of {bytes.Length} bytes is malformed: {failure.Message}", failure);
        }
    }

    /// <summary>
    /// Prepares received text for log messages: shortens it to 200 characters and replaces control characters.
    /// </summary>
    public static string SanitizeForLog(string text)
    {
        var shortened = text.Length > 200 ? text[..200] : text;
        return string.Create(shortened.Length, shortened, static (destination, source) =>
        {
            for (var i = 0; i < destination.Length; i++) destination[i] = char.IsControl(source[i]) ? '?' : source[i];
        });
    }

    private static HandshakeResult.Rejected? RequireCommonVersion(Proto.Hello hello, NodeId self) =>
        Version < hello.MinVersion || Version > hello.MaxVersion
            ? new(ConnectionRejectionReason.NoCommonVersion,
                $"The connecting {(hello.IsClient ? "client" : "node")} has RxRaft {GetRelease(hello)} "
                + TextFormat.Invariant($"(protocol versions {hello.MinVersion} to {hello.MaxVersion}), ")
                + TextFormat.Invariant($"but {self} has RxRaft {LibraryRelease.Own} (version {Version}): upgrade the older one"))
            : null;

    private static HandshakeResult.Rejected? RequireSameName(Proto.Hello hello, ClusterName cluster, NodeId self) =>
        hello.Cluster != cluster.Name
            ? new(ConnectionRejectionReason.WrongCluster,
                $"The connecting node belongs to cluster {SanitizeForLog(hello.Cluster)}, but {self} belongs to {cluster}")
            : null;

    private static HandshakeResult.Rejected? RequireSameIdentity(Proto.Hello hello, ClusterIdentity identity, NodeId self) =>
        hello.ClusterIdentity != 0 && identity != ClusterIdentity.None && hello.ClusterIdentity != identity.Value
            ? new(ConnectionRejectionReason.WrongCluster,
                $"{new NodeId(hello.From)} and {self} belong to different clusters with the same name, "
                + $"{new ClusterIdentity(hello.ClusterIdentity)} and {identity}: "
                + "stop the nodes of the cluster that you do not want to keep")
            : null;

    private static HandshakeResult.Rejected? RequireTarget(Proto.Hello hello, NodeId self) => hello.To != self.Value
        ? new(ConnectionRejectionReason.WrongTarget, $"The connecting node wants to reach {new NodeId(hello.To)}, but this is {self}")
        : null;

    private static HandshakeResult.Rejected? RequireId(NodeId from) =>
        from.Value == 0 ? new(ConnectionRejectionReason.UnknownNode, $"The connecting node has id 0: {NodeIdRules.StartAtOne}") : null;

    private static HandshakeResult.Rejected? RequirePeer(NodeId from, Func<NodeId, bool> isPeer, NodeId self) =>
        isPeer(from) ? null : new(ConnectionRejectionReason.UnknownNode, $"{from} is not a peer of {self}");

    private static Proto.Welcome ProcessReply(Proto.Welcome welcome) =>
        welcome.Version == Version
            ? welcome
            : throw new ConnectionRejectedException(ConnectionRejectionReason.NoCommonVersion, TextFormat.Invariant(
                $"The peer selected version {welcome.Version}, but this node supports only version {Version}"));

    private static ConnectionRejectedException CreateException(Proto.Rejection rejection)
    {
        var reason = unchecked((ConnectionRejectionReason)rejection.Reason);
        var message = $"The peer rejected the connection: {SanitizeForLog(rejection.Detail)}";
        return new(Enum.IsDefined(reason) ? reason : ConnectionRejectionReason.Other, message);
    }
}
