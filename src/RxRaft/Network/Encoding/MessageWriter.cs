using Google.Protobuf;
using Kind = RxRaft.Proto.Kind;
using Result = RxRaft.Proto.AppendEntriesReply.Types.Result;

namespace RxRaft.Transport;

/// <summary>Encodes messages as frames. Reuses the protobuf objects of the frequent messages. Not thread-safe.</summary>
/// <param name="maximum">Maximum size of a frame, in bytes. Also limits the number of payloads in a message.</param>
internal sealed class MessageWriter(int maximum)
{
    /// <summary>The smallest <see cref="LogEntry.Size"/> of an entry, in bytes.</summary>
    public static readonly int MinEntrySize = LogEntry.SizeOf(Payload.Noop.Instance);

    private readonly Proto.AppendEntries append = new();
    private readonly Proto.AppendEntriesReply appendReply = new();
    private readonly EnvelopeCache envelopes = new();

    /// <summary>Appends a message to a buffer, as one frame.</summary>
    /// <returns>False if the message is too large for one frame. The contents of the buffer are then unchanged.</returns>
    public bool TryWrite(RaftMessage message, ByteWriter buffer)
    {
        if (CountPayloads(message) > maximum / MinEntrySize) return false;

        var start = buffer.Length;
        buffer.Reserve(FrameHeader.HeaderLength);
        buffer.WriteBytes(envelopes.Encode(message.Sender));
        var (kind, proto) = ToProto(message);
        proto.WriteTo(buffer);
        var attachmentStart = buffer.Length;
        WriteAttachment(message, buffer);
        WriteHeader(kind, buffer, start, attachmentStart);

        var fits = buffer.Length - start <= maximum;
        if (!fits) buffer.Truncate(start);
        return fits;
    }

    /// <summary>Returns the number of entries or proposals in a message.</summary>
    public static int CountPayloads(RaftMessage message) =>
        (message as RaftMessage.AppendEntries)?.Entries.Count ?? (message as RaftMessage.Forward)?.Proposals.Count ?? 0;

    /// <summary>Appends a message without an envelope or an attachment to a buffer, as one frame.</summary>
    public static void WritePlainMessage(Kind kind, IMessage message, ByteWriter buffer)
    {
        var start = buffer.Length;
        buffer.Reserve(FrameHeader.HeaderLength);
        message.WriteTo(buffer);
        WriteHeader(kind, buffer, start, attachmentStart: buffer.Length);
    }

    /// <summary>Fills in the header of the frame with which the buffer ends.</summary>
    private static void WriteHeader(Kind kind, ByteWriter buffer, int start, int attachmentStart)
    {
        var messageStart = start + FrameHeader.HeaderLength;
        new FrameHeader(kind, attachmentStart - messageStart, buffer.Length - attachmentStart).Write(buffer.Written[start..messageStart]);
    }

    private static void WriteAttachment(RaftMessage message, ByteWriter buffer)
    {
        if (message is RaftMessage.AppendEntries { Entries.IsEmpty: false } append) buffer.WriteEntries(append.Entries);
        else if (message is RaftMessage.Forward forward) buffer.WriteProposals(forward.Proposals);
        else if (message is RaftMessage.InstallSnapshot chunk) buffer.WriteBytes(chunk.Data.Span);
    }

    private (Kind, IMessage) ToProto(RaftMessage message) => message switch
    {
        RaftMessage.AppendEntries request => (Kind.AppendEntries, ToProto(request)),
        RaftMessage.AppendEntriesReply reply => (Kind.AppendEntriesReply, ToProto(reply)),
        RaftMessage.Forward => (Kind.Forward, new Proto.Forward { Term = message.Term.Value }),
        RaftMessage.InstallSnapshot chunk => (Kind.InstallSnapshot, ControlMessageWriter.ToProto(chunk)),
        _ => (ControlMessageWriter.GetKind(message), ControlMessageWriter.ToProto(message)),
    };

    private Proto.AppendEntries ToProto(RaftMessage.AppendEntries message)
    {
        append.Term         = message.Term.Value;
        append.Round        = message.Round.Value;
        append.PrevLogTerm  = message.PrevLog.Term.Value;
        append.PrevLogIndex = message.PrevLog.Index.Value;
        append.LeaderCommit = message.LeaderCommit.Value;
        append.Shortage     = (uint)message.Shortage;
        append.UnavailableVoters.Clear();
        append.VoterProblems.Clear();
        for (var i = 0; i < message.UnavailableVoters.Count; i++)
        {
            append.UnavailableVoters.Add(message.UnavailableVoters[i].Node.Value);
            append.VoterProblems.Add((uint)message.UnavailableVoters[i].Problem);
        }

        return append;
    }

    private Proto.AppendEntriesReply ToProto(RaftMessage.AppendEntriesReply message)
    {
        var (result, index, term) = GetResultFields(message.Result);
        appendReply.Term      = message.Term.Value;
        appendReply.Round     = message.Round.Value;
        appendReply.Result    = result;
        appendReply.Index     = index;
        appendReply.IndexTerm = term;
        appendReply.Shortage = (uint)message.Shortage;
        appendReply.AwaitedSnapshotIndex = message.AwaitedSnapshotIndex.Value;
        appendReply.WriteTime = (message.Result as AppendResult.Received)?.WriteTime.Ticks ?? 0;
        appendReply.LastApplied = message.Applied.LastApplied.Value;
        appendReply.StateMachineLoad = (uint)message.Applied.Load;
        appendReply.HasStuckWork = message.Applied.HasStuckWork;
        return appendReply;
    }

    private static (Result Result, ulong Index, ulong Term) GetResultFields(AppendResult result) => result switch
    {
        AppendResult.Success(var match) => (Result.Success, match.Value, 0),
        AppendResult.Overloaded(var match) => (Result.Overloaded, match.Value, 0),
        AppendResult.Conflict(var hint) => (Result.Conflict, hint.Index.Value, hint.Term.Value),
        AppendResult.NeverJoined => (Result.NeverJoined, 0, 0),
        AppendResult.StaleTerm => (Result.StaleTerm, 0, 0),
        AppendResult.Received => (Result.Received, 0, 0),
    };
}
