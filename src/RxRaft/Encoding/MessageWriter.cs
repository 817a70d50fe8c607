using System.Buffers;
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

    private readonly Proto.AppendEntries append = new() { Entries = new() };
    private readonly Proto.AppendEntriesReply appendReply = new();
    private readonly Proto.Payloads columns = new();
    private readonly EnvelopeCache envelopes = new();

    /// <summary>Appends a message to a buffer, as one frame.</summary>
    /// <returns>False if the message is too large for one frame. The contents of the buffer are then unchanged.</returns>
    public bool TryWrite(RaftMessage message, SendBuffer buffer)
    {
        var start = BeginFrame(buffer);
        buffer.Write(envelopes.Encode(message.Sender));
        var fits = message switch
        {
            RaftMessage.AppendEntries append =>
                TryWrite(Kind.AppendEntries, ToProto(append, out var length), buffer, start, append.Entries.Count, length),
            RaftMessage.Forward forward =>
                TryWrite(Kind.Forward, ToProto(forward, out var length), buffer, start, forward.Proposals.Count, length),
            RaftMessage.InstallSnapshot chunk =>
                TryWrite(Kind.InstallSnapshot, ControlMessageWriter.ToProto(chunk), buffer, start, 0, chunk.Data.Length),
            RaftMessage.AppendEntriesReply reply =>
                TryWrite(Kind.AppendEntriesReply, ToProto(reply), buffer, start, 0, 0),
            _ => TryWrite(ControlMessageWriter.GetKind(message), ControlMessageWriter.ToProto(message), buffer, start, 0, 0),
        };
        if (fits) WriteAttachment(message, buffer);
        else buffer.Truncate(start);
        return fits;
    }

    /// <summary>Appends a handshake message to a buffer, as one frame.</summary>
    public static void WritePlainMessage(Kind kind, IMessage message, SendBuffer buffer)
    {
        var start = BeginFrame(buffer);
        WriteMessageAndHeader(kind, message, buffer, start, attachmentLength: 0);
    }

    private bool TryWrite(Kind kind, IMessage message, SendBuffer buffer, int start, int payloadCount, long attachmentLength)
    {
        if (attachmentLength > maximum || payloadCount > maximum / MinEntrySize) return false;

        WriteMessageAndHeader(kind, message, buffer, start, (int)attachmentLength);
        return buffer.Count - start + attachmentLength <= maximum;
    }

    /// <summary>Leaves room for the header of a frame, and returns its offset.</summary>
    private static int BeginFrame(SendBuffer buffer)
    {
        var start = buffer.Count;
        buffer.GetSpan(FrameHeader.HeaderLength);
        buffer.Advance(FrameHeader.HeaderLength);
        return start;
    }

    private static void WriteMessageAndHeader(
        Kind kind, IMessage message, SendBuffer buffer, int start, int attachmentLength)
    {
        message.WriteTo(buffer);

        var messageStart = start + FrameHeader.HeaderLength;
        var header       = new FrameHeader(kind, buffer.Count - messageStart, attachmentLength);
        header.Write(buffer[start..messageStart]);
    }

    private static void WriteAttachment(RaftMessage message, SendBuffer buffer)
    {
        if (message is RaftMessage.AppendEntries append) PayloadWriter.AppendCommandBytes(append.Entries, buffer);
        else if (message is RaftMessage.Forward forward) PayloadWriter.AppendCommandBytes(forward.Proposals, buffer);
        else if (message is RaftMessage.InstallSnapshot chunk) buffer.Append(chunk.Data);
    }

    private Proto.AppendEntries ToProto(RaftMessage.AppendEntries message, out long attachmentLength)
    {
        append.Term         = message.Term.Value;
        append.Round        = message.Round.Value;
        append.PrevLogTerm  = message.PrevLog.Term.Value;
        append.PrevLogIndex = message.PrevLog.Index.Value;
        append.LeaderCommit = message.LeaderCommit.Value;
        append.Entries      = columns;
        attachmentLength    = PayloadWriter.WritePayloads(columns, message.Entries);
        append.Shortage = (uint)message.Shortage;
        append.UnavailableVoters.Clear();
        append.VoterProblems.Clear();
        for (var i = 0; i < message.UnavailableVoters.Count; i++)
        {
            append.UnavailableVoters.Add(message.UnavailableVoters[i].Node.Value);
            append.VoterProblems.Add((uint)message.UnavailableVoters[i].Problem);
        }

        return append;
    }

    private Proto.Forward ToProto(RaftMessage.Forward message, out long attachmentLength)
    {
        attachmentLength = PayloadWriter.WritePayloads(columns, message.Proposals);
        return new Proto.Forward { Term = message.Term.Value, Proposals = columns };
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
        _ => throw Unreachable.Case(result),
    };
}
