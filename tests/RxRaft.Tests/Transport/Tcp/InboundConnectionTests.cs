using System.Threading;
using System.Threading.Tasks;
using static RxRaft.Tests.TestTransport;

namespace RxRaft.Tests;

/// <summary>Invalid and slow connections are closed and counted, and have no other effect.</summary>
public sealed class InboundConnectionTests
{
    private static readonly byte[] Preface = Handshake.Preface.ToArray();
    private static readonly TimeSpan ShortTimeout = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan NoTimeout = 10 * MaxWait;                     // longer than any test runs

    [Fact]
    public Task Connection_with_another_protocol_is_rejected() =>
        AssertRejected(ConnectionRejectionReason.NotRaft, "GET / HTTP/1.1\r\n\r\n"u8.ToArray());

    [Fact]
    public Task Connection_that_converts_line_ends_is_rejected() =>
        AssertRejected(ConnectionRejectionReason.NotRaft, "RxRaft\n\n"u8.ToArray());

    [Fact]
    public Task Connection_whose_first_message_is_not_Hello_is_rejected() =>
        AssertRejected(ConnectionRejectionReason.NotRaft,
            [.. Preface, .. TestFrames.Encode(new RaftMessage.TimeoutNow(new(9), new(9)))]);

    [Fact]
    public Task Hello_over_the_size_limit_is_rejected() =>
        AssertRejected(ConnectionRejectionReason.FrameTooLarge, [.. Preface, 0, 0x10, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0]);

    [Fact]
    public Task Malformed_Hello_is_rejected() =>
        AssertRejected(ConnectionRejectionReason.Malformed, [.. Preface, 2, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0x0a, 0xff]);

    [Fact]
    public Task Handshake_without_any_data_times_out() => AssertRejected(ConnectionRejectionReason.TimedOut, []);

    [Fact]
    public Task Handshake_with_an_incomplete_Hello_times_out() =>
        AssertRejected(ConnectionRejectionReason.TimedOut, RawClient.EncodeHello()[..20]);

    [Fact]
    public async Task Handshake_times_out_even_while_single_bytes_arrive()
    {
        await using var node = StartNode(ShortTimeout);
        using var client = await RawClient.Connect(node);
        var stream = client.GetStream();
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        var rejected = node.WaitForEvent<TransportEvent.Rejected>();
        foreach (var value in RawClient.EncodeHello())
        {
            if (rejected.IsCompleted) break;
            await timer.WaitForNextTickAsync();
            await stream.WriteAsync(new[] { value }).AsTask().ContinueWith(_ => { }, TaskScheduler.Default);
        }

        Assert.Equal(ConnectionRejectionReason.TimedOut, (await rejected).Reason);
    }

    [Fact]
    public Task Unknown_node_is_rejected() =>
        AssertRejected(ConnectionRejectionReason.UnknownNode, RawClient.EncodeHello(hello => hello.From = 77));

    [Fact]
    public Task Node_of_another_cluster_is_rejected() =>
        AssertRejected(ConnectionRejectionReason.WrongCluster, RawClient.EncodeHello(hello => hello.Cluster = "Other"));

    [Fact]
    public Task Frame_over_the_size_limit_closes_the_connection() =>
        AssertRejected(ConnectionRejectionReason.FrameTooLarge, [.. RawClient.EncodeHello(), 0, 0, 0, 0x7f, 0, 0, 0, 0, 20, 0, 0, 0]);

    [Fact]
    public Task Malformed_frame_closes_the_connection() =>
        AssertRejected(ConnectionRejectionReason.Malformed,
            [.. RawClient.EncodeHello(), 2, 0, 0, 0, 0, 0, 0, 0, 20, 0, 0, 0, 0xff, 0xff]);

    [Fact]
    public Task Incomplete_frame_times_out() =>
        AssertRejected(ConnectionRejectionReason.TimedOut, [.. RawClient.EncodeHello(), 9, 0, 0, 0, 0, 0, 0, 0, 20, 0, 0, 0, 1]);

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Frame_may_take_longer_than_the_timeout_while_its_bytes_keep_arriving()
    {
        await using var node = TestTransport.Start(CreateOptions(S1) with { FrameTimeout = TimeSpan.FromSeconds(1) });
        node.Transport.AddPeer(S2, FreePorts.GetEndPoint());
        using var client = await RawClient.Connect(node);
        await client.GetStream().WriteAsync(RawClient.EncodeHello());
        var vote = new RaftMessage.RequestVoteReply(new(3), VoteGranted: true);
        var frame = TestFrames.Encode(vote);

        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1.6) / frame.Length);
        for (var i = 0; i < frame.Length && await timer.WaitForNextTickAsync(); i++)
            await client.GetStream().WriteAsync(frame.AsMemory(i, 1));

        await node.WaitForMessage(vote);
    }

    [Fact]
    public async Task Unknown_message_is_skipped_and_the_connection_stays_open()
    {
        await using var node = StartNode(NoTimeout);
        using var client = await RawClient.Connect(node);
        var vote = new RaftMessage.RequestVoteReply(new(3), VoteGranted: true);
        await client.GetStream().WriteAsync((byte[])
            [.. RawClient.EncodeHello(), .. TestFrames.Encode(999, new Proto.TimeoutNow(), 1), .. TestFrames.Encode(vote)]);

        Assert.Equal(S2, (await node.WaitForMessage(vote)).From);
        Assert.Equal(new TransportEvent.UnknownMessageSkipped(S2, 999), await node.WaitForEvent<TransportEvent.UnknownMessageSkipped>());
        Assert.Equal(1, node.Transport.Counters.MessagesSkipped);
    }

    private static async Task AssertRejected(ConnectionRejectionReason reason, byte[] bytes)
    {
        await using var node = StartNode(reason == ConnectionRejectionReason.TimedOut ? ShortTimeout : NoTimeout);
        using var client = await RawClient.Connect(node);
        await client.GetStream().WriteAsync(bytes);

        Assert.Equal(reason, (await node.WaitForEvent<TransportEvent.Rejected>()).Reason);
        Assert.Equal(1, node.Transport.Counters.RejectedConnections[reason]);
        Assert.Empty(node.ReceivedMessages);
        await RawClient.ReadUntilClosed(client);
    }

    /// <summary>Starts S1 with S2 as a peer that is not running.</summary>
    private static TestTransport StartNode(TimeSpan timeout)
    {
        var node = TestTransport.Start(CreateOptions(S1) with { HandshakeTimeout = timeout, FrameTimeout = timeout });
        node.Transport.AddPeer(S2, FreePorts.GetEndPoint());
        return node;
    }
}
