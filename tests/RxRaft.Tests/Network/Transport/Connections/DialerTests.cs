using System.Linq;
using System.Net;
using System.Net.Sockets;
using static RxRaft.Tests.TestTransport;
using static RxRaft.Tests.VirtualNetwork;

namespace RxRaft.Tests;

/// <summary>When and where a transport tries to connect, in virtual time.</summary>
public sealed class DialerTests
{
    private static readonly TimeSpan Never = TimeSpan.FromHours(1);
    private static readonly IPAddress Host = GetAddress(S2).Address, OtherHost = GetAddress(S3).Address, V6 = IPAddress.Parse("fd00::1");
    private static readonly TcpTransportOptions EndlessBackoff =
        GetOptions(S1) with { MinReconnectDelay = Never, MaxReconnectDelay = Never };
    private static readonly TcpTransportOptions OneAttempt = GetOptions(S1) with { KeepAliveInterval = Never };

    private readonly VirtualNetwork network = new();

    [Fact]
    public void Unreachable_peer_is_tried_again_without_backing_off_and_reported_once()
    {
        var node = Dial(GetAddress(S2), EndlessBackoff);

        network.Run(199);

        Assert.Equal([0, 50, 100, 150], network.Attempts.Select(attempt => attempt.Time));
        Assert.Equal(4, node.Transport.Counters.FailedConnectionAttempts);
        Assert.Single(node.GetEvents<TransportEvent.ConnectFailed>());
    }

    [Fact]
    public void Attempts_back_off_if_the_peer_accepts_them_but_completes_no_handshake()
    {
        var relay = new SimulatedRelay(network.Stranger, Port, network.StartPeer().Transport.LocalEndPoint);
        var node = Dial(relay.Address, EndlessBackoff with { UnresponsivePeerTimeout = 3 * EndlessBackoff.KeepAliveInterval });
        network.RunUntilConnected(node, S2);

        relay.HoldAll();
        network.Run(5_000);

        Assert.Equal(1 + 3 + 1, relay.AcceptedConnections);     // the connection, the quick attempts, and the one that backs off
    }

    [Fact]
    public void Attempts_back_off_at_once_if_the_peer_no_longer_trusts_the_certificate()
    {
        var (peer, node) = (network.StartPeer(useTls: true), Dial(GetAddress(S2), EndlessBackoff, useTls: true));
        network.RunUntilConnected(node, S2);

        peer.Process.Tls!.Renew(isTrusted: _ => false);
        network.Run(5_000);

        Assert.Equal(1, node.Transport.Counters.FailedConnectionAttempts);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(60_000)]
    public void Attempts_share_a_running_or_recent_lookup(int lookupTime)
    {
        var lookups = 0;
        network.Sockets.GetLookupDelay = _ =>
        {
            lookups++;
            return TimeSpan.FromMilliseconds(lookupTime);
        };
        Dial(Name(Host));

        network.Run(lookupTime == 1 ? 999 : 3_000);

        Assert.Equal(2, lookups);       // one for each family
    }

    [Fact]
    public void Address_that_is_added_to_a_name_is_found_when_the_answer_has_expired()
    {
        network.StartPeer();
        var node = Dial(Name(V6));
        network.Run(10);

        Name(V6, Host);

        network.RunUntilConnected(node, S2);
        Assert.Equal((1_052, Host), network.Attempts[^1]);
    }

    [Fact]
    public void Name_is_resolved_again_after_its_address_has_stopped_working()
    {
        var (peer, node) = (network.StartPeer(), Dial(Name(Host)));
        network.Run(2_010);

        peer.Process.Kill();
        network.StartPeer(OtherHost);
        Name(OtherHost);
        network.Run(10);

        Assert.Equal([(1, Host), (2_011, OtherHost)], network.Attempts);
        Assert.True(node.Transport.IsReachable(S2));
    }

    [Fact]
    public void Families_take_turns_and_the_address_that_worked_comes_first()
    {
        var peer = network.StartPeer(OtherHost);
        Dial(Name(Nowhere.Address, Host, OtherHost, V6, IPAddress.Parse("fd00::2")));
        network.Run(20);

        peer.Process.OpenSockets.Single(socket => socket.LocalEndPoint.Port == Port).Abort();
        network.Run(20);

        Assert.Equal(
            "fd00::1 10.0.0.200 fd00::2 10.0.0.2 10.0.0.3 10.0.0.3", string.Join(' ', network.Attempts.Select(attempt => attempt.Host)));
    }

    [Fact]
    public void Answer_that_comes_after_the_timeout_is_used_by_a_later_attempt()
    {
        network.Sockets.GetLookupDelay = _ => TimeSpan.FromSeconds(3);
        var node = Dial(new DnsEndPoint(Name(Host).Host, Port, AddressFamily.InterNetwork));

        network.Run(3_010);

        var failures = node.GetEvents<TransportEvent.ConnectFailed>();
        Assert.Equal("Lookup of the IPv4 addresses: No answer within 2 s", failures[0].Detail);
        Assert.StartsWith("TCP handshake with 10.0.0.2:7000: ", failures[1].Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, "RxRaft")]
    [InlineData(true, "TLS")]
    public void Error_names_each_address_and_its_step(bool useTls, string step)
    {
        network.Cut(V6);
        using var silent = network.Sockets.StartProcess(Host).Listen(GetAddress(S2), backlog: 1);
        var node = Dial(Name(V6, Host, OtherHost), OneAttempt, useTls);

        network.Run(3_000);

        var refused = new SocketException((int)SocketError.ConnectionRefused).Message;
        Assert.Equal(
            $"{step} handshake with 10.0.0.2:7000: No answer within 2 s; TCP handshake with 10.0.0.3:7000: {refused}; "
            + "TCP handshake with [fd00::1]:7000: No answer within 2 s",
            Assert.Single(node.GetEvents<TransportEvent.ConnectFailed>()).Detail);
    }

    /// <summary>Gives the name of S2 these addresses.</summary>
    private DnsEndPoint Name(params IPAddress[] hosts)
    {
        network.Sockets.Names["peer"] = hosts;
        return new("peer", Port);
    }

    private TestTransport Dial(EndPoint address, TcpTransportOptions? options = null, bool useTls = false)
    {
        var node = network.Start(options ?? GetOptions(S1), useTls);
        node.Transport.AddPeer(S2, address);
        return node;
    }
}
