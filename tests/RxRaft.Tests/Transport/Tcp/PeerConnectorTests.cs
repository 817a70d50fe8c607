using System.Net;
using System.Threading;
using System.Threading.Tasks;
using static RxRaft.Tests.TestTransport;

namespace RxRaft.Tests;

/// <summary>Frequent attempts to connect must not overload the other side.</summary>
public sealed class PeerConnectorTests : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan Never = TimeSpan.FromHours(1);

    private static readonly TcpTransportOptions Options = CreateOptions(S1) with
    {
        KeepAliveInterval = Interval,
        HandshakeTimeout = Never,
        MinReconnectDelay = Never,
        MaxReconnectDelay = Never,
    };

    private readonly TransportMonitor monitor = new();
    private readonly SocketThread thread = new("test");

    public void Dispose() => thread.Dispose();

    [Fact]
    public async Task Attempts_back_off_if_the_peer_accepts_them_but_completes_no_handshake()
    {
        await using var peer = StartPeer();
        using var relay = new Relay(peer.Transport.LocalEndPoint);
        await using var connector = new PeerConnector(
            Options with { UnresponsivePeerTimeout = 3 * Interval }, S2, relay.Address, null, monitor, thread);
        await Connect(connector);

        relay.BreakAllConnections();
        await FailToConnect(connector);

        Assert.InRange(relay.AcceptedConnections, 1, 20);
    }

    [Fact]
    public async Task Attempts_back_off_at_once_if_the_peer_no_longer_trusts_the_certificate()
    {
        var (address, peerTls) = (FreePorts.GetEndPoint(), TestCertificates.CreateTlsOptions(S2));
        await using var connector = new PeerConnector(
            Options, S2, address, new(TestCertificates.CreateTlsOptions(S1), TestClusterId, TimeProvider.System), monitor, thread);
        await using (StartPeer(address.Port, peerTls)) await Connect(connector);

        await using var peer = StartPeer(address.Port, new(peerTls.Certificate, [TestCertificates.OtherAuthority]));
        using var firstFailure = new CancellationTokenSource(MaxWait);
        using (monitor.Events.Subscribe(_ => firstFailure.Cancel())) await TryConnect(connector, firstFailure.Token);
        var failures = monitor.Counters.FailedConnectionAttempts;
        await FailToConnect(connector);

        Assert.Equal(failures, monitor.Counters.FailedConnectionAttempts);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Attempts_share_a_running_or_recent_lookup(bool isAnswered)
    {
        var (answer, lookups) = (new TaskCompletionSource<IPAddress[]>(), 0);
        if (isAnswered) answer.SetResult([IPAddress.Loopback]);
        var options = Options with { MaxReconnectDelay = isAnswered ? Never : Interval, Platform = new() { Resolve = Resolve } };
        await using var connector = new PeerConnector(
            options, S2, new DnsEndPoint("peer", FreePorts.GetEndPoint().Port), null, monitor, thread);

        await FailToConnect(connector);

        Assert.Equal(options.Platform.SupportsIPv6 ? 2 : 1, lookups);

        Task<IPAddress[]> Resolve(DnsEndPoint name)
        {
            lookups++;
            return answer.Task;
        }
    }

    [Fact]
    public async Task Address_that_is_added_to_a_name_is_found()
    {
        await using var peer = StartPeer();
        IPAddress[] addresses = [IPAddress.IPv6Loopback];       // the peer does not listen there
        using var subscription = monitor.Events.Subscribe(_ => addresses = [IPAddress.IPv6Loopback, IPAddress.Loopback]);
        var options = CreateOptions(S1) with { HandshakeTimeout = Never, Platform = new() { Resolve = _ => Task.FromResult(addresses) } };
        await using var connector = new PeerConnector(
            options, S2, new DnsEndPoint("peer", peer.Transport.LocalEndPoint.Port), null, monitor, thread);

        await Connect(connector);
    }

    [Fact]
    public async Task Name_is_resolved_again_after_its_address_has_stopped_working()
    {
        var (port, host) = (FreePorts.GetEndPoint().Port, IPAddress.Loopback);
        var options = CreateOptions(S1) with { Platform = new() { Resolve = _ => Task.FromResult<IPAddress[]>([host]) } };
        await using var connector = new PeerConnector(options, S2, new DnsEndPoint("peer", port), null, monitor, thread);
        await using (StartPeer(port)) await Connect(connector);

        await using var moved = Start(CreateOptions(S2) with { Listen = new(IPAddress.Parse("127.0.0.2"), port) });
        moved.Transport.AddPeer(S1, FreePorts.GetEndPoint());
        using var subscription = monitor.Events.Subscribe(_ => host = moved.Transport.LocalEndPoint.Address);

        await Connect(connector);
    }

    private static TestTransport StartPeer(int port = 0, TlsOptions? tls = null)
    {
        var peer = Start(CreateOptions(S2, port) with { Tls = tls, HandshakeTimeout = Never });
        peer.Transport.AddPeer(S1, FreePorts.GetEndPoint());
        return peer;
    }

    private async Task Connect(PeerConnector connector)
    {
        using var timeout = new CancellationTokenSource(MaxWait);
        using var connection = await TryConnect(connector, timeout.Token);
        Assert.NotNull(connection);
    }

    private async Task FailToConnect(PeerConnector connector)
    {
        using var timeout = new CancellationTokenSource(60 * Interval);
        Assert.Null(await TryConnect(connector, timeout.Token));
    }

    private Task<OutboundConnection?> TryConnect(PeerConnector connector, CancellationToken cancellationToken) =>
        thread.Run(() => connector.ConnectAsync(() => true, cancellationToken));
}
