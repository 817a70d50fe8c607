using Spectre.Console;
using static System.FormattableString;

namespace RxRaft.Samples;

/// <summary>The table of a cluster from the view of one node: all about itself, and what it knows about the others.</summary>
internal static class NodeTable
{
    private const int WidthOfOtherColumns = 70;     // all columns except the timer, with their padding

    public static Table Create(NodeStatus status, NodeId selectedNode, int width)
    {
        var timerWidth = width - WidthOfOtherColumns;
        var table = TableFormat.CreateTable(
            TableFormat.CreateColumn("node", 5), TableFormat.CreateColumn("role", 10),
            TableFormat.CreateColumn("term", 4), TableFormat.CreateColumn("vote", 4),
            TableFormat.CreateColumn("leader", 6), TableFormat.CreateColumn("log", 9),
            TableFormat.CreateColumn("commit", 7), TableFormat.CreateColumn("count", 7).RightAligned(),
            TableFormat.CreateColumn("timer ms", timerWidth), TableFormat.CreateColumn("link", 8));

        foreach (var node in status.Nodes)
            table.AddRow(node == status.State.Self
                ? CreateOwnRow(status, selectedNode, timerWidth)
                : CreatePeerRow(status, node, selectedNode, timerWidth));
        return table;
    }

    private static Markup[] CreateOwnRow(NodeStatus status, NodeId selectedNode, int timerWidth) =>
    [
        new(TableFormat.FormatNode(status.State.Self, status.State.Self == selectedNode)),
        new(AddColour(status.Role)),
        new($"{status.State.CurrentTerm}"),
        new(TableFormat.FormatNode(status.State.VotedFor)),
        new(TableFormat.FormatNode(status.State.LeaderId)),
        new($"{status.State.LastLog}"),
        new($"{status.State.CommitIndex}"),
        new(Invariant($"{status.Count}")),
        new(TableFormat.FormatCountdowns(status.Countdowns, timerWidth)),
        new("self"),
    ];

    private static Markup[] CreatePeerRow(NodeStatus status, NodeId peer, NodeId selectedNode, int timerWidth)
    {
        var progress   = status.GetProgress(peer);
        var isLeader   = status.State.LeaderId == peer;
        var connection = PeerConnection.Get(status.Connections, peer);
        return
        [
            new(TableFormat.FormatNode(peer, peer == selectedNode)),
            new(AddColour(status.GetRole(peer))),
            new(isLeader ? $"{status.State.CurrentTerm}" : "-"),
            new("-"),
            new("-"),
            new(progress.Match(known => $"{known.MatchIndex}", () => "-")),
            new((progress.Case as FollowerProgress.Replicate)?.SentCommitIndex is { } commit ? $"{commit}" : "-"),
            new("-"),
            new($"[grey]{progress.Match(known => DescribeProgress(known, timerWidth), () => "")}[/]"),
            new(connection is { Outbound: true, Inbound: true } ? $"{connection}" : $"[bold red]{connection}[/]"),
        ];
    }

    private static string AddColour(string role) => role switch
    {
        "LEADER" => "[bold green]LEADER[/]",
        "candidate" or "pre-vote" or "not joined" => $"[yellow]{role}[/]",
        "removed" or "non-member" => $"[red]{role}[/]",
        _ => $"[blue]{role}[/]",
    };

    /// <summary>Describes what the leader sends to a follower, in a long form if it fits, else in a short one.</summary>
    private static string DescribeProgress(FollowerProgress progress, int width)
    {
        var (shortText, longText) = progress switch
        {
            FollowerProgress.Replicate { InflightAppends.IsEmpty: true } p => ("in sync", $"in sync, next entry {p.NextIndex}"),
            FollowerProgress.Replicate p => (
                Invariant($"{p.InflightAppends.Count} sent"),
                Invariant($"{p.InflightAppends.Count} appends in flight, next entry {p.NextIndex}")),
            FollowerProgress.Probe p => ($"probe {p.NextIndex}", $"finding the last matching entry, at {p.NextIndex}"),
            FollowerProgress.Install p => (
                Invariant($"{p.ReceivedBytes} B"),
                Invariant($"snapshot: {p.ReceivedBytes} of {p.Snapshot.Size} bytes")),
            FollowerProgress.Excluded => ("excluded", "excluded: it has lost entries"),
            _ => throw new InvalidOperationException($"Unknown progress: {progress}"),
        };
        return longText.Length <= width ? longText : shortText;
    }
}
