using System.Linq;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>The exact bytes of some messages, so that the wire format does not change unnoticed, and their size.</summary>
public sealed class MessageWriterTests
{
    private static readonly SessionId Session = new(17);

    [Fact]
    public void Heartbeat_has_these_bytes() => AssertEncoding(
        "0a000000 00000000 1400 0000"               // 10 bytes of AppendEntries, no attachment
        + "0805 1009 1804 2064 2863",               // term 5, round 9, previous entry T4#100, commit index 99, no entries
        new AppendEntries(new(5), new(9), new(new(4), new(100)), [], new(99)));

    [Fact]
    public void Append_with_entries_has_these_bytes() => AssertEncoding(
        "0a000000 1a000000 1400 0000"
        + "0805 1009 1804 2064 2863"
        + "04"                                      // attachment: four entries
        + "00 05"                                   // a no-op of term 5
        + "01 11 03 02 03616263 05"                 // a command: session 17, sequence 3, first unanswered 2, three bytes, term 5
        + "0a 026465"                               // the next command of that session
        + "03 07 0a020102 1a0104 05",               // a configuration: voters S1 S2, learner S4; term 5
        new AppendEntries(new(5), new(9), new(new(4), new(100)), Seq(
            new LogEntry(new(new(5), new(101)), Payload.Noop.Instance),
            new LogEntry(new(new(5), new(102)), new Payload.Command(new(Session, 3), 2, "abc"u8.ToArray())),
            new LogEntry(new(new(5), new(103)), new Payload.Command(new(Session, 4), 2, "de"u8.ToArray())),
            new LogEntry(new(new(5), new(104)), new Payload.Configure(
                new ClusterConfiguration.Simple(NodeSet.Of(new NodeId(1), new NodeId(2)), NodeSet.Of(new NodeId(4)))))), new(99)));

    [Fact]
    public void Vote_request_and_append_reply_have_these_bytes()
    {
        AssertEncoding("08000000 00000000 1200 0000 0807 1204 0806 102a",
            new RequestVote(new(7), new(new(6), new(42))));
        AssertEncoding("08000000 00000000 1500 0000 0807 1009 1801 202a",
            new AppendEntriesReply(new(7), new(9), new AppendResult.Success(new(42))));
    }

    [Fact]
    public void Consecutive_commands_of_one_client_need_2_additional_bytes_each()
    {
        var append = new AppendEntries(new(5), new(1), new(new(5), new(100)), CreateEntries(10_000, 64), new(100));
        Assert.InRange(TestFrames.Encode(append).Length - 10_000 * (64 + 2), 1, 60);
    }

    [Fact]
    public void Message_that_exceeds_a_frame_leaves_the_buffer_unchanged()
    {
        var (buffer, writer) = (new ByteWriter(), new MessageWriter(maximum: 1_000));
        Assert.True(writer.TryWrite(new TimeoutNow(new(1), new(2)), buffer));
        var before = buffer.WrittenMemory.ToArray();

        Assert.False(writer.TryWrite(CreateAppend(CreateEntries(1, 1_001)), buffer));
        Assert.False(writer.TryWrite(CreateAppend(CreateEntries(1, 980)), buffer));
        Assert.False(writer.TryWrite(CreateAppend(CreateEntries(1_000 / 32 + 1, 1)), buffer));
        Assert.Equal(before, buffer.WrittenMemory.ToArray());
        Assert.True(writer.TryWrite(CreateAppend(CreateEntries(1_000 / 32, 10)), buffer));
    }

    /// <summary>Compares the frame of a message with hexadecimal digits. Spaces are ignored.</summary>
    private static void AssertEncoding(string expected, RaftMessage message) =>
        Assert.Equal(expected.Replace(" ", "", StringComparison.Ordinal), Convert.ToHexStringLower(TestFrames.Encode(message)));

    private static AppendEntries CreateAppend(Seq<LogEntry> entries) => new(new(1), new(1), LogPosition.Zero, entries, LogIndex.Zero);

    private static Seq<LogEntry> CreateEntries(int count, int commandBytes) => toSeq(Enumerable.Range(1, count).Select(n =>
        new LogEntry(new(new(5), new((ulong)n + 100)), new Payload.Command(new(Session, (ulong)n), 1, new byte[commandBytes]))))
        .Strict();
}
