using System.Collections.Generic;
using System.Linq;
using System.Numerics;

namespace RxRaft.Verification.Network;

/// <summary>Sees all that the shipped code writes, checks it against the two protocols, and hashes it.</summary>
internal sealed class WireTap(World world)
{
    private const int TlsRecordBytes = 9;

    private readonly Dictionary<SimulatedSocket, FrameParser?> parsers = [];
    private readonly Dictionary<(Host, Proto.Kind), int> counts = [];

    /// <summary>Of the time, the sender, the length and the message of each frame.</summary>
    public uint Hash { get; private set; }

    /// <summary>The number of times that a client has subscribed to the feed.</summary>
    public int Subscriptions { get; private set; }

    public int CountFrames(Host sender, Proto.Kind kind) => counts.GetValueOrDefault((sender, kind));

    public void OnWritten(SimulatedSocket socket, ReadOnlySpan<byte> bytes)
    {
        if (!parsers.TryGetValue(socket, out var parser)) parser = parsers[socket] = Watch(socket);
        parser?.Add(bytes);
    }

    private static bool MayFollow(Proto.Kind previous, Proto.Kind next) => previous switch
    {
        Proto.Kind.None => next is Proto.Kind.Hello or Proto.Kind.Welcome or Proto.Kind.Rejection,
        Proto.Kind.Rejection => false,
        Proto.Kind.Hello => next is Proto.Kind.Ping or Proto.Kind.ClientRequest,
        Proto.Kind.Welcome => next is Proto.Kind.Pong or Proto.Kind.BusyPong or Proto.Kind.ClientReply,
        Proto.Kind.Pong or Proto.Kind.BusyPong => next is Proto.Kind.Pong or Proto.Kind.BusyPong,
        Proto.Kind.ClientRequest or Proto.Kind.ClientReply => next == previous,
        _ => next is >= Proto.Kind.PreVote and <= Proto.Kind.Ping or Proto.Kind.OperatorRequest or Proto.Kind.OperatorReply,
    };

    private FrameParser? Watch(SimulatedSocket socket)
    {
        var sender = world.Hosts.First(host => host.Process == socket.Process);
        if (sender is not (Peer or ClientHost)) return null;

        var (previous, ids) = (Proto.Kind.None, new SortedSet<ulong> { 0 });
        return new(world, socket.Process.Tls is null ? 0 : TlsRecordBytes, frame =>
        {
            Record(sender, socket, frame);
            world.Check(MayFollow(previous, frame.Kind), "Frames come in the order of the protocol");
            world.Check(frame.Length <= world.Options.MaxFrameBytes, "No frame exceeds MaxFrameBytes");
            previous = frame.Kind;
            if (frame.Kind != Proto.Kind.ClientRequest) return;

            world.Check(frame.Request.HasCredit || frame.Request.Cancel is not null || ids.Add(frame.Request.Id), "A request has a new id");
            if (frame.Request.Subscribe is not null) Subscriptions++;
        });
    }

    private void Record(Host sender, SimulatedSocket socket, WireFrame frame)
    {
        counts[(sender, frame.Kind)] = CountFrames(sender, frame.Kind) + 1;
        Hash = BitOperations.Crc32C(Hash, Randomness.Combine((ulong)world.Scheduler.Clock, (ulong)sender.Number, (ulong)frame.Length));
        foreach (var value in frame.Message) Hash = BitOperations.Crc32C(Hash, value);
        if (!world.IsTraced) return;

        var text = frame.Length > 300 ? "" : frame.Kind switch
        {
            Proto.Kind.ClientRequest => $"{frame.Request}",
            Proto.Kind.ClientReply => $"{frame.Reply}",
            _ => "",
        };
        world.Log($"{socket.LocalEndPoint} > {socket.RemoteEndPoint} {frame.Kind}, {frame.Length} bytes {text}");
    }
}
