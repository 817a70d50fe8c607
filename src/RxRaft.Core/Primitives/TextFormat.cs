using System.Globalization;

namespace RxRaft.Protocol;

/// <summary>Formats values as text. The result does not depend on the culture, so transcripts are equal everywhere.</summary>
internal static class TextFormat
{
    public static string Milliseconds(TimeSpan duration) =>
        duration.TotalMilliseconds.ToString("0.0##", CultureInfo.InvariantCulture) + " ms";

    public static string Invariant(FormattableString text) => FormattableString.Invariant(text);

    /// <summary>For example "S1 S3 S5", or "none".</summary>
    public static string Nodes(Set<NodeId> nodes) => nodes.IsEmpty ? "none" : string.Join(' ', nodes);

    /// <summary>For example "S1 S3 S5", or "none".</summary>
    public static string Nodes(Seq<NodeId> nodes) => nodes.IsEmpty ? "none" : string.Join(' ', nodes);

    public static string Node(Option<NodeId> node) => node.Match(id => id.ToString(), () => "none");

    /// <summary>For example "1 entry" or "2 entries".</summary>
    public static string EntryCount(ulong count) => count == 1 ? "1 entry" : Invariant($"{count} entries");

    public static string Name(Role role) => role switch
    {
        Role.Follower => "follower",
        Role.PreCandidate => "pre-candidate",
        Role.Candidate => "candidate",
        Role.Leader => "leader",
        _ => throw Unreachable.Case(role),
    };

    public static string Name(RaftMessage message) => message switch
    {
        RaftMessage.Discover => "Discover",
        RaftMessage.DiscoverReply => "Discover reply",
        RaftMessage.SenderRejected => "SenderRejected",
        RaftMessage.PreVote => "PreVote",
        RaftMessage.PreVoteReply => "PreVote reply",
        RaftMessage.RequestVote => "RequestVote",
        RaftMessage.RequestVoteReply => "RequestVote reply",
        RaftMessage.AppendEntries => "AppendEntries",
        RaftMessage.AppendEntriesReply => "AppendEntries reply",
        RaftMessage.InstallSnapshot => "InstallSnapshot",
        RaftMessage.InstallSnapshotReply => "InstallSnapshot reply",
        RaftMessage.TimeoutNow => "TimeoutNow",
        RaftMessage.ReportDigest => "ReportDigest",
        RaftMessage.ReadIndex => "ReadIndex",
        RaftMessage.ReadIndexReply => "ReadIndex reply",
        RaftMessage.Forward => "Forward",
        RaftMessage.ForwardReply => "Forward reply",
        _ => throw Unreachable.Case(message),
    };
}
