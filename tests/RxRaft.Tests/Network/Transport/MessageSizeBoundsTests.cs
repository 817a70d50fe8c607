using System.Collections.Generic;
using System.Linq;
using CsCheck;

namespace RxRaft.Tests;

public sealed class MessageSizeBoundsTests
{
    private const ulong Huge = ulong.MaxValue;

    [Fact]
    public void Append_is_never_larger_than_its_bound() => GeneratedMessages.Message.Sample(message =>
    {
        if (message is not RaftMessage.AppendEntries append) return;

        Assert.InRange(GetEncodedSize(append), 0, MessageSizeBounds.ForAppend(append.Entries.Sum(entry => (long)entry.Size)));
    }, iter: 5_000);

    /// <summary>Numbers take the most bytes if they are large and do not repeat.</summary>
    [Fact]
    public void Append_with_the_largest_encoding_is_not_larger_than_its_bound()
    {
        Payload[] payloads =
        [
            new Payload.Command(new(new(Huge), Huge), Huge, System.Array.Empty<byte>()),
            new Payload.OpenSession(new(new(1UL << 63), Huge / 2), int.MaxValue) { Lifetime = TimeSpan.FromDays(1) },
            new Payload.Command(new(new(0), 5), 1UL << 63, new byte[1]),
            new Payload.Configure(CreateJointConfiguration(1)),
            new Payload.Noop(),
            new Payload.Configure(CreateJointConfiguration(9)),
        ];
        foreach (var subset in GetSubsets(payloads))
        {
            var entries = toSeq(Enumerable.Range(1, 2_000).Select(n => new LogEntry(
                new(new(Huge - (ulong)(n % 2)), new((ulong)n)), subset[n % subset.Length]))).Strict();
            var append  = new RaftMessage.AppendEntries(new(Huge), new(Huge), new(new(Huge), new(0)), entries, new(Huge));

            Assert.InRange(GetEncodedSize(append), 1, MessageSizeBounds.ForAppend(entries.Sum(entry => (long)entry.Size)));
        }
    }

    [Fact]
    public void Largest_messages_with_a_single_payload_are_not_larger_than_their_bound()
    {
        var command = new Payload.Command(new(new(1UL << 63), Huge), 1UL << 63, new byte[5_000]);
        var forward = new RaftMessage.Forward(new(Huge), Seq1(new Proposal(command)));
        var append  = new RaftMessage.AppendEntries(new(Huge), new(Huge), new(new(Huge), new(7)),
            Seq1(new LogEntry(new(new(Huge), new(8)), command)), new(Huge));
        var chunk   = new RaftMessage.InstallSnapshot(new(Huge), new(Huge),
            new(new(new(Huge), new(Huge)), CreateJointConfiguration(79), long.MaxValue), long.MaxValue - 5_000, new byte[5_000]);

        var bound = MessageSizeBounds.ForSinglePayload(5_000);
        Assert.InRange(GetEncodedSize(forward), 5_000, bound);
        Assert.InRange(GetEncodedSize(append), 5_000, bound);
        Assert.InRange(GetEncodedSize(chunk), 5_000, bound);
    }

    [Fact]
    public void Messages_within_the_default_limits_fit_into_default_frames() =>
        Assert.Equal([], MessageSizeBounds.FindProblems(Limits.Default, new TcpTransportOptions(
            new("Test"), new(1), new(System.Net.IPAddress.Loopback, 0)).MaxFrameBytes));

    private static long GetEncodedSize(RaftMessage message)
    {
        var buffer = new ByteWriter();
        Assert.True(new MessageWriter(1 << 30).TryWrite(message, buffer));
        return buffer.Length;
    }

    /// <summary>Creates a configuration of nodes with the largest ids. Each of them is an old and a new voter.</summary>
    private static ClusterConfiguration CreateJointConfiguration(int nodeCount)
    {
        var voters = NodeSet.From(Enumerable.Range(0, nodeCount).Select(n => new NodeId(Huge - (ulong)n)));
        return new ClusterConfiguration.Joint(voters, voters, NodeSet.Empty);
    }

    /// <summary>Returns all subsets except the empty one.</summary>
    private static IEnumerable<Payload[]> GetSubsets(Payload[] payloads) =>
        Enumerable.Range(1, (1 << payloads.Length) - 1)
            .Select(bits => payloads.Where((_, i) => (bits >> i & 1) == 1).ToArray());
}
