using System.Collections.Generic;
using System.Linq;
using System.Net;
using System.Threading.Tasks;
using static RxRaft.Tests.TestTransport;
using static RxRaft.Tests.VirtualNetwork;

namespace RxRaft.Tests;

/// <summary>To which nodes a transport connects, and where.</summary>
public sealed class PeerTableTests
{
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(500);

    private readonly VirtualNetwork network = new();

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
    public void Node_without_its_own_entry_is_answered_where_it_listens()
    {
        var newMember = network.Start(S1);

        network.Start(S2).Transport.AddPeer(S1, GetAddress(S1));

        network.RunUntilConnected(newMember, S2);
        Assert.Equal($"{GetAddress(S2)}", newMember.Transport.PeerAddresses[S2]);
    }

    [Fact]
    public void Node_that_listens_on_all_interfaces_needs_its_own_entry()
    {
        var options = CreateOptions(S1) with { Listen = new(IPAddress.Any, 7000), AllowPlaintext = true };

        Assert.Contains("Peers lacks S1 itself", Assert.Throws<ArgumentException>(options.Validate).Message, StringComparison.Ordinal);
    }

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
        using var tls = SocketNetwork.Default.StartTls(new(TestCertificates.CreateTlsOptions(S3), TestClusterId, "test"));

        var failure = await Assert.ThrowsAsync<ConnectFailedException>(() => SocketNetwork.Default.ConnectOnceAsync<WelcomedConnection>(
            node.Transport.LocalEndPoint, MaxWait, dialed => OutboundHandshake.Begin(dialed, hello, tls), default));

        Assert.Equal(Some((int)ConnectionRejectionReason.WrongCertificate), failure.Failures.Head.RejectionReason);
        Assert.False(node.Transport.IsKnownNode(S2));
    }

    [Fact]
    public void Address_from_the_log_that_needs_TLS_is_reported_and_not_used()
    {
        var node = network.Start(CreateOptions(S1));

        node.Transport.SetMembers(RouteToS2("10.0.0.2:7000"), []);
        network.Run(2_000);

        Assert.Contains("AllowPlaintext", Assert.Single(node.GetEvents<TransportEvent.OperationFailed>()).Detail, StringComparison.Ordinal);
        Assert.False(node.Transport.IsKnownNode(S2));
    }

    [Fact]
    public void Only_members_and_connected_nodes_outlast_the_grace_period()
    {
        var node = network.Start(GetOptions(S1) with { UnresponsivePeerTimeout = Short });
        node.Transport.AddPeer(S3, Nowhere);
        node.Transport.SetMembers(RouteToS2($"{Nowhere}"), removed: NodeSet.Of(S3));
        ConnectAs(4).Dispose();
        ConnectAs(5);
        network.Run(400);
        Assert.Equal([S1, S2, S3, new(4), new(5)], node.Transport.PeerAddresses.Keys.Order());

        network.Run(600);

        Assert.Equal([S1, S2, new(5)], node.Transport.PeerAddresses.Keys.Order());
    }

    [Fact]
    public void Removed_member_that_is_no_longer_dialled_is_answered_when_it_returns()
    {
        var node = network.Start(GetOptions(S1) with { UnresponsivePeerTimeout = Short });
        node.Transport.AddPeer(S2, GetAddress(S2));
        node.Transport.SetMembers([], removed: NodeSet.Of(S2));
        Assert.Equal(1_000, network.RunUntil(() => !node.Transport.PeerAddresses.ContainsKey(S2)));

        network.Start(S2).Transport.AddPeer(S1, GetAddress(S1));

        Assert.Equal(3, network.RunUntilConnected(node, S2));
    }

    [Fact]
    public void Copy_at_the_previous_address_does_not_keep_the_connection()
    {
        var (node, copy, moved) = (network.Start(Announcing(S1)), network.Start(Announcing(S2)), network.Start(Announcing(S2)));
        node.Transport.AddPeer(S2, copy.Transport.LocalEndPoint);
        network.RunUntilConnected(node, S2);

        node.Transport.SetMembers(RouteToS2((string)moved.Transport.Address), []);

        // At the first check after the handshake timeout.
        Assert.Equal(2_500, network.RunUntil(() => node.Transport.PeerAddresses[S2] == moved.Transport.Address));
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

    private SimulatedSocket ConnectAs(ulong node) =>
        network.Connect(RawClient.EncodeHello(hello => hello.MergeFrom(new Proto.Hello { From = node, Addresses = { $"{Nowhere}" } })));
}
