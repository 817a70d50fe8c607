using System.Buffers;
using Google.Protobuf;
using Kind = RxRaft.Proto.Kind;
using OutcomeKind = RxRaft.Proto.ForwardReply.Types.Outcome;

namespace RxRaft.Transport;

/// <summary>Decodes the infrequent messages: all but AppendEntries, its reply, and Forward.</summary>
internal static class ControlMessageReader
{
    /// <summary>Decodes a message.</summary>
    /// <returns>The message, or null if this version does not know its kind.</returns>
    /// <exception cref="InvalidFrameException">The message is inconsistent.</exception>
    /// <exception cref="InvalidProtocolBufferException">The bytes are not a valid protobuf message.</exception>
    public static RaftMessage? Read(Kind kind, in ReadOnlySequence<byte> message, in ReadOnlySequence<byte> attachment)
    {
        if (kind is >= Kind.PreVote and <= Kind.ShareResults and not Kind.InstallSnapshot)
            RequireNoAttachment(kind, attachment);

        return kind switch
        {
            Kind.Discover => FromProto(Proto.Discover.Parser.ParseFrom(message)),
            Kind.DiscoverReply => FromProto(Proto.DiscoverReply.Parser.ParseFrom(message)),
            Kind.SenderRejected => FromProto(Proto.SenderRejected.Parser.ParseFrom(message)),
            Kind.PreVote => FromProto(Proto.PreVote.Parser.ParseFrom(message)),
            Kind.PreVoteReply => FromProto(Proto.PreVoteReply.Parser.ParseFrom(message)),
            Kind.RequestVote => FromProto(Proto.RequestVote.Parser.ParseFrom(message)),
            Kind.RequestVoteReply => FromProto(Proto.RequestVoteReply.Parser.ParseFrom(message)),
            Kind.InstallSnapshot => FromProto(Proto.InstallSnapshot.Parser.ParseFrom(message), attachment),
            Kind.InstallSnapshotReply => FromProto(Proto.InstallSnapshotReply.Parser.ParseFrom(message)),
            Kind.TimeoutNow => FromProto(Proto.TimeoutNow.Parser.ParseFrom(message)),
            Kind.ReportDigest => FromProto(Proto.ReportDigest.Parser.ParseFrom(message)),
            Kind.CompareResults => FromProto(Proto.CompareResults.Parser.ParseFrom(message)),
            Kind.CompareResultsReply => FromProto(Proto.CompareResultsReply.Parser.ParseFrom(message)),
            Kind.ShareResults => FromProto(Proto.ShareResults.Parser.ParseFrom(message)),
            Kind.ReadClock => FromProto(Proto.ReadClock.Parser.ParseFrom(message)),
            Kind.ReadClockReply => FromProto(Proto.ReadClockReply.Parser.ParseFrom(message)),
            Kind.ReadIndex => FromProto(Proto.ReadIndex.Parser.ParseFrom(message)),
            Kind.ReadIndexReply => FromProto(Proto.ReadIndexReply.Parser.ParseFrom(message)),
            Kind.ForwardReply => FromProto(Proto.ForwardReply.Parser.ParseFrom(message)),
            _ => null,
        };
    }

    /// <summary>Checks that a message of a kind without attachment has none.</summary>
    /// <exception cref="InvalidFrameException">The message has an attachment.</exception>
    public static void RequireNoAttachment(Kind kind, in ReadOnlySequence<byte> attachment)
    {
        if (!attachment.IsEmpty)
            throw new InvalidFrameException($"{kind} has an attachment of {attachment.Length} bytes: it must have none");
    }

    /// <summary>Converts the number of a cause, which may come from a later version.</summary>
    public static RejectionCause ReadRejectionCause(int number) =>
        Enum.IsDefined((RejectionCause)number) ? (RejectionCause)number : RejectionCause.Unspecified;

    /// <exception cref="InvalidFrameException">The number of milliseconds is not a date.</exception>
    public static long ReadWallClock(long milliseconds) => milliseconds is >= 0 and <= Payload.Command.MaxWallClock
        ? milliseconds
        : throw new InvalidFrameException($"wall_clock is {milliseconds}: it must be from 0 to {Payload.Command.MaxWallClock}");

    private static RaftMessage.Discover FromProto(Proto.Discover proto) => new(
        new(proto.Term), proto.IsBlank, ConfigurationEncoding.FromProto(proto.ListedMembers), ConfigurationEncoding.ReadSet(proto.Reached));

    private static RaftMessage.DiscoverReply FromProto(Proto.DiscoverReply proto) => new(
        new(proto.Term), proto.StartId, proto.IsBlank, ConfigurationEncoding.FromProto(proto.ListedMembers),
        ConfigurationEncoding.FromProto(proto.FirstConfiguration));

    private static RaftMessage.SenderRejected? FromProto(Proto.SenderRejected proto) => Enum.IsDefined((SenderRejectionCause)proto.Cause)
        ? new(new(proto.Term), (SenderRejectionCause)proto.Cause, MetadataEncoding.FromProto(proto.Subject))
        : null;

    private static RaftMessage.PreVote FromProto(Proto.PreVote proto) =>
        new(new(proto.Term), new(proto.Round), ReadPosition(proto.LastLog)) { IsEarly = proto.IsEarly };

    private static RaftMessage.PreVoteReply FromProto(Proto.PreVoteReply proto) =>
        new(new(proto.Term), new(proto.Round), proto.VoteGranted) { WriteTime = ReadWriteTime(proto.WriteTime) };

    private static RaftMessage.RequestVote FromProto(Proto.RequestVote proto) =>
        new(new(proto.Term), ReadPosition(proto.LastLog), proto.HasTransferRound ? Some(new Round(proto.TransferRound)) : None)
        {
            IsEarly = proto.IsEarly,
            WriteTime = ReadWriteTime(proto.WriteTime),
        };

    public static TimeSpan ReadWriteTime(long ticks) => new(Math.Clamp(ticks, 0, StorageStatus.MaxWriteTime.Ticks));

    private static RaftMessage.RequestVoteReply FromProto(Proto.RequestVoteReply proto) =>
        new(new(proto.Term), proto.VoteGranted) { Leases = ReadLeases(proto.Leases) };

    private static LeaseReport ReadLeases(Proto.LeaseReport? proto) =>
        proto is null ? default
        : proto.WithReads >= 0 && proto.WithReads <= proto.All && proto.All <= TimeSpan.TicksPerDay
            ? new LeaseReport(new(proto.All), new(proto.WithReads))
            : throw new InvalidFrameException(
                $"A lease report has all {proto.All} and with_reads {proto.WithReads}: 0 <= with_reads <= all <= one day must hold");

    private static RaftMessage.InstallSnapshot FromProto(Proto.InstallSnapshot proto, in ReadOnlySequence<byte> attachment)
    {
        RequireNotNegative("snapshot_size", proto.SnapshotSize);
        RequireNotNegative("offset", proto.Offset);
        if (proto.Offset > proto.SnapshotSize || attachment.Length > proto.SnapshotSize - proto.Offset)
            throw new InvalidFrameException(
                $"A chunk of {attachment.Length} bytes at offset {proto.Offset} exceeds its snapshot of {proto.SnapshotSize} bytes");

        var configuration = ConfigurationEncoding.FromProto(proto.Configuration);
        return new(
            new(proto.Term), new(proto.Round), new(ReadPosition(proto.LastIncluded), configuration, proto.SnapshotSize),
            proto.Offset, attachment.ToArray());
    }

    private static RaftMessage.InstallSnapshotReply FromProto(Proto.InstallSnapshotReply proto)
    {
        RequireNotNegative("received_bytes", proto.ReceivedBytes);
        return new(new(proto.Term), new(proto.Round), ReadPosition(proto.LastIncluded), proto.ReceivedBytes, proto.Installed);
    }

    private static RaftMessage.TimeoutNow FromProto(Proto.TimeoutNow proto) =>
        new(new(proto.Term), new(proto.Round)) { Leases = ReadLeases(proto.Leases), IsAutomatic = proto.IsAutomatic };

    private static RaftMessage.CompareResults FromProto(Proto.CompareResults proto) =>
        new(new(proto.Term), ReadPosition(proto.Committed), ResultDigestEncoding.FromProto(proto.Results));

    private static RaftMessage.CompareResultsReply FromProto(Proto.CompareResultsReply proto) =>
        new(new(proto.Term), ResultDigestEncoding.FromProto(proto.Results));

    private static RaftMessage.ShareResults FromProto(Proto.ShareResults proto) =>
        new(new(proto.Term), proto.Build, ResultDigestEncoding.FromProto(proto.Results));

    private static RaftMessage.ReportDigest FromProto(Proto.ReportDigest proto) =>
        new(new(proto.Term), MetadataEncoding.FromProto(proto.Digest));

    private static RaftMessage.ReadClock FromProto(Proto.ReadClock proto) => new(new(proto.Term), ReadSentAt(proto.SentAt));

    private static RaftMessage.ReadClockReply FromProto(Proto.ReadClockReply proto) =>
        new(new(proto.Term), ReadSentAt(proto.SentAt), ReadWallClock(proto.WallClock)) { IsOutvoted = proto.Outvoted };

    private static MonotonicTime ReadSentAt(long ticks)
    {
        RequireNotNegative("sent_at", ticks);
        return new(new(ticks));
    }

    private static RaftMessage.ReadIndex FromProto(Proto.ReadIndex proto) => new(new(proto.Term), new(proto.Round));

    private static RaftMessage.ReadIndexReply FromProto(Proto.ReadIndexReply proto) =>
        new(new(proto.Term), new(proto.Round), proto.HasIndex ? Some(new LogIndex(proto.Index)) : None);

    private static RaftMessage.ForwardReply FromProto(Proto.ForwardReply proto) =>
        new(new(proto.Term), new(new(proto.Session), proto.Sequence), proto.Outcome switch
        {
            OutcomeKind.Done => new RequestOutcome.Done(),
            OutcomeKind.NotLeader => new RequestOutcome.NotLeader(proto.HasLeader ? Some(new NodeId(proto.Leader)) : None),
            OutcomeKind.Busy => new RequestOutcome.Busy(proto.Detail),
            OutcomeKind.Rejected => new RequestOutcome.Rejected(ReadRejectionCause(proto.Cause), proto.Detail),
            _ => new RequestOutcome.Unknown(),              // safe for every outcome that a later version may send
        });

    private static LogPosition ReadPosition(Proto.Position? proto) =>
        proto is null ? LogPosition.Zero : new(new(proto.Term), new(proto.Index));

    private static void RequireNotNegative(string field, long value)
    {
        if (value < 0) throw new InvalidFrameException($"{field} is {value}: it must not be negative");
    }
}
