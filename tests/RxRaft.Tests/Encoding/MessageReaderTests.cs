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
        var append = CreateAppend(20_000, 10_000, 2_768, 1, 100_000, 0, 5);

        var decoded = (RaftMessage.AppendEntries)TestFrames.Decode(TestFrames.Encode(append)).Single()!;

        Assert.Equal([32_768, 32_768, 32_768, 1, 100_000, 100_000, 5], decoded.Entries.Map(GetArrayLength).ToArray());
    }

    [Fact]
    public void Message_of_an_unknown_kind_is_skipped() =>
        Assert.Equal([null, Vote],
            TestFrames.Decode([.. TestFrames.Encode(999, new TimeoutNow { Term = 1 }, 1, 2, 3), .. TestFrames.Encode(Vote)]));

    [Fact]
    public void Message_with_an_unknown_payload_or_result_is_skipped()
    {
        var unknownPayload = EncodeAppend(columns => columns.RunKind[0] = 99);
        var unknownResult  = TestFrames.Encode(Kind.AppendEntriesReply, new AppendEntriesReply
        {
            Result = (AppendEntriesReply.Types.Result)77,
        });

        Assert.Equal([null, null, Vote], TestFrames.Decode([.. unknownPayload, .. unknownResult, .. TestFrames.Encode(Vote)]));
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
    [InlineData("missing run length", "run_kind has 2 values, run_length 1 and run_term 1: run_length must have 2 and run_term 2")]
    [InlineData("missing run term", "run_kind has 1 values, run_length 1 and run_term 0: run_length must have 1 and run_term 1")]
    [InlineData("empty run", "Run 0 of 1 has 0 payloads: it must have at least 1")]
    [InlineData("too many payloads", "There are at least 4294967295 payloads: the maximum is 131072")]
    [InlineData("too many sessions", "Column session has 2 values, but the payloads use only 1")]
    [InlineData("command too long", "The commands need 1000000 bytes, but the attachment has only 3 left")]
    [InlineData("command too short", "The attachment has 1 bytes after the last command")]
    [InlineData("missing session limit", "max_sessions is 0: it must be 1 to 2147483647")]
    [InlineData("missing configuration", "Column configurations has only 0 values, but the payloads need more")]
    [InlineData("too many configurations", "Column configurations has 1 values, but the payloads use only 0")]
    [InlineData("index too large",
        "1 entries after index 18446744073709551615 exceed the last possible index, 18446744073709551615")]
    public void Append_with_inconsistent_columns_is_rejected(string error, string expected) =>
        Assert.Equal(expected, Assert.Throws<InvalidFrameException>(() => TestFrames.Decode(EncodeInvalidAppend(error))).Message);

    [Fact]
    public void Message_with_invalid_values_is_rejected_with_these_values()
    {
        AssertRejected("Forward has 0 proposals: it must have at least 1", Kind.Forward, new Forward { Term = 1 });
        AssertRejected("A proposal has payload kind 0: it must be a command, open a session or claim a stream", Kind.Forward,
            new Forward { Proposals = new() { RunKind = { 0 }, RunLength = { 1 } } });
        AssertRejected("run_kind has 1 values, run_length 1 and run_term 1: run_length must have 1 and run_term 0", Kind.Forward,
            new Forward { Proposals = new() { RunKind = { 1 }, RunLength = { 1 }, RunTerm = { 1 } } });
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

    private static void AssertRejected(string expected, Kind kind, Google.Protobuf.IMessage message, params byte[] attachment) =>
        Assert.Equal(expected,
            Assert.Throws<InvalidFrameException>(() => TestFrames.Decode(TestFrames.Encode(kind, message, attachment))).Message);

    private static byte[] EncodeInvalidAppend(string error) => error switch
    {
        "missing run length" => EncodeAppend(columns => columns.RunKind.Add(1)),
        "missing run term" => EncodeAppend(columns => columns.RunTerm.Clear()),
        "empty run" => EncodeAppend(columns => columns.RunLength[0] = 0),
        "too many payloads" => EncodeAppend(columns => columns.RunLength[0] = uint.MaxValue),
        "too many sessions" => EncodeAppend(columns => columns.Session.Add([1, 2])),
        "command too long" => EncodeAppend(columns => columns.CommandLength[0] = 1_000_000),
        "command too short" => EncodeAppend(columns => columns.CommandLength[0] = 2),
        "missing session limit" => EncodeAppend(columns => columns.RunKind[0] = 2),
        "missing configuration" => EncodeAppend(columns => columns.RunKind[0] = 3),
        "too many configurations" => EncodeAppend(columns => columns.Configurations.Add(new Configuration())),
        "index too large" => EncodeAppend(_ => { }, previousIndex: ulong.MaxValue),
        _ => throw new ArgumentOutOfRangeException(nameof(error), error, "unknown error"),
    };

    /// <summary>Encodes an append with one command of three bytes, after a test has changed its columns.</summary>
    private static byte[] EncodeAppend(Action<Payloads> change, ulong previousIndex = 0)
    {
        var columns = new Payloads { RunKind = { 1 }, RunLength = { 1 }, RunTerm = { 1 }, CommandLength = { 3 } };
        change(columns);
        return TestFrames.Encode(
            Kind.AppendEntries, new AppendEntries { Term = 1, PrevLogIndex = previousIndex, Entries = columns }, 1, 2, 3);
    }

    private static RaftMessage.AppendEntries CreateAppend(params int[] commandLengths) => new(
        new(1), new(1), LogPosition.Zero, toSeq(commandLengths.Select((length, i) => new LogEntry(
            new(new(1), new((ulong)i + 1)), new Payload.Command(new(new(17), (ulong)i), (ulong)i, new byte[length])))).Strict(),
        LogIndex.Zero);

    private static int GetArrayLength(LogEntry entry) =>
        MemoryMarshal.TryGetArray(((Payload.Command)entry.Payload).Bytes, out var segment) ? segment.Array!.Length : -1;
}
