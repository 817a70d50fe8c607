using System.Collections.Concurrent;
using System.Linq;
using System.Reactive.Linq;
using System.Threading.Tasks;
using static RxRaft.Tests.TestCertificates;
using static RxRaft.Tests.TestTransport;

namespace RxRaft.Tests;

/// <summary>What happens to open connections when certificates change or expire.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class CertificateRenewalTests
{
    private static readonly RaftMessage Message = new RaftMessage.TimeoutNow(new(1), new(2));

    private readonly ShiftedClock clock = new();

    [Fact]
    public async Task Authority_is_replaced_without_a_rejected_or_refused_connection()
    {
        await using var node1 = StartNode(S1, TrustBoth(CreateTlsOptions(S1)));
        await using var node2 = StartNode(S2, TrustBoth(CreateTlsOptions(S2)));
        var refusals = new ConcurrentQueue<NodeId>();
        using var subscription = node1.Transport.RefusedConnections.Merge(node2.Transport.RefusedConnections).Subscribe(refusals.Enqueue);
        await Connect(node1, node2);
        var (new1, new2) = (CreateTlsOptions(S1, OtherAuthority), CreateTlsOptions(S2, OtherAuthority));

        await Renew(node1, TrustBoth(new1), node2, connections: 2);
        await Renew(node2, TrustBoth(new2), node1, connections: 2);
        await Renew(node1, new1, node2, connections: 3);
        await Renew(node2, new2, node1, connections: 3);

        node1.Send(S2, Message);
        await node2.WaitForMessage(Message);
        Assert.Empty(refusals);
        Assert.DoesNotContain(
            [.. node1.RaisedEvents, .. node2.RaisedEvents], raised => raised is TransportEvent.Rejected
            {
                Reason: ConnectionRejectionReason.TlsFailed,
            });
    }

    [Fact]
    public async Task No_message_is_lost_or_reordered_when_a_connection_moves_over()
    {
        await using var node1 = StartNode(S1, CreateTlsOptions(S1));
        await using var node2 = StartNode(S2, CreateTlsOptions(S2));
        await Connect(node1, node2);
        RaftMessage[] messages = [.. Enumerable.Range(1, 300).Select(term => new RaftMessage.TimeoutNow(new((ulong)term), new(1)))];
        using var betweenConnections = node1.Transport.SynchronousEvents.OfType<TransportEvent.Disconnected>().Take(1)
            .Subscribe(_ => node1.Send(S2, messages[100..200]));

        node1.Send(S2, messages[..100]);
        await Renew(node1, CreateTlsOptions(S1), node2, connections: 2);
        node1.Send(S2, messages[200..]);

        await node2.WaitForMessage(messages[^1]);
        Assert.Equal(messages, node2.ReceivedMessages.Select(received => received.Message));
    }

    [Fact]
    public async Task Old_connection_stays_in_use_while_the_peer_rejects_the_new_certificate()
    {
        await using var node1 = StartNode(S1, CreateTlsOptions(S1));
        await using var node2 = StartNode(S2, CreateTlsOptions(S2));
        await Connect(node1, node2);

        node1.Transport.UpdateTls(TrustBoth(CreateTlsOptions(S1, OtherAuthority)));
        await node2.WaitForEvent<TransportEvent.Rejected>(rejected => rejected.Reason == ConnectionRejectionReason.TlsFailed);
        node1.Send(S2, Message);
        await node2.WaitForMessage(Message);

        node2.Transport.UpdateTls(TrustBoth(CreateTlsOptions(S2)));
        await node1.WaitForConnection(S2, times: 2);
    }

    [Theory]
    [InlineData("PartialChain|UntrustedRoot")]
    [InlineData("NotTimeValid")]
    public async Task Connections_in_both_directions_end_when_the_peer_is_no_longer_trusted(string cause)
    {
        await using var node1 = StartNode(S1, TrustBoth(CreateTlsOptions(S1)), handshakeSeconds: 1);
        await using var node2 = StartNode(S2, TrustBoth(CreateTlsOptions(S2, OtherAuthority, validDays: 1)));
        await Connect(node1, node2);

        if (cause == "NotTimeValid") clock.Days = 2;
        else node1.Transport.UpdateTls(CreateTlsOptions(S1));

        var inbound = await node1.WaitForEvent<TransportEvent.Rejected>(
            rejected => rejected is { Peer.IsSome: true, Reason: ConnectionRejectionReason.TlsFailed });
        var outbound = await node1.WaitForEvent<TransportEvent.Disconnected>(ended => ended.Direction == ConnectionDirection.Outbound);
        Assert.All([inbound.Detail, outbound.Detail], detail => Assert.Matches($"CN=S2 .issuer CN=theirs.*({cause})", detail));
    }

    [Fact]
    public async Task Connection_to_a_renewed_peer_is_replaced_when_its_old_certificate_expires()
    {
        await using var node1 = StartNode(S1, CreateTlsOptions(S1));
        await using var node2 = StartNode(S2, CreateTlsOptions(S2, TrustedAuthority, validDays: 1));
        await Connect(node1, node2);
        await Renew(node2, CreateTlsOptions(S2), node1, connections: 2);

        clock.Days = 2;

        var outbound = await node1.WaitForEvent<TransportEvent.Disconnected>(ended => ended.Direction == ConnectionDirection.Outbound);
        Assert.Equal("A connection with the current certificates replaces this one", outbound.Detail);
    }

    private static TlsOptions TrustBoth(TlsOptions options) => options with { CertificateAuthorities = [TrustedAuthority, OtherAuthority] };

    private static Task Connect(TestTransport node1, TestTransport node2)
    {
        ConnectAll(node1, node2);
        return Task.WhenAll(node1.WaitForConnection(S2), node2.WaitForConnection(S1));
    }

    private static async Task Renew(TestTransport node, TlsOptions options, TestTransport peer, int connections)
    {
        node.Transport.UpdateTls(options);
        await node.WaitForConnection(peer.Transport.NodeId, connections);
        await peer.WaitForEvent<TransportEvent.Connected>(opened => opened.Direction == ConnectionDirection.Inbound && --connections == 0);
    }

    /// <summary>Starts a node that does not replace a connection only because the machine is slow.</summary>
    private TestTransport StartNode(NodeId self, TlsOptions tls, int handshakeSeconds = 20) => Start(CreateOptions(self) with
    {
        Tls               = tls,
        HandshakeTimeout  = TimeSpan.FromSeconds(handshakeSeconds),
        KeepAliveInterval = TimeSpan.FromSeconds(1),
        Network           = new SocketNetwork { Clock = clock, CertificateCheckInterval = TimeSpan.FromMilliseconds(10) },
    });
}
