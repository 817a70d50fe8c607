using System.Collections.Generic;
using System.IO;
using Google.Protobuf;
using Cause = RxRaft.Transport.ConnectionRejectionReason;

namespace RxRaft.Verification.Network;

/// <summary>One end of a connection on which a scenario itself speaks, rightly or wrongly.</summary>
internal sealed class Line
{
    private readonly World world;
    private readonly IEventLoop loop;
    private readonly FrameParser parser;
    private readonly Queue<byte[]> unsent = new();
    private readonly byte[] buffer = new byte[8 << 10];
    private int sentOfFirst;
    private bool isConnected;

    /// <summary>Dials a host. Bytes may be sent at once.</summary>
    public Line(Host from, Host to) : this(from) => Socket = from.Process.Connect(to.Address, loop, Open, _ => HasEnded = true);

    private Line(Host host)
    {
        (world, loop) = (host.World, host.Process.StartLoop("script", _ => { }));
        parser = new(world, tlsBytes: 0, frame =>
        {
            Frames.Add(frame);
            OnFrame?.Invoke(frame);
        });
    }

    public ISocket Socket { get; private init; } = null!;

    public List<WireFrame> Frames { get; } = [];

    public Action<WireFrame>? OnFrame { get; set; }

    public bool HasEnded { get; private set; }

    public bool IsReading { get; set; } = true;

    public bool IsWelcomed => Frames is [{ Kind: Proto.Kind.Welcome }, ..];

    public static void Listen(Host host, Action<Line> onAccepted)
    {
        var (listener, loop) = (host.Process.Listen(host.Address, backlog: 128), host.Process.StartLoop("script", _ => { }));
        listener.WhenReady(loop, Accept);

        void Accept()
        {
            var line = new Line(host) { Socket = listener.Accept()! };
            line.Open();
            onAccepted(line);
            listener.WhenReady(loop, Accept);
        }
    }

    /// <summary>Dials, and sends the Hello of the node that has the number of the host.</summary>
    public static Line Greet(Host from, Host to, Action<Proto.Hello>? change = null)
    {
        var hello = new Proto.Hello { MinVersion = 3, MaxVersion = 3, Cluster = World.ClusterName };
        (hello.From, hello.To) = ((ulong)from.Number, (ulong)to.Number);
        change?.Invoke(hello);
        return new Line(from, to).SendFirst(Proto.Kind.Hello, hello);
    }

    public bool IsRejected(Cause cause) =>
        HasEnded && Frames is [{ Kind: Proto.Kind.Rejection } only] && Proto.Rejection.Parser.ParseFrom(only.Message).Reason == (uint)cause;

    public Line SendFirst(Proto.Kind kind, IMessage message) => Send(FrameParser.Preface).Send(kind, message);

    public Line Send(Proto.Kind kind, IMessage? message = null) => Send(FrameParser.Encode(kind, message?.ToByteArray() ?? []));

    public Line Send(byte[] bytes)
    {
        unsent.Enqueue(bytes);
        if (isConnected && unsent.Count == 1) Write();
        return this;
    }

    private void Open()
    {
        isConnected = true;
        Write();
        Socket.WhenReadable(loop, Read);
    }

    private void Write() => Try(() =>
    {
        while (unsent.TryPeek(out var first) && (sentOfFirst += Socket.Write(first.AsSpan(sentOfFirst))) == first.Length)
        {
            unsent.Dequeue();
            sentOfFirst = 0;
        }

        if (unsent.Count > 0) Socket.WhenWritable(loop, Write);
    });

    private void Read() => Try(() =>
    {
        if (!IsReading)
        {
            world.After(10, Read);
            return;
        }

        parser.Add(buffer.AsSpan(0, Socket.Read(buffer)));
        Socket.WhenReadable(loop, Read);
    });

    private void Try(Action work)
    {
        try
        {
            work();
        }
        catch (IOException)
        {
            HasEnded = true;
            Socket.Dispose();
        }
    }
}
