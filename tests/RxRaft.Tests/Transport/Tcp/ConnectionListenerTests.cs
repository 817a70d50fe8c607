using System.Collections.Generic;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.Threading;
using System.Threading.Tasks;
using static RxRaft.Tests.TestTransport;

namespace RxRaft.Tests;

/// <summary>The addresses at which a node listens, and the limits on the number of connections.</summary>
public sealed class ConnectionListenerTests
{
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
            Platform = supportsIPv6 ? new() : new() { SupportsIPv6 = false },
        });
        await using var peer = TestTransport.Start(CreateOptions(S2) with { Tls = TestCertificates.CreateTlsOptions(S2) });
        node.Transport.AddPeer(S2, FreePorts.GetEndPoint());
        peer.Transport.AddPeer(S1, new IPEndPoint(IPAddress.Parse(host), node.Transport.LocalEndPoint.Port));

        Assert.Equal(host, $"{((IPEndPoint)(await WaitForInboundConnection(node)).RemoteEndPoint).Address}");
        Assert.Equal(supportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any, node.Transport.LocalEndPoint.Address);
    }

    [Fact]
    public async Task Connections_that_send_nothing_take_no_place_among_the_handshakes()
    {
        await using var node = StartNode();
        var clients = await ConnectClients(node, 20);

        await using var peer = TestTransport.Start(S2);
        ConnectAll(node, peer);

        await WaitForInboundConnection(node);
        Assert.DoesNotContain(ConnectionRejectionReason.TooManyHandshakes, node.Transport.Counters.RejectedConnections.Keys);
        foreach (var client in clients) client.Dispose();
    }

    [Fact]
    public async Task New_connections_wait_for_running_handshakes_and_do_not_close_them()
    {
        var (threads, allPlacesTaken) = (0, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        await using var node = StartNode(platform: new()
        {
            StartThread = thread =>
            {
                if (++threads == 4) allPlacesTaken.SetResult();
                thread.Start();
            },
        });
        node.Transport.Clients.Handler = (_, _, _) => Task.CompletedTask;
        var hello = RawClient.EncodeHello(message => message.IsClient = true);
        var clients = await ConnectClients(node, 20);
        foreach (var client in clients) await client.GetStream().WriteAsync(hello.AsMemory(..1));
        await allPlacesTaken.Task.WaitAsync(MaxWait);

        // The node closes this one without a thread. Meanwhile it has had the time to start too many.
        using var last = await RawClient.Connect(node);
        var stream = last.GetStream();
        last.Client.Shutdown(SocketShutdown.Send);
        await stream.CopyToAsync(System.IO.Stream.Null).WaitAsync(MaxWait);
        Assert.Equal(4, threads);

        foreach (var client in clients) await client.GetStream().WriteAsync(hello.AsMemory(1..));
        var preface = new byte[Handshake.Preface.Length];
        foreach (var client in clients) await client.GetStream().ReadExactlyAsync(preface).AsTask().WaitAsync(MaxWait);
        Assert.Empty(node.Transport.Counters.RejectedConnections);
        foreach (var client in clients) client.Dispose();
    }

    [Fact]
    public async Task Stalled_handshakes_lose_their_places_to_connections_that_arrive_steadily()
    {
        await using var node = StartNode(handshakeTimeout: TimeSpan.FromSeconds(1));
        var clients = new List<TcpClient>();
        var evicted = node.WaitForEvent<TransportEvent.Rejected>(rejected =>
            rejected.Detail == "Closed to make room for a new connection: the handshake was not complete within 00:00:00.5000000");
        using var arrivals = new PeriodicTimer(TimeSpan.FromMilliseconds(40));
        while (!evicted.IsCompleted)
        {
            await arrivals.WaitForNextTickAsync();
            clients.Add(await RawClient.Connect(node));
            await clients[^1].GetStream().WriteAsync(RawClient.EncodeHello().AsMemory(..1));
        }

        await evicted;
        await using var peer = TestTransport.Start(S2);
        ConnectAll(node, peer);

        await WaitForInboundConnection(node);
        foreach (var client in clients) client.Dispose();
    }

    [Fact]
    public async Task Steady_handshakes_of_other_connections_do_not_postpone_the_timeout()
    {
        await using var node = StartNode(handshakeTimeout: TimeSpan.FromSeconds(0.3));
        node.Transport.Clients.Handler = (_, _, _) => Task.CompletedTask;
        var hello = RawClient.EncodeHello(message => message.IsClient = true);
        using var silent = await RawClient.Connect(node);
        using var stalled = await RawClient.Connect(node);
        await stalled.GetStream().WriteAsync(hello.AsMemory(..1));

        var closed = Task.WhenAll(RawClient.ReadUntilClosed(silent), RawClient.ReadUntilClosed(stalled));
        using var arrivals = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        while (!closed.IsCompleted)
        {
            await arrivals.WaitForNextTickAsync();
            using var client = await RawClient.Connect(node);
            await client.GetStream().WriteAsync(hello);
            await RawClient.ReadUntilClosed(client);
        }

        await closed;
        await node.WaitForEvent<TransportEvent.Rejected>(rejected => rejected.Reason == ConnectionRejectionReason.TimedOut);
    }

    [Fact]
    public async Task Only_the_oldest_waiting_connection_is_closed_when_there_is_one_too_many()
    {
        await using var node = StartNode(maxClients: 1);
        node.Transport.AddPeer(S2, FreePorts.GetEndPoint());
        var clients = await ConnectClients(node, 6);

        AssertTooManyHandshakes(
            "Closed to make room for a new connection: 5 were waiting for their handshakes", clients[0],
            await node.WaitForEvent<TransportEvent.Rejected>());
        await RawClient.ReadUntilClosed(clients[0]);
        await clients[1].GetStream().WriteAsync(RawClient.EncodeHello());
        await WaitForInboundConnection(node);
        Assert.Equal(1, node.Transport.Counters.RejectedConnections[ConnectionRejectionReason.TooManyHandshakes]);
        foreach (var client in clients) client.Dispose();
    }

    [Theory]
    [InlineData("1a 1b 1c", "1a")]
    [InlineData("1a 2a 3a", "1a")]
    [InlineData("1a 2a 2b", "2a")]
    [InlineData("1a 2a 3a 3b 2b 2c", "2a")]
    [InlineData("1a 2a 3a 3b 2b", "2a")]
    public void Oldest_connection_of_the_host_with_the_most_is_closed(string waiting, string closed) =>
        Assert.Equal(closed, HandshakeQueue.SelectToEvict(waiting.Split(' '), GetHost));

    [Theory]
    [InlineData("1a 1b", "1", "1b")]
    [InlineData("2a 2b 1a 1b", "1 1 2", "2b")]
    [InlineData("3a 2a 1a", "1 2", "3a")]
    public void Newest_connection_of_the_host_with_the_fewest_handshakes_is_next(string waiting, string running, string next) =>
        Assert.Equal(next, HandshakeQueue.SelectToStart(waiting.Split(' '), GetHost, running.Split(' ').Select(GetHost)));

    [Fact]
    public async Task Newer_connection_from_a_peer_replaces_the_older_one()
    {
        await using var node = StartNode();
        node.Transport.AddPeer(S2, FreePorts.GetEndPoint());
        using var older = await RawClient.Connect(node);
        await older.GetStream().WriteAsync(RawClient.EncodeHello());
        await WaitForInboundConnection(node);
        using var newer = await RawClient.Connect(node);
        await newer.GetStream().WriteAsync(RawClient.EncodeHello());

        var lost = await node.WaitForEvent<TransportEvent.Disconnected>(lost => lost.Direction == ConnectionDirection.Inbound);
        Assert.Equal("A newer connection from S2 replaced this one; if this repeats, two processes run as S2", lost.Detail);
    }

    /// <summary>Starts a node that allows four handshakes at the same time. By default they do not time out during a test.</summary>
    private static TestTransport StartNode(TimeSpan? handshakeTimeout = null, int maxClients = 100, TransportPlatform? platform = null) =>
        TestTransport.Start(CreateOptions(S1) with
        {
            MaxConcurrentHandshakes = 4,
            MaxClients = maxClients,
            HandshakeTimeout = handshakeTimeout ?? 10 * MaxWait,
            Platform = platform ?? new(),
        });

    private static IPAddress GetHost(string connection) => new([10, 0, 0, (byte)connection[0]]);

    private static async Task<List<TcpClient>> ConnectClients(TestTransport node, int count)
    {
        var clients = new List<TcpClient>();
        while (clients.Count < count) clients.Add(await RawClient.Connect(node));
        return clients;
    }

    private static Task<TransportEvent.Connected> WaitForInboundConnection(TestTransport node) =>
        node.WaitForEvent<TransportEvent.Connected>(connected => connected.Direction == ConnectionDirection.Inbound);

    private static void AssertTooManyHandshakes(string detail, TcpClient client, TransportEvent.Rejected rejected) =>
        Assert.Equal(
            (ConnectionRejectionReason.TooManyHandshakes, detail, RawClient.GetLocalPort(client)),
            (rejected.Reason, rejected.Detail, ((IPEndPoint)rejected.RemoteEndPoint).Port));
}
