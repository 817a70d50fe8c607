using System.Buffers;
using Google.Protobuf;
using Kind = RxRaft.Proto.Kind;
using Result = RxRaft.Proto.AppendEntriesReply.Types.Result;

namespace RxRaft.Transport;

/// <summary>Decodes the messages of one connection. Reuses the protobuf objects of the frequent messages.</summary>
/// <remarks>
/// Accepts any bytes: the result is a message, null for a message that this version does not know, or an
/// <see cref="InvalidFrameException"/>.
/// </remarks>
internal sealed class MessageReader
{
    private readonly int maxPayloads;
    private readonly EnvelopeCache envelopes = new();
    private readonly MessageParser<Proto.AppendEntries> appendParser;
    private readonly MessageParser<Proto.AppendEntriesReply> appendReplyParser;
    private readonly Proto.AppendEntriesReply appendReply = new();
    private readonly Proto.AppendEntries append = new();
    private Seq<UnavailableVoter> unavailableVoters = [];

    /// <summary>Creates a reader for one connection. Not thread-safe.</summary>
    /// <param name="maxFrameBytes">Maximum size of a frame. Also limits the number of payloads in a message.</param>
    public MessageReader(int maxFrameBytes)
    {
        maxPayloads       = maxFrameBytes / MessageWriter.MinEntrySize;
        appendParser      = new MessageParser<Proto.AppendEntries>(ResetAppendEntries).WithDiscardUnknownFields(true);
        appendReplyParser = new MessageParser<Proto.AppendEntriesReply>(ResetAppendEntriesReply).WithDiscardUnknownFields(true);
    }

    /// <summary>Decodes the message of one frame.</summary>
    /// <param name="kind">The kind from the frame header.</param>
    /// <param name="message">The encoded message. Not referenced after the call.</param>
    /// <param name="attachment">The attachment. Not referenced after the call.</param>
    /// <returns>The message, or null if this version does not know its kind or a part of it.</returns>
    /// <exception cref="InvalidFrameException">The message is malformed or inconsistent.</exception>
    public RaftMessage? Read(Kind kind, ReadOnlySequence<byte> message, in ReadOnlySequence<byte> attachment)
    {
        try
        {
            return kind switch
            {
                Kind.AppendEntries => ReadAppendEntries(message, attachment),
                Kind.AppendEntriesReply => ReadAppendEntriesReply(message, attachment),
                Kind.Forward => ReadForward(message, attachment),
                _ => ControlMessageReader.Read(kind, message, attachment) is { } control
                    ? control with { Sender = envelopes.Decode(ref message) }
                    : null,
            };
        }
        catch (InvalidProtocolBufferException failure)
        {
            throw new InvalidFrameException(
                ConnectionRejectionReason.Malformed, $"{kind} of {message.Length} bytes is malformed: {failure.Message}", failure);
        }
    }

    private RaftMessage.AppendEntries ReadAppendEntries(ReadOnlySequence<byte> message, in ReadOnlySequence<byte> attachment)
    {
        var sender = envelopes.Decode(ref message);
        var proto  = Parse(appendParser, message);
        var bytes  = CreateReader(attachment);
        var entries = attachment.IsEmpty ? [] : bytes.ReadEntries(after: new(proto.PrevLogIndex), maxPayloads);
        RequireEnd(bytes);
        return new(
            new Term(proto.Term), new Round(proto.Round), new LogPosition(new(proto.PrevLogTerm), new(proto.PrevLogIndex)),
            entries, new LogIndex(proto.LeaderCommit))
        {
            Sender = sender,
            Shortage = ReadShortage(proto.Shortage),
            UnavailableVoters = ReadUnavailableVoters(proto),
        };
    }

    /// <summary>Returns the list of the previous message, unless it has changed.</summary>
    private Seq<UnavailableVoter> ReadUnavailableVoters(Proto.AppendEntries proto)
    {
        var count = proto.UnavailableVoters.Count;
        var isSame = count == unavailableVoters.Count;
        for (var i = 0; isSame && i < count; i++) isSame = ReadVoter(i) == unavailableVoters[i];
        if (isSame) return unavailableVoters;

        var voters = new UnavailableVoter[count];
        for (var i = 0; i < count; i++) voters[i] = ReadVoter(i);
        unavailableVoters = voters.AsSeq();
        return unavailableVoters;

        UnavailableVoter ReadVoter(int i)
        {
            var problem = i < proto.VoterProblems.Count ? proto.VoterProblems[i] : 0;
            var known = problem < (uint)VoterProblem.Partitioned ? (VoterProblem)problem : VoterProblem.Silent;
            return new(new(proto.UnavailableVoters[i]), known);
        }
    }

    private static Shortage ReadShortage(uint number) => (Shortage)Math.Min(number, (uint)Shortage.CriticalLog);

    private RaftMessage.AppendEntriesReply? ReadAppendEntriesReply(
        ReadOnlySequence<byte> message, in ReadOnlySequence<byte> attachment)
    {
        ControlMessageReader.RequireNoAttachment(Kind.AppendEntriesReply, attachment);
        var sender = envelopes.Decode(ref message);
        var proto = Parse(appendReplyParser, message);
        AppendResult? result = proto.Result switch
        {
            Result.Success => new AppendResult.Success(new(proto.Index)),
            Result.Overloaded => new AppendResult.Overloaded(new(proto.Index)),
            Result.Conflict => new AppendResult.Conflict(new(new(proto.IndexTerm), new(proto.Index))),
            Result.NeverJoined => new AppendResult.NeverJoined(),
            Result.StaleTerm => new AppendResult.StaleTerm(),
            Result.Received => new AppendResult.Received(ControlMessageReader.ReadWriteTime(proto.WriteTime)),
            _ => null,
        };
        return result is null ? null : new(new Term(proto.Term), new Round(proto.Round), result)
        {
            Sender = sender,
            Shortage = ReadShortage(proto.Shortage),
            AwaitedSnapshotIndex = new(proto.AwaitedSnapshotIndex),
            Applied = new(new(proto.LastApplied), (StateMachineLoad)Math.Min(proto.StateMachineLoad, (uint)StateMachineLoad.Blocked))
            {
                HasStuckWork = proto.HasStuckWork,
            },
        };
    }

    private RaftMessage.Forward ReadForward(ReadOnlySequence<byte> message, in ReadOnlySequence<byte> attachment)
    {
        var sender = envelopes.Decode(ref message);
        var proto  = Parse(Proto.Forward.Parser, message);
        var bytes  = CreateReader(attachment);
        var proposals = bytes.ReadProposals(maxPayloads);
        if (proposals.IsEmpty) throw new InvalidFrameException("Forward has 0 proposals: it must have at least 1");

        RequireEnd(bytes);
        return new(new Term(proto.Term), proposals) { Sender = sender };
    }

    private static ByteReader CreateReader(in ReadOnlySequence<byte> attachment) =>
        new(attachment.IsSingleSegment ? attachment.First : attachment.ToArray());

    private static void RequireEnd(ByteReader attachment)
    {
        if (attachment.Remaining > 0) throw attachment.CreateException($"{attachment.Remaining} bytes follow the last entry");
    }

    /// <exception cref="InvalidProtocolBufferException">The message is malformed.</exception>
    public static T Parse<T>(MessageParser<T> parser, in ReadOnlySequence<byte> bytes) where T : IMessage<T> =>
        bytes.IsSingleSegment ? parser.ParseFrom(bytes.FirstSpan) : parser.ParseFrom(bytes);

    private Proto.AppendEntries ResetAppendEntries()
    {
        append.Term = append.Round = append.PrevLogTerm = append.PrevLogIndex = append.LeaderCommit = 0;
        append.Shortage = 0;
        append.UnavailableVoters.Clear();
        append.VoterProblems.Clear();
        return append;
    }

    private Proto.AppendEntriesReply ResetAppendEntriesReply()
    {
        appendReply.Term = appendReply.Round = appendReply.Index = appendReply.IndexTerm = appendReply.AwaitedSnapshotIndex = 0;
        appendReply.Result = Result.None;
        appendReply.Shortage = 0;
        appendReply.WriteTime = 0;
        appendReply.LastApplied = appendReply.StateMachineLoad = 0;
        appendReply.HasStuckWork = false;
        return appendReply;
    }
}
