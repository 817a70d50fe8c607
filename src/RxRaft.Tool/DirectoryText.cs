using static RxRaft.Tool.Output;

namespace RxRaft.Tool;

/// <summary>Formats what the directory of a stopped node contains.</summary>
internal static class DirectoryText
{
    public static IEnumerable<string> Format(DataDirectoryReport report) => FormatTable(
        ["Node", report.Node is { } node ? $"S{node} of cluster {report.Cluster} (identity {report.ClusterIdentity})" : "unknown"],
        ["Members", DescribeMembers(report)],
        ["Term", $"{report.Term}" + (report.VotedFor is { } vote ? $", voted for S{vote}" : "")],
        ["Last entry", $"{report.LastTerm}:{report.LastIndex} (term:index)"],
        ["Log", report.FirstTerm is null ? "empty" : $"entries {report.FirstIndex} to {report.LastIndex}, {FormatBytes(report.LogBytes)}"],
        ["Snapshot", report.SnapshotIndex == 0 ? "none" : $"up to entry {report.SnapshotIndex}, {FormatBytes(report.SnapshotBytes)}"],
        ["Levels", $"feature {report.FeatureLevel}, library {report.LibraryLevel}"],
        ["Files", $"{FormatBytes(report.FileBytes)}, {DescribeCondition(report)}"]);

    public static IEnumerable<string> FormatMembers(DataDirectoryReport report) => FormatTable(
    [
        ["NODE", "ADDRESS", "KIND"],
        .. report.Members.Select(string[] (member) => [$"S{member.Id}", member.Address ?? "-", member.IsVoter ? "voter" : "learner"]),
    ]);

    private static string DescribeMembers(DataDirectoryReport report) => report.Members.Count == 0
        ? report.IsIntact ? "none: the node has not joined a cluster" : "unknown"
        : string.Join(' ', report.Members.Select(member => $"S{member.Id}{(member.IsVoter ? "" : " (learner)")}"))
            + (report.IsJoint ? ", during a change" : "");

    private static string DescribeCondition(DataDirectoryReport report) =>
        !report.IsIntact ? "DAMAGED: the lines above show only what could be read"
        : report.IsOldCopy ? "intact, but an OLD COPY: another node has seen a later state"
        : report.TornTail is null ? "intact"
        : "intact, with an interrupted write that the next start removes";
}
