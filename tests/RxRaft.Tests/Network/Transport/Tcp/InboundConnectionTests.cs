using System.Linq;
using static RxRaft.Tests.TestTransport;
using static RxRaft.Tests.VirtualNetwork;

namespace RxRaft.Tests;

/// <summary>Invalid and slow connections are closed and counted, and have no other effect.</summary>
public sealed class InboundConnectionTests
{
    private static readonly byte[] Preface = Handshake.Preface.ToArray();

    private readonly VirtualNetwork network = new();

    [Fact]
    public void Connection_that_converts_line_ends_is_rejected() =>
        AssertRejected(ConnectionRejectionReason.NotRaft, "RxRaft\n\n"u8.ToArray());

    [Fact]
    public void Connection_whose_first_message_is_not_Hello_is_rejected() =>
        AssertRejected(ConnectionRejectionReason.NotRaft,
            [.. Preface, .. TestFrames.Encode(new RaftMessage.TimeoutNow(new(9), new(9)))]);

    [Fact]
    public void Hello_over_the_size_limit_is_rejected() =>
        AssertRejected(ConnectionRejectionReason.FrameTooLarge, [.. Preface, 0, 0x10, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0]);

    [Fact]
    public void Handshake_without_any_data_times_out() => AssertRejected(ConnectionRejectionReason.TimedOut, [], after: 1_999);

    [Fact]
    public void Handshake_with_an_incomplete_Hello_times_out() =>
        AssertRejected(ConnectionRejectionReason.TimedOut, RawClient.EncodeHello()[..20], after: 2_000);

    [Fact]
    public void Handshake_times_out_even_while_single_bytes_arrive()
    {
        var (node, client) = (StartNode(), network.Connect());

        SendSlowly(client, RawClient.EncodeHello()[..20], milliseconds: 2_001);

        Assert.Equal(ConnectionRejectionReason.TimedOut, Assert.Single(node.GetEvents<TransportEvent.Rejected>()).Reason);
    }

    [Fact]
    public void Unknown_node_is_rejected() =>
        AssertRejected(ConnectionRejectionReason.UnknownNode, RawClient.EncodeHello(hello => hello.From = 77));

    [Fact]
    public void Frame_over_the_size_limit_closes_the_connection() =>
        AssertRejected(ConnectionRejectionReason.FrameTooLarge, [.. RawClient.EncodeHello(), 0, 0, 0, 0x7f, 0, 0, 0, 0, 20, 0, 0, 0]);

    [Fact]
    public void Malformed_frame_closes_the_connection() =>
        AssertRejected(ConnectionRejectionReason.Malformed,
            [.. RawClient.EncodeHello(), 2, 0, 0, 0, 0, 0, 0, 0, 20, 0, 0, 0, 0xff, 0xff]);

    [Fact]
    public void Malformed_frame_of_a_newer_peer_is_reported_with_both_releases_for_five_seconds()
    {
        var node = StartNode();
        var hello = RawClient.EncodeHello(sent => sent.LibraryVersion = "9.1.0");
        network.Connect([.. hello, 2, 0, 0, 0, 0, 0, 0, 0, 20, 0, 0, 0, 0xff, 0xff]);

        network.Run(4_900);
        var problem = node.Transport.FindIncompatibility(S2);
        network.Run(200);

        Assert.StartsWith("S1 cannot understand S2 (", problem);
        Assert.EndsWith($"S2 has RxRaft 9.1.0, and S1 has {LibraryRelease.Own}: run the same release at both", problem);
        Assert.Null(node.Transport.FindIncompatibility(S2));
    }

    [Fact]
    public void Frame_of_an_unknown_kind_is_no_incompatibility()
    {
        var node = StartNode();
        network.Connect([.. RawClient.EncodeHello(), 0, 0, 0, 0, 0, 0, 0, 0, 99, 0, 0, 0]);

        network.RunUntil(() => node.GetEvents<TransportEvent.UnknownMessageSkipped>().Length > 0);

        Assert.Null(node.Transport.FindIncompatibility(S2));
    }

    [Fact]
    public void Incomplete_frame_times_out() =>
        AssertRejected(ConnectionRejectionReason.TimedOut,
            [.. RawClient.EncodeHello(), 9, 0, 0, 0, 0, 0, 0, 0, 20, 0, 0, 0, 1], after: 1_049);

    [Fact]
    public void Frame_may_take_longer_than_the_timeout_while_its_bytes_keep_arriving()
    {
        var (node, client) = (StartNode(), network.Connect(RawClient.EncodeHello()));
        var vote = new RaftMessage.RequestVoteReply(new(3), VoteGranted: true);

        SendSlowly(client, TestFrames.Encode(vote), milliseconds: 5_000);

        Assert.Equal([new(S2, vote)], node.ReceivedMessages);
    }

    [Fact]
    public void Unknown_message_is_skipped_and_the_connection_stays_open()
    {
        var node = StartNode();
        var vote = new RaftMessage.RequestVoteReply(new(3), VoteGranted: true);

        network.Connect([.. RawClient.EncodeHello(), .. TestFrames.Encode(999, new Proto.TimeoutNow(), 1), .. TestFrames.Encode(vote)]);
        network.Run(1);

        Assert.Equal([new(S2, vote)], node.ReceivedMessages);
        Assert.Equal([new(S2, 999)], node.GetEvents<TransportEvent.UnknownMessageSkipped>());
        Assert.Equal(1, node.Transport.Counters.MessagesSkipped);
    }

    private void AssertRejected(ConnectionRejectionReason reason, byte[] bytes, int after = 0)
    {
        var (node, client) = (StartNode(), network.Connect(bytes));

        Assert.Equal(after, network.RunUntil(() => node.RaisedEvents.OfType<TransportEvent.Rejected>().Any()));
        Assert.Equal(reason, Assert.Single(node.GetEvents<TransportEvent.Rejected>()).Reason);
        Assert.Equal(1, node.Transport.Counters.RejectedConnections[reason]);
        Assert.Empty(node.ReceivedMessages);
        Assert.DoesNotContain(node.Process.OpenSockets, socket => socket.RemoteEndPoint.Equals(client.LocalEndPoint));
    }

    private void SendSlowly(SimulatedSocket client, byte[] bytes, double milliseconds)
    {
        foreach (var value in bytes)
        {
            client.Write([value]);
            network.Run(milliseconds / bytes.Length);
        }
    }

    /// <summary>Starts S1 with S2 as a peer that is not running.</summary>
    private TestTransport StartNode()
    {
        var node = network.Start(GetOptions(S1) with { FrameTimeout = TimeSpan.FromSeconds(1) });
        node.Transport.AddPeer(S2, Nowhere);
        return node;
    }
}
