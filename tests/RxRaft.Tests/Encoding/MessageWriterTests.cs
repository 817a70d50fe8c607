using System.Linq;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>The exact bytes of some messages, so that the wire format does not change unnoticed, and their size.</summary>
public sealed class MessageWriterTests
{
    private static readonly SessionId Session = new(17);

    [Fact]
    public void Heartbeat_has_these_bytes() => AssertEncoding(
        "0c000000 00000000 1400 0000"               // 12 bytes of AppendEntries, no attachment
        + "0805 1009 1804 2064 2863 3200",          // term 5, round 9, previous entry T4#100, commit index 99, no entries
        new AppendEntries(new(5), new(9), new(new(4), new(100)), [], new(99)));

    [Fact]
    public void Append_with_entries_has_these_bytes() => AssertEncoding(
        "3a000000 05000000 1400 0000"
        + "0805 1009 1804 2064 2863 322e"
        + "0a03 000103"                             // run_kind: no-op, command, configuration
        + "1203 010201"                             // run_length: 1, 2, 1
        + "1a03 050505"                             // run_term: 5 for all runs
        + "2202 2200"                               // session: 17, then the same
        + "2a08 0300000000000000"                   // sequence: 3, then 3 more; the last difference repeats
        + "3202 0402"                               // first unanswered request: 2, then 3
        + "3a02 0302"                               // command lengths: 3 and 2 bytes
        + "4a07 0a02 0102 1a01 04"                  // a configuration: voters S1 S2, learner S4
        + "6162 6364 65",                           // attachment: the commands
        new AppendEntries(new(5), new(9), new(new(4), new(100)), Seq(
            new LogEntry(new(new(5), new(101)), Payload.Noop.Instance),
            new LogEntry(new(new(5), new(102)), new Payload.Command(new(Session, 3), 2, "abc"u8.ToArray())),
            new LogEntry(new(new(5), new(103)), new Payload.Command(new(Session, 6), 3, "de"u8.ToArray())),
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
    public void Ten_thousand_commands_of_one_client_need_at_most_60_additional_bytes()
    {
        var append = new AppendEntries(new(5), new(1), new(new(5), new(100)), CreateEntries(10_000, 64), new(100));
        Assert.InRange(TestFrames.Encode(append).Length - 10_000 * 64, 1, 60);
    }

    [Fact]
    public void Message_that_exceeds_a_frame_leaves_the_buffer_unchanged()
    {
        var (buffer, writer) = (new SendBuffer(), new MessageWriter(maximum: 1_000));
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
        new LogEntry(new(new(5), new((ulong)n + 100)), new Payload.Command(new(Session, (ulong)n), (ulong)n, new byte[commandBytes]))))
        .Strict();
}
