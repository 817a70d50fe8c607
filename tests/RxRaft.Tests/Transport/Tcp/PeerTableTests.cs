using System.Collections.Generic;
using System.Linq;
using System.Net;
using System.Reactive.Linq;
using System.Threading.Tasks;
using static RxRaft.Tests.TestTransport;

namespace RxRaft.Tests;

/// <summary>To which nodes a transport connects, and where.</summary>
public sealed class PeerTableTests : IDisposable
{
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(500);

    private readonly SocketThread peerThread = new("test");

    public void Dispose() => peerThread.Dispose();

    [Theory]
    [InlineData(null, false, "localhost:2 localhost:1")]
    [InlineData("localhost:9", false, "localhost:9")]
    [InlineData("localhost:9", true, "localhost:9 localhost:2 localhost:1")]
    [InlineData("localhost:1", true, "localhost:2 localhost:1")]
    public void Configured_address_is_the_only_one_until_the_member_moves(string? configured, bool hasMoved, string expected)
    {
        var book = new AddressBook(CreateOptions(S1))
        {
            Configured = configured is null ? [] : NodeMap.Of((S2, PeerAddress.Parse(configured)!)),
            Members = NodeMap.Of((S2, new MemberRoute(Seq("localhost:2", "localhost:1"), hasMoved, []))),
        };

        Assert.Equal(expected, string.Join(' ', book.GetAddresses(S2, offered: ["localhost:666"]).Select(PeerAddress.Format)));
    }

    [Theory]
    [InlineData("0.0.0.0:7000", null)]
    [InlineData("[::]:7000", null)]
    [InlineData("kv-0.kv:0", null)]
    [InlineData("kv-0.kv:7000", "kv-0.kv:7000")]
    [InlineData("[fd00:0::1]:7000", "[fd00::1]:7000")]
    public void Node_announces_only_an_address_that_others_can_use(string own, string? expected) =>
        Assert.Equal(expected, new AddressBook(Announcing(S1, own) with { AllowPlaintext = true }).Own);

    [Fact]
    public async Task Unknown_node_is_answered_at_the_address_that_it_offers()
    {
        await using var node = Start(S1);
        await using var unknown = Start(Announcing(S2));

        unknown.Transport.AddPeer(S1, node.Transport.LocalEndPoint);

        await node.WaitForConnection(S2);
    }

    [Theory]
    [InlineData(2, "10.0.0.2:7000", "without Tls it must be a loopback address")]
    [InlineData(2, "no\nport", "'no?port': it must be a host")]
    [InlineData(1, "localhost:7000", "S1 is not a peer of S1")]
    public async Task Unknown_node_with_an_unusable_address_or_id_is_rejected(ulong id, string address, string expected)
    {
        await using var node = Start(S1);
        using var client = await RawClient.Connect(node);

        await client.GetStream().WriteAsync(
            RawClient.EncodeHello(hello => hello.MergeFrom(new Proto.Hello { From = id, Addresses = { address } })));

        Assert.Contains(expected, (await node.WaitForEvent<TransportEvent.Rejected>()).Detail, StringComparison.Ordinal);
        Assert.Empty(node.Transport.PeerAddresses);
    }

    [Fact]
    public async Task Unknown_node_needs_a_certificate_for_its_own_id()
    {
        await using var node = Start(CreateOptions(S1) with { Tls = TestCertificates.CreateTlsOptions(S1), HandshakeTimeout = MaxWait });
        var hello = Handshake.CreateHello(TestClusterId, S2, S1);
        hello.Addresses.Add("localhost:7000");
        var tls = new TlsAuthenticator(TestCertificates.CreateTlsOptions(S3), TestClusterId, TimeProvider.System);
        using var socket = new OutboundSocket(node.Transport.LocalEndPoint, TransportPlatform.Default, peerThread);
        await peerThread.Run(() => socket.ConnectAsync(default));

        await Assert.ThrowsAsync<ConnectionRejectedException>(() => peerThread.Run(() => socket.HandshakeAsync(hello, tls, default)));

        Assert.False(node.Transport.IsKnownNode(S2));
    }

    [Fact]
    public async Task Address_from_the_log_that_needs_TLS_is_reported_and_not_used()
    {
        await using var node = Start(S1);

        node.Transport.SetMembers(RouteToS2("10.0.0.2:7000"), []);

        Assert.Contains("AllowPlaintext", (await node.WaitForEvent<TransportEvent.OperationFailed>()).Detail, StringComparison.Ordinal);
        Assert.False(node.Transport.IsKnownNode(S2));
    }

    [Theory]
    [InlineData(TimeSpan.TicksPerHour, 10)]
    [InlineData(1, 11)]
    public async Task Temporary_peers_are_limited_and_only_old_ones_make_room(long graceTicks, ulong expectedOldest)
    {
        var table = CreateTable(new(graceTicks));

        for (ulong i = 0; i <= PeerTable.MaxTemporaryPeers; i++) table.Admit(new(10 + i), ["127.0.0.1:1"]);
        await table.CloseAsync();

        Assert.Equal((PeerTable.MaxTemporaryPeers, expectedOldest), (table.All.Length, table.All[0].Id.Value));
    }

    [Fact]
    public async Task Only_members_and_connected_nodes_outlast_the_grace_period()
    {
        var table = CreateTable(Short);
        table.Configure(S3, FreePorts.GetEndPoint());
        table.SetMembers(RouteToS2("127.0.0.1:1"), removed: NodeSet.Of(S3));
        table.Admit(new(4), ["127.0.0.1:1"]);
        table.Admit(new(5), ["127.0.0.1:1"]);

        table.Check(Environment.TickCount64 + 1_000, hasInbound: node => node.Value == 5);
        await table.CloseAsync();

        Assert.Equal([S2, new(5)], table.All.Select(peer => peer.Id));
    }

    [Fact]
    public async Task Removed_member_that_is_no_longer_dialled_is_answered_when_it_returns()
    {
        var address = FreePorts.GetEndPoint();
        await using var node = Start(CreateOptions(S1) with { UnresponsivePeerTimeout = Short });
        node.Transport.AddPeer(S2, address);
        node.Transport.SetMembers([], removed: NodeSet.Of(S2));
        await Observable.Interval(Short / 10).FirstAsync(_ => node.Transport.PeerAddresses.Count == 0).Timeout(MaxWait);

        await using var removed = Start(S2, address.Port);
        removed.Transport.AddPeer(S1, node.Transport.LocalEndPoint);

        await node.WaitForConnection(S2);
    }

    [Fact]
    public async Task Copy_at_the_previous_address_does_not_keep_the_connection()
    {
        await using var node = Start(Announcing(S1) with { HandshakeTimeout = Short });
        await using var copy = Start(Announcing(S2));
        await using var moved = Start(Announcing(S2));
        node.Transport.AddPeer(S2, copy.Transport.LocalEndPoint);
        await node.WaitForConnection(S2);

        node.Transport.SetMembers(RouteToS2(moved.Transport.Address!), []);

        await node.WaitForEvent<TransportEvent.Connected>(connected => connected.RemoteEndPoint.Equals(moved.Transport.LocalEndPoint));
    }

    private static Map<Ascending<NodeId>, NodeId, MemberRoute> RouteToS2(string address) =>
        NodeMap.Of((S2, new MemberRoute(Seq1(address), true, Seq1(address))));

    private static TcpTransportOptions Announcing(NodeId node, string? address = null)
    {
        var listen = FreePorts.GetEndPoint();
        return CreateOptions(node, listen.Port) with
        {
            Peers = new Dictionary<NodeId, EndPoint> { [node] = PeerAddress.Parse(address ?? $"{listen}")! },
        };
    }

    private PeerTable CreateTable(TimeSpan grace)
    {
        var (options, monitor) = (CreateOptions(S1) with { UnresponsivePeerTimeout = grace }, new TransportMonitor());
        return new(
            options, monitor, new(), (node, address) => new(options, node, address, null, monitor, new(() => { }), peerThread), _ => { });
    }
}
