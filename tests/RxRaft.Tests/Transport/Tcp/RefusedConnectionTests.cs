using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading;
using System.Threading.Tasks;
using static RxRaft.Tests.TestTransport;

namespace RxRaft.Tests;

/// <summary>The transport reports at once that the process of a peer has ended.</summary>
public sealed class RefusedConnectionTests
{
    private static readonly RaftMessage Heartbeat = NodeHarness.CreateHeartbeat(term: 1, round: 1);
    private static readonly TimeSpan Never = TimeSpan.FromHours(1);
    private static readonly TcpTransportOptions Eager = CreateOptions(S1) with { KeepAliveInterval = TimeSpan.FromMilliseconds(5) };

    /// <summary>Every pause before an attempt to connect is endless.</summary>
    private static readonly TcpTransportOptions WithoutTimers = CreateOptions(S1) with
    {
        KeepAliveInterval = Never,
        MinReconnectDelay = Never,
        MaxReconnectDelay = Never,
        HandshakeTimeout = Never,
    };

    private readonly ConcurrentQueue<NodeId> reports = [];

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public async Task Lost_peer_is_reported_without_a_pause(bool useTls, bool listenerClosesLast)
    {
        await using var node = Start(WithoutTimers with { Tls = useTls ? TestCertificates.CreateTlsOptions(S1) : null });
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        await using var peer = StartPeer(CreateOptions(S2) with
        {
            Tls = useTls ? TestCertificates.CreateTlsOptions(S2) : null,
            Platform = new() { AcceptSocket = (_, cancellationToken) => listener.AcceptSocketAsync(cancellationToken).AsTask().Result },
        });
        node.Transport.AddPeer(S2, listener.LocalEndpoint);
        await node.WaitForConnection(S2);
        var report = WaitForReport(node);

        if (!listenerClosesLast) listener.Stop();
        await peer.DisposeAsync();
        if (listenerClosesLast) await WaitUntil(listener.Pending);
        listener.Stop();

        Assert.Equal(S2, await report);
    }

    [Fact]
    public async Task Refusal_is_reported_although_the_last_address_of_the_host_has_no_route()
    {
        IPAddress[] addresses = [IPAddress.Loopback, IPAddress.Parse("224.0.0.1")];     // TCP has no route to a multicast address
        await using var node = Start(Eager with { AllowPlaintext = true, Platform = new() { Resolve = _ => Task.FromResult(addresses) } });
        using var subscription = node.Transport.RefusedConnections.Subscribe(reports.Enqueue);
        var port = FreePorts.GetEndPoint().Port;
        node.Transport.AddPeer(S2, new DnsEndPoint("peer", port));

        await using (StartPeer(CreateOptions(S2, port))) await node.WaitForConnection(S2);
        await WaitForFailedAttempts(node);

        Assert.Equal([S2], reports);
    }

    [Fact]
    public async Task Refused_first_connection_is_not_reported()
    {
        await using var node = Start(Eager);
        using var subscription = node.Transport.RefusedConnections.Subscribe(reports.Enqueue);

        node.Transport.AddPeer(S2, FreePorts.GetEndPoint());
        await WaitForFailedAttempts(node);

        Assert.Empty(reports);
    }

    [Fact]
    public async Task Each_loss_is_reported_once_even_if_the_observer_throws()
    {
        await using var node = Start(Eager);
        using var subscription = node.Transport.RefusedConnections.Subscribe(reports.Enqueue);
        using var failing = node.Transport.RefusedConnections.Subscribe(_ => throw new InvalidOperationException());
        var address = FreePorts.GetEndPoint();
        node.Transport.AddPeer(S2, address);

        for (var loss = 1; loss <= 2; loss++)
        {
            await using (StartPeer(CreateOptions(S2, address.Port))) await node.WaitForConnection(S2, times: loss);
            await WaitForFailedAttempts(node);
        }

        Assert.Equal([S2, S2], reports);
    }

    [Fact]
    public async Task Report_follows_the_last_message_of_the_peer()
    {
        await using var node = Start(Eager);
        await using var peer = Start(S2, FreePorts.GetEndPoint().Port);
        ConnectAll(node, peer);
        await Task.WhenAll(node.WaitForConnection(S2), peer.WaitForConnection(S1));
        using var work = new BlockingWork();
        using var subscription = node.Transport.Received.Subscribe(_ => work.Run());
        var report = WaitForReport(node);
        peer.Send(S1, Heartbeat);
        await WaitUntil(() => node.ReceivedMessages.Count > 0);

        await peer.DisposeAsync();
        await WaitForFailedAttempts(node);
        var wasEarly = report.IsCompleted;
        work.Release();

        Assert.Equal((false, S2), (wasEarly, await report));
    }

    [Fact]
    public async Task Only_the_first_of_several_short_connections_is_redialled_at_once()
    {
        await using var peer = StartPeer(CreateOptions(S2));
        using var thread = new SocketThread("test");
        await using var connector = new PeerConnector(WithoutTimers, S2, peer.Transport.LocalEndPoint, null, new(), thread);

        Assert.True(await Redial(MaxWait));
        Assert.False(await Redial(TimeSpan.FromMilliseconds(200)));

        async Task<bool> Redial(TimeSpan maxWait)
        {
            using var timeout = new CancellationTokenSource(maxWait);
            connector.OnConnectionEnded(lifetime: TimeSpan.Zero);
            using var connection = await thread.Run(() => connector.ConnectAsync(() => true, timeout.Token));
            return connection is not null;
        }
    }

    private static TestTransport StartPeer(TcpTransportOptions options)
    {
        var peer = Start(options with { HandshakeTimeout = Never });
        peer.Transport.AddPeer(S1, FreePorts.GetEndPoint());
        return peer;
    }

    private static Task<NodeId> WaitForReport(TestTransport node) =>
        node.Transport.RefusedConnections.FirstAsync().Timeout(MaxWait).ToTask();

    private static Task WaitForFailedAttempts(TestTransport node)
    {
        var before = node.Transport.Counters.FailedConnectionAttempts;
        return WaitUntil(() => node.Transport.Counters.FailedConnectionAttempts > before + 4);
    }

    private static async Task WaitUntil(Func<bool> condition) =>
        await Observable.Interval(TimeSpan.FromMilliseconds(5)).FirstAsync(_ => condition()).Timeout(MaxWait);
}
