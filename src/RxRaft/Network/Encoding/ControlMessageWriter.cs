using Google.Protobuf;
using Kind = RxRaft.Proto.Kind;
using OutcomeKind = RxRaft.Proto.ForwardReply.Types.Outcome;

namespace RxRaft.Transport;

/// <summary>Encodes the infrequent messages: all but AppendEntries, its reply, and Forward.</summary>
internal static class ControlMessageWriter
{
    /// <summary>Returns the kind of a message in its frame header.</summary>
    public static Kind GetKind(RaftMessage message) => message switch
    {
        RaftMessage.Discover => Kind.Discover,
        RaftMessage.DiscoverReply => Kind.DiscoverReply,
        RaftMessage.SenderRejected => Kind.SenderRejected,
        RaftMessage.PreVote => Kind.PreVote,
        RaftMessage.PreVoteReply => Kind.PreVoteReply,
        RaftMessage.RequestVote => Kind.RequestVote,
        RaftMessage.RequestVoteReply => Kind.RequestVoteReply,
        RaftMessage.AppendEntries => Kind.AppendEntries,
        RaftMessage.AppendEntriesReply => Kind.AppendEntriesReply,
        RaftMessage.InstallSnapshot => Kind.InstallSnapshot,
        RaftMessage.InstallSnapshotReply => Kind.InstallSnapshotReply,
        RaftMessage.TimeoutNow => Kind.TimeoutNow,
        RaftMessage.ReportDigest => Kind.ReportDigest,
        RaftMessage.CompareResults => Kind.CompareResults,
        RaftMessage.CompareResultsReply => Kind.CompareResultsReply,
        RaftMessage.ShareResults => Kind.ShareResults,
        RaftMessage.ReadClock => Kind.ReadClock,
        RaftMessage.ReadClockReply => Kind.ReadClockReply,
        RaftMessage.ReadIndex => Kind.ReadIndex,
        RaftMessage.ReadIndexReply => Kind.ReadIndexReply,
        RaftMessage.Forward => Kind.Forward,
        RaftMessage.ForwardReply => Kind.ForwardReply,
    };

    /// <summary>Converts a message, without its attachment.</summary>
    public static IMessage ToProto(RaftMessage message) => message switch
    {
        RaftMessage.Discover request => ToProto(request),
        RaftMessage.DiscoverReply reply => ToProto(reply),
        RaftMessage.SenderRejected(var term, var cause, var subject) =>
            new Proto.SenderRejected { Term = term.Value, Cause = (int)cause, Subject = MetadataEncoding.ToProto(subject) },
        RaftMessage.PreVote(var term, var round, var lastLog) request =>
            new Proto.PreVote { Term = term.Value, Round = round.Value, LastLog = ToProto(lastLog), IsEarly = request.IsEarly },
        RaftMessage.PreVoteReply(var term, var round, var granted) reply =>
            new Proto.PreVoteReply { Term = term.Value, Round = round.Value, VoteGranted = granted, WriteTime = reply.WriteTime.Ticks },
        RaftMessage.RequestVote request => ToProto(request),
        RaftMessage.RequestVoteReply(var term, var granted) reply =>
            new Proto.RequestVoteReply { Term = term.Value, VoteGranted = granted, Leases = ToProto(reply.Leases) },
        RaftMessage.InstallSnapshot chunk => ToProto(chunk),
        RaftMessage.InstallSnapshotReply reply => ToProto(reply),
        RaftMessage.TimeoutNow(var term, var round) { Leases: var leases, IsAutomatic: var isAutomatic } =>
            new Proto.TimeoutNow { Term = term.Value, Round = round.Value, Leases = ToProto(leases), IsAutomatic = isAutomatic },
        RaftMessage.ReportDigest(var term, var digest) =>
            new Proto.ReportDigest { Term = term.Value, Digest = MetadataEncoding.ToProto(digest) },
        RaftMessage.CompareResults(var term, var committed, var results) =>
            new Proto.CompareResults { Term = term.Value, Committed = ToProto(committed), Results = ResultDigestEncoding.ToProto(results) },
        RaftMessage.CompareResultsReply(var term, var results) =>
            new Proto.CompareResultsReply { Term = term.Value, Results = ResultDigestEncoding.ToProto(results) },
        RaftMessage.ShareResults(var term, var build, var results) =>
            new Proto.ShareResults { Term = term.Value, Build = build, Results = ResultDigestEncoding.ToProto(results) },
        RaftMessage.ReadClock(var term, var sentAt) => new Proto.ReadClock { Term = term.Value, SentAt = sentAt.SinceStart.Ticks },
        RaftMessage.ReadClockReply(var term, var sentAt, var wallClock) { IsOutvoted: var outvoted } =>
            new Proto.ReadClockReply { Term = term.Value, SentAt = sentAt.SinceStart.Ticks, WallClock = wallClock, Outvoted = outvoted },
        RaftMessage.ReadIndex(var term, var round) => new Proto.ReadIndex { Term = term.Value, Round = round.Value },
        RaftMessage.ReadIndexReply reply => ToProto(reply),
        RaftMessage.ForwardReply reply => ToProto(reply),
        RaftMessage.AppendEntries or RaftMessage.AppendEntriesReply or RaftMessage.Forward => throw Unreachable.Case(message),
    };

    private static Proto.LeaseReport? ToProto(LeaseReport report) =>
        report == default ? null : new() { All = report.All.Ticks, WithReads = report.WithReads.Ticks };

    private static Proto.RequestVote ToProto(RaftMessage.RequestVote request)
    {
        var proto = new Proto.RequestVote
        {
            Term      = request.Term.Value,
            LastLog   = ToProto(request.LastLog),
            IsEarly   = request.IsEarly,
            WriteTime = request.WriteTime.Ticks,
        };
        request.TransferRound.IfSome(round => proto.TransferRound = round.Value);
        return proto;
    }

    private static Proto.Discover ToProto(RaftMessage.Discover request) => new()
    {
        Term          = request.Term.Value,
        IsBlank       = request.IsBlank,
        ListedMembers = ConfigurationEncoding.ToProto(request.ListedMembers),
        Reached       = { toSeq(request.Reached).Map(node => node.Value) },
    };

    private static Proto.DiscoverReply ToProto(RaftMessage.DiscoverReply reply) => new()
    {
        Term               = reply.Term.Value,
        StartId            = reply.StartId,
        IsBlank            = reply.IsBlank,
        ListedMembers      = ConfigurationEncoding.ToProto(reply.ListedMembers),
        FirstConfiguration = ConfigurationEncoding.ToProto(reply.FirstConfiguration),
    };

    private static Proto.InstallSnapshot ToProto(RaftMessage.InstallSnapshot chunk) => new()
    {
        Term          = chunk.Term.Value,
        Round         = chunk.Round.Value,
        LastIncluded  = ToProto(chunk.Snapshot.LastIncluded),
        Configuration = ConfigurationEncoding.ToProto(chunk.Snapshot.Configuration),
        SnapshotSize  = chunk.Snapshot.Size,
        Offset        = chunk.Offset,
    };

    private static Proto.InstallSnapshotReply ToProto(RaftMessage.InstallSnapshotReply reply) => new()
    {
        Term          = reply.Term.Value,
        Round         = reply.Round.Value,
        LastIncluded  = ToProto(reply.LastIncluded),
        ReceivedBytes = reply.ReceivedBytes,
        Installed     = reply.Installed,
    };

    private static Proto.ReadIndexReply ToProto(RaftMessage.ReadIndexReply reply)
    {
        var proto = new Proto.ReadIndexReply { Term = reply.Term.Value, Round = reply.Round.Value };
        reply.Index.IfSome(index => proto.Index = index.Value);
        return proto;
    }

    private static Proto.ForwardReply ToProto(RaftMessage.ForwardReply reply)
    {
        var (outcome, leader, detail) = GetOutcomeFields(reply.Outcome);
        var proto = new Proto.ForwardReply
        {
            Term     = reply.Term.Value,
            Session  = reply.Request.Session.Value,
            Sequence = reply.Request.Sequence,
            Outcome  = outcome,
            Detail   = detail,
            Cause    = reply.Outcome is RequestOutcome.Rejected rejected ? (int)rejected.Cause : 0,
        };
        leader.IfSome(node => proto.Leader = node.Value);
        return proto;
    }

    private static (OutcomeKind Kind, Option<NodeId> Leader, string Detail) GetOutcomeFields(RequestOutcome outcome) => outcome switch
    {
        RequestOutcome.Done => (OutcomeKind.Done, None, ""),
        RequestOutcome.NotLeader(var leader) => (OutcomeKind.NotLeader, leader, ""),
        RequestOutcome.Busy(var limit) => (OutcomeKind.Busy, None, limit),
        RequestOutcome.Unknown => (OutcomeKind.Unknown, None, ""),
        RequestOutcome.Rejected(_, var reason) => (OutcomeKind.Rejected, None, reason),
    };

    private static Proto.Position ToProto(LogPosition position) =>
        new() { Term = position.Term.Value, Index = position.Index.Value };
}
