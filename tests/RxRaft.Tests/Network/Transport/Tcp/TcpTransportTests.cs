using System.Collections.Generic;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.Reactive.Linq;
using System.Threading.Tasks;
using CsCheck;
using static RxRaft.Tests.TestTransport;

namespace RxRaft.Tests;

/// <summary>Transports that are connected by real sockets, unless a test would only wait.</summary>
public sealed class TcpTransportTests
{
    /// <summary>The term and round of a message that <see cref="GeneratedMessages"/> never creates.</summary>
    private const ulong UniqueNumber = 0x5EED_0BAD_F00D_CAFE;

    [Fact]
    public async Task Messages_arrive_unchanged_and_in_order()
    {
        await using var node1 = TestTransport.Start(S1);
        await using var node2 = TestTransport.Start(S2);
        ConnectAll(node1, node2);
        await node1.WaitForConnection(S2);
        var messages = new List<RaftMessage>();
        GeneratedMessages.Message.Array[200].Sample(generated => { lock (messages) messages.AddRange(generated); }, iter: 1, threads: 1);

        node1.Send(S2, messages);
        node1.Send(S2, CreateMessage(UniqueNumber));

        Assert.Equal(S1, (await node2.WaitForMessage(CreateMessage(UniqueNumber))).From);
        Assert.All(messages.Zip(node2.ReceivedMessages), pair => Assert.True(GeneratedMessages.AreEqual(pair.Item1, pair.Item2.Message)));
        Assert.Equal(messages.Count + 1, node2.ReceivedMessages.Count);
        Assert.Equal(messages.Count + 1, node2.Transport.Counters.FramesReceived);
    }

    [Fact]
    public async Task Appends_of_several_megabytes_arrive()
    {
        await using var node1 = TestTransport.Start(S1);
        await using var node2 = TestTransport.Start(S2);
        ConnectAll(node1, node2);
        await node1.WaitForConnection(S2);
        var append = new RaftMessage.AppendEntries(new(1), new(1), LogPosition.Zero, toSeq(Enumerable.Range(1, 30).Select(n =>
            new LogEntry(new(new(1), new((ulong)n)), new Payload.Command(new(new(1), (ulong)n), 0, CreateBytes(n, 100_000))))).Strict(),
            new(0));

        node1.Send(S2, Enumerable.Repeat(append, 5));
        node1.Send(S2, CreateMessage(1));

        await node2.WaitForMessage(CreateMessage(1));
        Assert.All(node2.ReceivedMessages.Take(5), received => Assert.Equal(append, received.Message));
        Assert.Equal(0, node1.Transport.Counters.MessagesDropped);
    }

    [Fact]
    public async Task Messages_that_are_sent_together_arrive_as_one_batch()
    {
        await using var node1 = TestTransport.Start(S1);
        await using var node2 = TestTransport.Start(S2);
        ConnectAll(node1, node2);
        await node1.WaitForConnection(S2);
        var batch = node2.Transport.Received.FirstAsync().Timeout(MaxWait).Replay().AutoConnect(0);

        node1.Send(S2, CreateMessage(1), CreateMessage(2), CreateMessage(3));

        Assert.Equal([CreateMessage(1), CreateMessage(2), CreateMessage(3)], (await batch).Map(received => received.Message).ToArray());
    }

    [Fact]
    public async Task Failed_attempt_to_connect_reports_the_DNS_name_as_it_was_configured()
    {
        var port = FreePorts.GetEndPoint().Port;
        await using var node = TestTransport.Start(S1);
        node.Transport.AddPeer(S2, new DnsEndPoint("localhost", port));

        var failed = await node.WaitForEvent<TransportEvent.ConnectFailed>();

        Assert.Equal(($"localhost:{port}", new DnsEndPoint("localhost", port)), ($"{failed.RemoteEndPoint}", failed.RemoteEndPoint));
        Assert.DoesNotContain("Unspecified", $"{failed}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Connection_to_a_server_with_another_protocol_fails()
    {
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        await using var node = TestTransport.Start(S1);
        node.Transport.AddPeer(S2, server.LocalEndpoint);
        using var accepted = await Task.Run(server.AcceptTcpClient);
        await accepted.GetStream().WriteAsync("SSH-2.0-OpenSSH\r\n"u8.ToArray());

        var failed = await node.WaitForEvent<TransportEvent.ConnectFailed>(failed => failed.Reason.IsSome);
        Assert.Equal(ConnectionRejectionReason.NotRaft, failed.Reason);
    }

    [Fact]
    public void Only_the_latest_message_is_kept_for_a_peer_that_is_not_connected()
    {
        var network = new VirtualNetwork();
        var node = network.Start(S1);
        node.Transport.AddPeer(S2, VirtualNetwork.GetAddress(S2));
        Assert.Equal(default, node.Transport.SendQueueSizes[S2]);
        node.Send(S2, CreateMessage(1), CreateMessage(2), CreateMessage(3));
        network.Run(500);
        Assert.Equal([new(S2, 2)], node.GetEvents<TransportEvent.MessagesDropped>());
        Assert.Equal(2, node.Transport.Counters.MessagesDropped);
        Assert.Equal(new SendQueueSize(1, 0), node.Transport.SendQueueSizes[S2]);

        var peer = network.StartPeer();
        network.Run(100);

        Assert.Equal([CreateMessage(3)], peer.ReceivedMessages.Select(received => received.Message));
    }

    [Fact]
    public async Task Nodes_reconnect_in_both_directions_after_a_restart()
    {
        await using var node1 = TestTransport.Start(S1);
        var node2 = TestTransport.Start(S2);
        var port  = node2.Transport.LocalEndPoint.Port;
        ConnectAll(node1, node2);
        await node1.WaitForConnection(S2);

        await node2.DisposeAsync();
        await node1.WaitForEvent<TransportEvent.Disconnected>(lost => lost.Direction == ConnectionDirection.Outbound);
        await using var restarted = TestTransport.Start(S2, port);
        restarted.Transport.AddPeer(S1, node1.Transport.LocalEndPoint);
        await restarted.WaitForConnection(S1);
        await node1.WaitForConnection(S2, times: 2);

        node1.Send(S2, CreateMessage(7));
        restarted.Send(S1, CreateMessage(8));
        await restarted.WaitForMessage(CreateMessage(7));
        await node1.WaitForMessage(CreateMessage(8));
    }

    [Fact]
    public async Task Peer_is_reached_at_a_changed_address_and_rejected_after_its_removal()
    {
        await using var node1 = TestTransport.Start(S1);
        await using var node2 = TestTransport.Start(S2);
        node1.Transport.AddPeer(S2, FreePorts.GetEndPoint());
        Assert.True(node1.Transport.IsKnownNode(S2));
        await node1.WaitForEvent<TransportEvent.ConnectFailed>();

        ConnectAll(node1, node2);
        await node1.WaitForConnection(S2);
        await node1.WaitForEvent<TransportEvent.Connected>(connected => connected.Direction == ConnectionDirection.Inbound);

        node1.Transport.RemovePeer(S2);
        Assert.False(node1.Transport.IsKnownNode(S2));
        var rejected = await node1.WaitForEvent<TransportEvent.Rejected>(
            rejected => rejected.Reason == ConnectionRejectionReason.UnknownNode);
        Assert.Equal(S2, rejected.Peer);
        await node2.WaitForEvent<TransportEvent.ConnectFailed>(failed => failed.Reason == Some(ConnectionRejectionReason.UnknownNode));
    }

    [Fact]
    public async Task Disposed_transport_completes_its_observables_and_releases_its_port()
    {
        var node = TestTransport.Start(S1);
        var completion = node.Transport.Received.LastOrDefaultAsync().Timeout(MaxWait).Replay().AutoConnect(0);
        await node.DisposeAsync();
        await node.DisposeAsync();

        await completion;
        await using var restarted = TestTransport.Start(S1, node.Transport.LocalEndPoint.Port);
        Assert.Throws<ObjectDisposedException>(() => node.Transport.AddPeer(S2, new IPEndPoint(IPAddress.Loopback, 1)));
    }

    [Fact]
    public async Task Start_fails_with_the_address_if_the_port_is_in_use()
    {
        await using var node = TestTransport.Start(S1);

        var failure = Assert.Throws<SocketException>(() => TestTransport.Start(S2, node.Transport.LocalEndPoint.Port));

        Assert.Equal(SocketError.AddressAlreadyInUse, failure.SocketErrorCode);
        Assert.StartsWith($"Cannot listen at {node.Transport.LocalEndPoint}: ", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Exception_of_an_observer_closes_only_one_connection()
    {
        await using var node1 = TestTransport.Start(S1);
        await using var node2 = TestTransport.Start(S2);
        ConnectAll(node1, node2);
        await node1.WaitForConnection(S2);
        using var subscription = node2.Transport.Received.Subscribe(_ => throw new InvalidOperationException("observer"));

        node1.Send(S2, CreateMessage(1));

        Assert.Equal("observer", (await node2.WaitForEvent<TransportEvent.Disconnected>()).Detail);
    }

    [Fact]
    public async Task Observer_can_dispose_the_transport_on_the_thread_that_reads()
    {
        await using var node1 = TestTransport.Start(S1);
        await using var node2 = TestTransport.Start(S2);
        await using var node3 = TestTransport.Start(S3);
        ConnectAll(node1, node2, node3);
        await node1.WaitForConnection(S2);
        await node3.WaitForConnection(S2);
        var disposed = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var subscription = node2.Transport.Received.Subscribe(
            _ => disposed.TrySetResult(node2.DisposeAsync().AsTask().Wait(MaxWait)));

        node1.Send(S2, CreateMessage(1));

        Assert.True(await disposed.Task.WaitAsync(2 * MaxWait));
        await node1.WaitForEvent<TransportEvent.Disconnected>(
            lost => lost is { Peer.Value: 2, Direction: ConnectionDirection.Outbound });
        await node3.WaitForEvent<TransportEvent.Disconnected>(
            lost => lost is { Peer.Value: 2, Direction: ConnectionDirection.Outbound });
    }

    private static RaftMessage CreateMessage(ulong number) => new RaftMessage.TimeoutNow(new(number), new(number));

    private static byte[] CreateBytes(int seed, int count) => [.. Enumerable.Range(seed, count).Select(n => (byte)(n * 31))];
}
