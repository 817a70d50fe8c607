using System.Collections.Generic;
using System.Linq;
using System.Net;
using System.Net.Sockets;

namespace RxRaft.Verification.Network;

/// <summary>Each option and each address is accepted at its bound, and refused just beyond it.</summary>
public sealed class BoundTests
{
    private const long Millisecond = TimeSpan.TicksPerMillisecond, Hour = TimeSpan.TicksPerHour;

    [Fact]
    public void Option_is_accepted_at_its_bound_and_refused_beyond_it() => Script.Play(world =>
    {
        world.HasBadInput = true;
        var process = world.Sockets.StartProcess(IPAddress.Loopback, world.Scheduler);
        var node = new TcpTransportOptions(new(World.ClusterName), new(1), new(IPAddress.Loopback, 0)) { Network = process };
        Check(4_096, 64 << 20, value => Starts(node with { MaxFrameBytes = (int)value, MaxQueuedBytes = 256 << 20 }));
        Check(4 << 20, 256 << 20, value => Starts(node with { MaxQueuedBytes = (int)value }));
        Check(1, int.MaxValue, value => Starts(node with { MaxClients = unchecked((int)value) }));
        Check(1, int.MaxValue, value => Starts(node with { MaxConcurrentHandshakes = unchecked((int)value) }));
        Check(Millisecond, Hour, value => Starts(node with { KeepAliveInterval = new(value) }));
        Check(1, Hour, value => Starts(node with { HandshakeTimeout = new(value) }));
        Check(1, Hour, value => Starts(node with { FrameTimeout = new(value) }));
        Check(1, Hour, value => Starts(node with { UnresponsivePeerTimeout = new(value) }));
        Check(1, 1_000 * Millisecond, value => Starts(node with { MinReconnectDelay = new(value) }));
        Check(50 * Millisecond, Hour, value => Starts(node with { MaxReconnectDelay = new(value) }));
        world.Check(!Starts(node with { Cluster = default }) && node.MaxFrameBytes == 4 << 20, "Wrong options are refused");

        EndPoint[] local = [new DnsEndPoint("localhost", 1), new DnsEndPoint("127.0.0.2", 1), new IPEndPoint(IPAddress.IPv6Loopback, 1)];
        EndPoint[] wrong = [new DnsEndPoint("localhost", 0), node.Listen, new DnsEndPoint("10.0.0.1", 1), World.GetAddress(1)];
        world.Check(local.All(address => Starts(WithPeer(2, address))), "Loopback needs no TLS");
        world.Check(!wrong.Any(address => Starts(WithPeer(2, address))) && !Starts(WithPeer(0, local[0])), "Wrong peers are refused");

        var transport = TcpTransport.Start(WithPeer(1, node.Listen));
        world.Check(transport is { Address.IsNone: true, LocalEndPoint.Port: > 0, MaxMessageBytes: 4 << 20 },
            "A transport describes itself");
        world.Check(wrong.All(each => Outcomes.Throws<ArgumentException>(() => transport.AddPeer(new(2), each))), "Peers are checked");
        world.Check(Outcomes.Throws<ArgumentException>(() => transport.AddPeer(new(1), local[0])), "A node is not its own peer");
        world.Check(Outcomes.Throws<FormatException>(() => transport.NormalizeAddress("a:1")), "Other hosts need TLS");
        world.Check(Outcomes.Throws<InvalidOperationException>(() => transport.UpdateTls(new(null!, []))), "TLS cannot begin late");
        process.Tls = new(new(1));
        var taken = node with { Listen = transport.LocalEndPoint };
        world.Check(Outcomes.Throws<SocketException>(() => TcpTransport.Start(taken)) && process.Tls.IsDisposed, "A failure frees all");
        _ = transport.DisposeAsync().AsTask();

        var client = new RaftClientOptions { Cluster = World.ClusterName, Addresses = ["localhost:1"], Network = process };
        Check(100 * Millisecond, 60_000 * Millisecond, value => Connects(client with { SilenceTimeout = new(value) }));
        RaftClientOptions[] wrongClients =
        [
            client with { Cluster = "" }, client with { RequestTimeout = TimeSpan.Zero }, client with { Tls = new(null!, []) },
            client with { Addresses = ["localhost:1", null!] },
        ];
        world.Check(!wrongClients.Any(Connects), "Wrong options are refused");
        world.Await(() => process.LoopCount == 0, 1, "No loop leaks");

        TcpTransportOptions WithPeer(ulong id, EndPoint at) => node with { Peers = new Dictionary<NodeId, EndPoint> { [new(id)] = at } };

        void Check(long min, long max, Func<long, bool> works) =>
            world.Check(!works(min - 1) && works(min) && works(max) && !works(max + 1), "An option has its bounds", $"{min} to {max}");

        static bool Starts(TcpTransportOptions options) =>
            !Outcomes.Throws<ArgumentException>(() => TcpTransport.Start(options).DisposeAsync().AsTask());

        static bool Connects(RaftClientOptions options) =>
            !Outcomes.Throws<ArgumentException>(() => RaftClient.Connect(options, Counter.Plain).DisposeAsync().AsTask());
    });

    [Fact]
    public void Address_needs_a_valid_host_and_port_and_has_one_form() => Script.Play(world =>
    {
        world.HasBadInput = true;
        var a = new Peer(world, 1, [9]);
        var longest = string.Concat(Enumerable.Repeat("a.", 127));
        foreach (var text in new[] { "a:1", "a.b:65535", "[::1]:1", "1.2.3.4:5", $"{longest}:1" })
            world.Check(a.Transport.NormalizeAddress(text) == text, "An address is accepted", text);
        foreach (var text in $",a,:1,a:,a:+1,a:65536,a b:1,::1,[::1],1::2:3,[::]:1,1.2.3.4:0,a{longest}:1".Split(','))
            world.Check(Outcomes.Throws<FormatException>(() => a.Transport.NormalizeAddress(text)), "An address is refused", text);
        a.Transport.AddPeer(new(2), new DnsEndPoint("0::1", 1));
        world.Check(a.Transport.NormalizeAddress("[0::1]:1") == a.Transport.PeerAddresses[new(2)], "An address has one form");
    });

    [Fact]
    public void Hello_may_have_4096_bytes() => Script.Play(world =>
    {
        world.HasBadInput = true;
        var (a, other) = (new Peer(world, 1, [9]), new Host(world, 9));
        foreach (var length in new[] { 4_096, 4_097 })
        {
            var line = Line.Greet(other, a, hello => hello.Addresses.Add(new string('x', length - 15 - hello.CalculateSize())));
            world.Run(50);
            world.Check(line.IsWelcomed == (length == 4_096), "A Hello may have 4,096 bytes");
        }
    });

    [Fact]
    public void All_clients_may_return_at_once() => Script.Play(world =>
    {
        world.HasBadInput = true;
        var (a, other) = (new Peer(world, 1, [9]), new Host(world, 9));
        world.Run(50);

        // More than the smallest backlog of a listener.
        a.Pause(100);
        var crowd = Enumerable.Range(0, 135).Select(_ => new Line(other, a).Send([0])).ToList();
        world.Run(150);
        world.Check(crowd.All(line => line.HasEnded), "All clients may return at once");
    });
}
