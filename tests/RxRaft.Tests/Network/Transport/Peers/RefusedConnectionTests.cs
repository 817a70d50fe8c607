using System.Collections.Concurrent;
using System.Linq;
using System.Net;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading.Tasks;
using static RxRaft.Tests.TestTransport;
using static RxRaft.Tests.VirtualNetwork;

namespace RxRaft.Tests;

/// <summary>The transport reports at once that the process of a peer has ended.</summary>
public sealed class RefusedConnectionTests
{
    private static readonly RaftMessage Heartbeat = NodeHarness.CreateHeartbeat(term: 1, round: 1);
    private static readonly TimeSpan Never = TimeSpan.FromHours(1);
    private static readonly TcpTransportOptions Eager = CreateOptions(S1) with { KeepAliveInterval = TimeSpan.FromMilliseconds(5) };

    /// <summary>Every backoff before an attempt to connect is endless.</summary>
    private static readonly TcpTransportOptions WithoutTimers = CreateOptions(S1) with
    {
        KeepAliveInterval = Never,
        MinReconnectDelay = Never,
        MaxReconnectDelay = Never,
        HandshakeTimeout = Never,
    };

    private readonly ConcurrentQueue<NodeId> reports = [];
    private readonly VirtualNetwork network = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Lost_peer_is_reported_without_a_backoff(bool useTls)
    {
        await using var node = Start(WithoutTimers with { Tls = useTls ? TestCertificates.CreateTlsOptions(S1) : null });
        var options = CreateOptions(S2, FreePorts.GetEndPoint().Port);
        await using var peer = StartPeer(options with { Tls = useTls ? TestCertificates.CreateTlsOptions(S2) : null });
        node.Transport.AddPeer(S2, peer.Transport.LocalEndPoint);
        await node.WaitForConnection(S2);
        var report = WaitForReport(node);

        await peer.DisposeAsync();

        Assert.Equal(S2, await report);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Lost_peer_whose_port_closes_last_is_reported_without_a_backoff(bool useTls)
    {
        var (peer, node) = (network.StartPeer(useTls: useTls), StartVirtualNode(useTls));
        network.RunUntilConnected(node, S2);

        peer.Process.Kill();
        using (network.Sockets.StartProcess(peer.Process.Host).Listen(GetAddress(S2), backlog: 1)) network.Run(5);

        Assert.Equal(1, network.RunUntil(() => !reports.IsEmpty));
    }

    [Fact]
    public async Task Refusal_is_reported_although_the_last_address_of_the_host_has_no_route()
    {
        IPAddress[] addresses = [IPAddress.Loopback, IPAddress.Parse("224.0.0.1")];     // TCP has no route to a multicast address
        await using var node = Start(Eager with { AllowPlaintext = true, Network = new SocketNetwork { LookUp = _ => addresses } });
        using var subscription = node.Transport.RefusedConnections.Subscribe(reports.Enqueue);
        var port = FreePorts.GetEndPoint().Port;
        node.Transport.AddPeer(S2, new DnsEndPoint("peer", port));

        await using (StartPeer(CreateOptions(S2, port))) await node.WaitForConnection(S2);
        await WaitForFailedAttempts(node);

        Assert.Equal([S2], reports);
    }

    [Fact]
    public void Repeated_request_to_connect_does_not_count_as_a_long_round_trip()
    {
        var accepted = new Links.SilentRefusal(RoundTrip: TimeSpan.FromMilliseconds(1_000), MonotonicTime.Zero);

        Assert.Equal(TimeSpan.FromMilliseconds(3), accepted.OnConnected(TimeSpan.FromMilliseconds(1_003)).RoundTrip);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    public void Lost_peer_is_reported_early_and_once_although_refusals_are_slow(int portClosesAfter)
    {
        network.Sockets.RefusalDelay = TimeSpan.FromSeconds(1);
        var (peer, node) = (network.StartPeer(), StartVirtualNode());
        network.RunUntilConnected(node, S2);

        peer.Process.Kill();
        using (network.Sockets.StartProcess(peer.Process.Host).Listen(GetAddress(S2), backlog: 1)) network.Run(portClosesAfter);

        Assert.InRange(network.RunUntil(() => !reports.IsEmpty), 25, 30);
        network.Run(1_500);
        Assert.Equal([S2], reports);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(100)]
    public void Running_peer_whose_connections_are_reset_is_not_reported(int latency)
    {
        network.Sockets.GetPath(GetAddress(S1).Address, GetAddress(S2).Address).Latency = TimeSpan.FromMilliseconds(latency);
        var (peer, node) = (network.StartPeer(), StartVirtualNode());
        network.RunUntilConnected(node, S2);

        foreach (var socket in peer.Process.OpenSockets.ToList()) socket.Abort();
        network.Run(1_000);

        Assert.Equal((true, 0), (node.Transport.IsReachable(S2), reports.Count));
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

    private TestTransport StartVirtualNode(bool useTls = false)
    {
        var node = network.Start(S1, useTls);
        node.Transport.RefusedConnections.Subscribe(reports.Enqueue);
        node.Transport.AddPeer(S2, GetAddress(S2));
        return node;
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
