using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net;
using System.Threading.Tasks;
using static RxRaft.Tests.TestTransport;
using static RxRaft.Tests.VirtualNetwork;

namespace RxRaft.Tests;

/// <summary>The addresses at which a node listens, and the limits on the number of connections.</summary>
public sealed class ConnectionListenerTests
{
    private static readonly byte[] ClientHello = RawClient.EncodeHello(hello => hello.IsClient = true);

    private readonly VirtualNetwork network = new();

    [Theory]
    [InlineData(true, "127.0.0.1")]
    [InlineData(true, "::1")]
    [InlineData(false, "127.0.0.1")]
    public async Task All_IPv6_interfaces_include_IPv4_also_on_a_machine_without_IPv6(bool supportsIPv6, string host)
    {
        if (supportsIPv6 && !FreePorts.HasIPv6) return;

        await using var node = TestTransport.Start(CreateOptions(S1) with
        {
            Listen = new(IPAddress.IPv6Any, 0),
            Tls = TestCertificates.CreateTlsOptions(S1),
            Network = new SocketNetwork { SupportsIPv6 = supportsIPv6 },
        });
        await using var peer = TestTransport.Start(CreateOptions(S2) with { Tls = TestCertificates.CreateTlsOptions(S2) });
        node.Transport.AddPeer(S2, FreePorts.GetEndPoint());
        peer.Transport.AddPeer(S1, new IPEndPoint(IPAddress.Parse(host), node.Transport.LocalEndPoint.Port));

        Assert.Equal(host, $"{((IPEndPoint)(await WaitForInboundConnection(node)).RemoteEndPoint).Address}");
        Assert.Equal(supportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any, node.Transport.LocalEndPoint.Address);
    }

    [Fact]
    public void New_connections_wait_for_running_handshakes_and_do_not_close_them()
    {
        var node = StartNode();
        var clients = ConnectClients(20, ClientHello[..1]);
        network.Run(100);
        Assert.Equal(4, node.Process.OpenSockets.Count(socket => socket.BytesReceived > 0));

        foreach (var client in clients) client.Write(ClientHello.AsSpan(1));
        network.Run(2);

        Assert.Equal(20, node.Transport.Clients.Count);
        Assert.Empty(node.Transport.Counters.RejectedConnections);
    }

    [Fact]
    public void Stalled_handshakes_lose_their_slots_to_connections_that_arrive_steadily()
    {
        var node = StartNode();
        while (network.Now < 1_000)
        {
            network.Connect(ClientHello[..1]);
            network.Run(39);
        }

        network.Run(10);

        Assert.Equal(32, ConnectPeer());        // when the second handshake has had half of its time
        Assert.Equal(
            "Closed to make room for a new connection: the handshake was not complete within 00:00:01",
            node.GetEvents<TransportEvent.Rejected>()[0].Detail);
    }

    [Fact]
    public void Steady_handshakes_of_other_connections_do_not_postpone_the_timeout()
    {
        var node = StartNode();
        network.Connect();
        network.Connect(ClientHello[..1]);

        while (network.Now < 2_003)
        {
            using var client = network.Connect(ClientHello);
            network.Run(28);
        }

        Assert.Equal(2, node.Transport.Counters.RejectedConnections[ConnectionRejectionReason.TimedOut]);
    }

    [Fact]
    public void Only_the_oldest_waiting_connection_is_closed_when_there_is_one_too_many()
    {
        var node = StartNode(maxClients: 1);

        var clients = ConnectClients(6);
        clients[1].Write(RawClient.EncodeHello());
        network.Run(1);

        const string Detail = "Closed to make room for a new connection: 5 were waiting for their handshakes";
        Assert.Equal(
            [new(clients[0].LocalEndPoint, None, ConnectionRejectionReason.TooManyHandshakes, Detail)],
            node.GetEvents<TransportEvent.Rejected>());
        Assert.Throws<EndOfStreamException>(() => clients[0].Read(new byte[1]));
        Assert.Single(node.GetEvents<TransportEvent.Connected>());
    }

    [Fact]
    public void Newer_connection_from_a_peer_replaces_the_older_one()
    {
        var node = StartNode();

        ConnectClients(2, RawClient.EncodeHello());
        network.Run(1);

        var lost = Assert.Single(node.GetEvents<TransportEvent.Disconnected>());
        Assert.Equal("A newer connection from S2 replaced this one; if this repeats, two processes run as S2", lost.Detail);
    }

    /// <summary>Starts a node that allows four handshakes at the same time.</summary>
    private TestTransport StartNode(int maxClients = 100)
    {
        var node = network.Start(GetOptions(S1) with { MaxConcurrentHandshakes = 4, MaxClients = maxClients });
        node.Transport.AddPeer(S2, Nowhere);
        node.Transport.Clients.Handler = (_, _, _) => { };
        return node;
    }

    /// <returns>The milliseconds that a new peer needs to connect.</returns>
    private int ConnectPeer()
    {
        var peer = network.Start(S2);
        peer.Transport.AddPeer(S1, GetAddress(S1));
        return network.RunUntilConnected(peer, S1);
    }

    private List<SimulatedSocket> ConnectClients(int count, params byte[] bytes) =>
        [.. Enumerable.Range(0, count).Select(_ => network.Connect(bytes))];

    private static Task<TransportEvent.Connected> WaitForInboundConnection(TestTransport node) =>
        node.WaitForEvent<TransportEvent.Connected>(connected => connected.Direction == ConnectionDirection.Inbound);
}
