using System.Linq;
using System.Runtime.InteropServices;
using RxRaft.Proto;

namespace RxRaft.Tests;

/// <summary>Incomplete, unknown and invalid frames.</summary>
public sealed class MessageReaderTests
{
    private static readonly RaftMessage Vote = new RaftMessage.RequestVoteReply(new(3), VoteGranted: true);

    [Fact]
    public void Incomplete_frame_is_not_decoded()
    {
        var frame = TestFrames.Encode(CreateAppend(10, 10, 10));
        Assert.All(Enumerable.Range(0, frame.Length), length => Assert.Empty(TestFrames.Decode(frame[..length])));
    }

    [Fact]
    public void Small_commands_share_arrays_of_32_KiB_and_large_ones_have_their_own()
    {
        var append = CreateAppend(7, 20_000, 10_000, 2_768, 1, 100_000, 2, 5);

        var decoded = (RaftMessage.AppendEntries)TestFrames.Decode(TestFrames.Encode(append)).Single()!;

        Assert.Equal(append, decoded);
        Assert.Equal([7, 32_768, 32_768, 32_768, 1, 100_000, 7, 7], decoded.Entries.Map(GetArrayLength).ToArray());
    }

    [Fact]
    public void Decoded_commands_do_not_refer_to_the_received_bytes()
    {
        var append = CreateAppend(3, 3, 100_000);
        var frame = TestFrames.Encode(append);

        var decoded = TestFrames.Decode(frame).Single();
        frame.AsSpan().Fill(0xff);

        Assert.Equal(append, decoded);
    }

    [Fact]
    public void Message_of_an_unknown_kind_is_skipped() =>
        Assert.Equal([null, Vote],
            TestFrames.Decode([.. TestFrames.Encode(999, new TimeoutNow { Term = 1 }, 1, 2, 3), .. TestFrames.Encode(Vote)]));

    [Fact]
    public void Message_with_an_unknown_result_is_skipped()
    {
        var unknownResult = TestFrames.Encode(Kind.AppendEntriesReply, new AppendEntriesReply
        {
            Result = (AppendEntriesReply.Types.Result)77,
        });

        Assert.Equal([null, Vote], TestFrames.Decode([.. unknownResult, .. TestFrames.Encode(Vote)]));
    }

    [Fact]
    public void Unknown_outcome_of_a_request_is_decoded_as_Unknown() =>
        Assert.Equal(
            new RaftMessage.ForwardReply(new(1), new(new(2), 3), new RequestOutcome.Unknown()),
            Assert.Single(TestFrames.Decode(TestFrames.Encode(Kind.ForwardReply, new ForwardReply
            {
                Term = 1,
                Session = 2,
                Sequence = 3,
                Outcome = (ForwardReply.Types.Outcome)55,
                Detail = "later",
            }))));

    [Fact]
    public void Unknown_fields_are_ignored()
    {
        var frame   = TestFrames.Encode(Vote);
        var message = frame[FrameHeader.HeaderLength..];
        byte[] unknownField = [0xf8, 0x07, 0x2a];           // field 127, a number
        new FrameHeader(Kind.RequestVoteReply, message.Length + unknownField.Length, 0).Write(frame.AsSpan(0, FrameHeader.HeaderLength));

        Assert.Equal(Vote, Assert.Single(TestFrames.Decode([.. frame[..FrameHeader.HeaderLength], .. message, .. unknownField])));
    }

    [Theory]
    [InlineData("01 63 01", 2, "an entry of kind 99, which is unknown here")]
    [InlineData("7f 0001", 1, "127 items of at least 2 bytes, but only 2 bytes are left")]
    [InlineData("01 0001 00", 3, "1 bytes follow the last entry")]
    [InlineData("01 01 110101 09 616263 01", 6, "9 items of at least 1 bytes, but only 4 bytes are left")]
    [InlineData("01 01 110101 03 616263", 9, "a number is incomplete")]
    [InlineData("01 02 0001 00 01 01", 5, "a limit of 0 sessions, not 1 to 2147483647")]
    [InlineData("01 0a 0161", 2, "a NextCommand that follows no command")]
    [InlineData("02 0001 0a 0161", 4, "a NextCommand that follows no command")]
    public void Append_with_invalid_entries_is_rejected(string entries, int offset, string expected) =>
        AssertRejected(AtByte(offset, expected), Kind.AppendEntries, new AppendEntries(), FromHex(entries));

    [Fact]
    public void Append_beyond_the_last_index_is_rejected() => AssertRejected(
        AtByte(1, "1 entries after #18446744073709551615"),
        Kind.AppendEntries, new AppendEntries { PrevLogIndex = ulong.MaxValue }, 1, 0, 1);

    [Fact]
    public void Append_with_more_entries_than_a_frame_may_have_is_rejected() => AssertRejected(
        AtByte(3, "131073 entries; the maximum is 131072"),
        Kind.AppendEntries, new AppendEntries(), [0x81, 0x80, 0x08, .. new byte[2 * 131_073]]);

    [Fact]
    public void Message_with_invalid_values_is_rejected_with_these_values()
    {
        AssertRejected("Forward has 0 proposals: it must have at least 1", Kind.Forward, new Forward { Term = 1 }, 0);
        AssertRejected(AtByte(3, "a Noop, which no client can propose"), Kind.Forward, new Forward { Term = 1 }, 1, 0, 0);
        AssertRejected("A lease report has all 1 and with_reads 2: 0 <= with_reads <= all <= one day must hold", Kind.TimeoutNow,
            new TimeoutNow { Leases = new() { All = 1, WithReads = 2 } });
        AssertRejected("TimeoutNow has an attachment of 3 bytes: it must have none", Kind.TimeoutNow, new TimeoutNow(), 1, 2, 3);
        AssertRejected("AppendEntriesReply has an attachment of 1 bytes: it must have none", Kind.AppendEntriesReply,
            new AppendEntriesReply(), 1);
        AssertRejected("snapshot_size is -1: it must not be negative", Kind.InstallSnapshot, new InstallSnapshot { SnapshotSize = -1 });
        AssertRejected("offset is -2: it must not be negative", Kind.InstallSnapshot, new InstallSnapshot { Offset = -2 });
        AssertRejected("received_bytes is -3: it must not be negative", Kind.InstallSnapshotReply,
            new InstallSnapshotReply { ReceivedBytes = -3 });
    }

    [Theory]
    [InlineData(9, 10, 0)]
    [InlineData(12, 10, 3)]
    [InlineData(long.MaxValue, long.MaxValue, 1)]
    public void Snapshot_chunk_that_exceeds_its_snapshot_is_rejected(long size, long offset, int bytes) =>
        AssertRejected($"A chunk of {bytes} bytes at offset {offset} exceeds its snapshot of {size} bytes", Kind.InstallSnapshot,
            new InstallSnapshot { SnapshotSize = size, Offset = offset }, new byte[bytes]);

    [Fact]
    public void Malformed_message_is_rejected()
    {
        byte[] header = [3, 0, 0, 0, 0, 0, 0, 0, (byte)Kind.TimeoutNow, 0, 0, 0];
        var failure = Assert.Throws<InvalidFrameException>(() => TestFrames.Decode([.. header, 0x0a, 0xff, 0xff]));
        Assert.Equal(ConnectionRejectionReason.Malformed, failure.Reason);
    }

    [Fact]
    public void Frame_over_the_size_limit_is_rejected_when_its_header_has_arrived()
    {
        byte[] header = [0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x14, 0, 0, 0];
        var failure = Assert.Throws<InvalidFrameException>(() => TestFrames.Decode(header));
        Assert.Equal(ConnectionRejectionReason.FrameTooLarge, failure.Reason);
        Assert.Equal($"The frame has 8589934602 bytes: the maximum is {TestFrames.MaxFrameBytes}", failure.Message);
    }

    private static void AssertRejected(string expected, Kind kind, Google.Protobuf.IMessage message, params byte[] attachment)
    {
        var failure = Assert.Throws<InvalidFrameException>(() => TestFrames.Decode(TestFrames.Encode(kind, message, attachment)));
        Assert.Equal(expected, failure.Message);
    }

    private static string AtByte(int offset, string problem) => $"The attachment is invalid at byte {offset}: {problem}";

    private static byte[] FromHex(string digits) => Convert.FromHexString(digits.Replace(" ", "", StringComparison.Ordinal));

    private static RaftMessage.AppendEntries CreateAppend(params int[] commandLengths) => new(
        new(1), new(1), LogPosition.Zero, toSeq(commandLengths.Select((length, i) => new LogEntry(
            new(new(1), new((ulong)i + 1)), new Payload.Command(new(new(17), (ulong)i), 0, new byte[length])))).Strict(),
        LogIndex.Zero);

    private static int GetArrayLength(LogEntry entry) =>
        MemoryMarshal.TryGetArray(((Payload.Command)entry.Payload).Bytes, out var segment) ? segment.Array!.Length : -1;
}
