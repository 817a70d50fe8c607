using System.Buffers;
using Google.Protobuf;

namespace RxRaft.Tests;

public sealed class HandshakeTests
{
    private static readonly ClusterName Cluster = new("Test");
    private static readonly NodeId S1 = new(1), S2 = new(2);

    [Theory]
    [InlineData(3, 3)]
    [InlineData(1, 3)]
    [InlineData(3, 9)]
    public void Node_that_also_supports_this_version_is_accepted(uint minVersion, uint maxVersion) => Assert.Equal(
        new HandshakeResult.Accepted(S2), EvaluateHello(hello => (hello.MinVersion, hello.MaxVersion) = (minVersion, maxVersion)));

    [Theory]
    [InlineData(4, 9)]
    [InlineData(1, 2)]
    [InlineData(0, 0)]
    [InlineData(9, 1)]
    public void Node_without_a_common_version_is_rejected(uint minVersion, uint maxVersion) =>
        AssertRejected(ConnectionRejectionReason.NoCommonVersion,
            $"The connecting node has RxRaft 9.1.0 (protocol versions {minVersion} to {maxVersion}), "
            + $"but S1 has RxRaft {LibraryRelease.Own} (version 3): upgrade the older one",
            hello => (hello.MinVersion, hello.MaxVersion, hello.LibraryVersion) = (minVersion, maxVersion, "9.1.0+abc"));

    [Theory]
    [InlineData("", "0.1.0")]
    [InlineData("1.0.0-rc.1+abc", "1.0.0-rc.1")]
    [InlineData("1.0\e[2J", "unknown")]
    public void Release_of_a_peer_is_safe_to_print(string sent, string expected) =>
        Assert.Equal(expected, Handshake.GetRelease(new() { MaxVersion = 3, LibraryVersion = sent }));

    [Fact]
    public void Node_of_another_cluster_is_rejected_with_the_name_made_safe_for_logs()
    {
        AssertWrongCluster("test", "test");
        AssertWrongCluster("a\x1b[2Jb", "a?[2Jb");
        AssertWrongCluster(new string('x', 3_000), new string('x', 200));
    }

    [Fact]
    public void Node_that_wants_to_reach_another_node_is_rejected() => AssertRejected(
        ConnectionRejectionReason.WrongTarget, "The connecting node wants to reach S3, but this is S1", hello => hello.To = 3);

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public void Node_that_is_not_a_peer_is_rejected(ulong from) =>
        AssertRejected(ConnectionRejectionReason.UnknownNode, $"S{from} is not a peer of S1", hello => hello.From = from);

    [Fact]
    public void Node_without_an_id_is_rejected_even_if_every_id_is_a_peer() =>
        Assert.Equal(
            new HandshakeResult.Rejected(ConnectionRejectionReason.UnknownNode, "The connecting node has id 0: node ids start at 1"),
            Handshake.EvaluateHello(Handshake.CreateHello(Cluster, new(0), S1), Cluster, S1, _ => true));

    [Fact]
    public void Wrong_preface_is_rejected_with_its_bytes()
    {
        Handshake.RequirePreface("RxRaf"u8);
        var failure = Assert.Throws<InvalidFrameException>(() => Handshake.RequirePreface("RxRaft\n"u8));
        Assert.Equal((ConnectionRejectionReason.NotRaft,
            "The peer sent the bytes 5278526166740A, but the protocol begins with 5278526166740D0A"),
            (failure.Reason, failure.Message));
    }

    [Fact]
    public void Reply_of_a_wrong_kind_or_with_an_unknown_reason_is_an_error_that_names_it()
    {
        Assert.Equal("The reply is of kind 20: it must be 2 (Welcome) or 3 (Rejection)", Assert.Throws<InvalidFrameException>(() =>
            Handshake.ProcessReply(new(Proto.Kind.AppendEntries, 0, 0), default)).Message);

        var rejection = new Proto.Rejection { Reason = 77, Detail = "later" }.ToByteArray();
        var failure   = Assert.Throws<ConnectionRejectedException>(() => Handshake.ProcessReply(
            new(Proto.Kind.Rejection, rejection.Length, 0), new ReadOnlySequence<byte>(rejection)));
        Assert.Equal((ConnectionRejectionReason.Other, "The peer rejected the connection: later"),
            (failure.Reason, failure.Message));
    }

    private static void AssertWrongCluster(string name, string nameInDetail) => AssertRejected(
        ConnectionRejectionReason.WrongCluster, $"The connecting node belongs to cluster {nameInDetail}, but S1 belongs to Test",
        hello => hello.Cluster = name);

    private static void AssertRejected(ConnectionRejectionReason reason, string detail, Action<Proto.Hello> change) =>
        Assert.Equal(new HandshakeResult.Rejected(reason, detail), EvaluateHello(change));

    /// <summary>Evaluates a Hello from S2 to S1, after a test has changed it.</summary>
    private static HandshakeResult EvaluateHello(Action<Proto.Hello> change)
    {
        var hello = Handshake.CreateHello(Cluster, S2, S1);
        change(hello);
        return Handshake.EvaluateHello(hello, Cluster, S1, node => node == S2);
    }
}
