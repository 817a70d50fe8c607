using static RxRaft.Tool.Output;

namespace RxRaft.Tool;

/// <summary>Formats the status of a running cluster.</summary>
internal static class StatusText
{
    private const string Missing = "-";

    /// <summary>The entries that a member may lack without being reported. A healthy one lacks some under load.</summary>
    private const int MaxLag = 10_000;

    public static IEnumerable<string> Format(ClusterStatus status) =>
    [
        $"Cluster {status.Cluster}: {DescribeLeader(status)}{DescribeMainLevel(status)} (asked S{status.Node.Id})",
        .. FormatTable(
        [
            ["NODE", "ADDRESS", "ROLE", "LAG", "CONTACT", "APPLIED", "LOG", "SNAPSHOT", "DISK", "VERSION", "RXRAFT"],
            .. status.Members.Select(string[] (member) => [.. FormatMember(member, GetRole(member)), .. FormatNode(member.Node)]),
        ]),
        .. FormatClients(status.Clients),
        .. DescribeStateMachines(status),
        .. ToSentence(status.StateDescription),
        .. ToSentence(status.KeyDescription),
        .. ToSentence(status.UpgradeDescription),
        .. DescribePriorities(status),
        .. FindProblems(status),
        .. ToSentence(status.ToleranceDescription),
        .. DescribeOldSnapshots(status),
        .. DescribePendingErasures(status),
        .. DescribeLostQuorum(status),
    ];

    public static IEnumerable<string> FormatMembers(ClusterStatus status) => FormatTable(
    [
        ["NODE", "ADDRESS", "KIND", "LAG", "CONTACT"],
        .. status.Members.Select(member => FormatMember(member, member.IsVoter ? "voter" : "learner")),
    ]);

    public static string DescribeLeader(ClusterStatus status) =>
        status.Leader is { } leader ? $"S{leader} leads in term {status.Term}" : $"no leader in term {status.Term}";

    /// <summary>Names the members' releases of RxRaft; null if they have the same one.</summary>
    /// <remarks>A leader of 0.1.0 does not notice that other members support a higher library level.</remarks>
    public static string? DescribeMixedReleases(ClusterStatus status)
    {
        var nodes = status.Members.Select(member => member.Node).OfType<NodeReport>();
        var releases = nodes.GroupBy(node => node.Version.Split('+')[0], node => node.Id).ToList();
        var places = releases.Select(release => $"RxRaft {release.Key} runs at {FormatNodes(release)}");
        return releases.Count > 1 ? $"{string.Join(", and ", places)}. Deploy the same release to all members, and try again" : null;
    }

    /// <summary>Returns a line for each node that needs attention.</summary>
    public static IEnumerable<string> FindProblems(ClusterStatus status) => status.Members
        .Select(member => (member.Id, Problem: FindProblem(member, status.Node.Id)))
        .Append((status.Node.Id, status.Node.Problem))
        .Where(node => node.Problem is not null).Distinct().Select(node => $"S{node.Id}: {node.Problem}");

    private static string? FindProblem(MemberStatus member, ulong asked) =>
        member.IsSlow ? "runs, but is too slow to report its status: check its CPU, memory and network"
        : member.Node is null ? $"does not answer S{asked}"
        : member.Node.Problem ?? (member.Lag > MaxLag ? $"is {member.Lag} entries behind" : null);

    private static IEnumerable<string> DescribeStateMachines(ClusterStatus status) =>
        from member in status.Members
        from machine in member.Node?.StateMachines ?? []
        group (member.Id, Machine: machine) by machine.Name into nodes
        let level = nodes.Max(node => node.Machine.FeatureLevel)
        let lacking = FormatNodes(status.Members.Select(member => member.Id).Except(nodes.Select(node => node.Id)))
        let withOldSnapshot = FormatNodes(nodes.Where(node => node.Machine.SnapshotFeatureLevel < level).Select(node => node.Id))
        select $"State machine {nodes.Key}: " + (
            level > 0 ? $"feature level {level}" + (withOldSnapshot == "" ? "." : $", but not yet in the snapshot of {withOldSnapshot}.")
            : lacking != "" ? $"not active until it also runs at {lacking}."
            : "not used yet, so it can still be removed.");

    private static string FormatNodes(IEnumerable<ulong> ids) => string.Join(", ", ids.Select(id => $"S{id}"));

    private static string[] ToSentence(string? text) => text is null ? [] : [text + "."];

    private static string DescribeMainLevel(ClusterStatus status) =>
        status.FeatureLevel > 0 ? $", feature level {status.FeatureLevel}"
        : status.Node.MaxFeatureLevel > 0 ? ", main state machine not used yet"
        : "";

    /// <summary>Returns nothing if all voters that answer have the same priority.</summary>
    private static string[] DescribePriorities(ClusterStatus status)
    {
        var voters = status.Members.Where(member => member.IsVoter).Select(member => member.Node).OfType<NodeReport>().ToList();
        if (voters.DistinctBy(voter => voter.LeaderPriority).Count() < 2) return [];

        var preferred = voters.MaxBy(voter => voter.LeaderPriority)!;
        var chosen = voters.Find(voter => voter.IsChosenLeader && voter.LeaderPriority < preferred.LeaderPriority);
        return
        [
            $"Leader priorities: {string.Join(", ", voters.Select(voter => $"S{voter.Id} has {voter.LeaderPriority}"))}."
                + (chosen is null ? "" : $" An operator has chosen S{chosen.Id}; to end that, run 'rxraft transfer {preferred.Id}'."),
        ];
    }

    private static IEnumerable<string> DescribeOldSnapshots(ClusterStatus status) => status.Members
        .Where(member => member.Node?.SnapshotFeatureLevel < status.FeatureLevel)
        .Select(member => $"S{member.Id} has no snapshot at feature level {status.FeatureLevel} yet: do not raise MinFeatureLevel.");

    private static IEnumerable<string> DescribePendingErasures(ClusterStatus status) => status.Members
        .Where(member => member.Node?.ErasedIndex < status.ErasureIndex)
        .Select(member => $"S{member.Id} has not finished the erasure of entry {status.ErasureIndex}.");

    private static IEnumerable<string> FormatClients(IReadOnlyList<ClientStatus> clients) => clients.Count == 0 ? [] : FormatTable(
    [
        ["CLIENT", "VERSION", "RXRAFT", "LEVELS", "COUNT", "PROBLEM"],
        .. clients.Select(string[] (client) =>
        [
            client.Application, client.ApplicationVersion.Split('+')[0], client.Version.Split('+')[0],
            client.MaxFeatureLevel == 0 ? Missing : $"{client.StateMachine} {client.MinFeatureLevel}..{client.MaxFeatureLevel}".Trim(),
            $"{client.Count}", client.Problem ?? Missing,
        ]),
    ]);

    private static string[] DescribeLostQuorum(ClusterStatus status)
    {
        var voters = status.Members.Where(member => member.IsVoter).ToList();
        var working = voters.Count(voter => voter.IsSlow || voter.Node is { CanVote: true });
        return status.Leader is not null || voters.Count == 0 || working > voters.Count / 2 ? [] :
        [
            $"No quorum: {working} of {voters.Count} voters can vote, so remove and add do not work. Start the others with their data. "
                + "Use rxraft recover only if their data is permanently lost.",
        ];
    }

    private static string GetRole(MemberStatus member) =>
        member.IsSlow ? "slow"
        : member.Node is null ? "unreachable"
        : !member.IsVoter ? "learner"
        : member.Node.CanVote ? member.Node.Role : "not-voting";

    private static string[] FormatMember(MemberStatus member, string role) =>
    [
        $"S{member.Id}", member.Address ?? Missing, role, member.Lag is { } lag ? $"{lag}" : Missing,
        member.LastContactSeconds is { } seconds ? FormatSeconds(seconds) : Missing,
    ];

    private static string[] FormatNode(NodeReport? node) => node is null ? [.. Enumerable.Repeat(Missing, 6)] :
    [
        $"{node.AppliedIndex}", FormatBytes(node.LogBytes), FormatBytes(node.SnapshotBytes), FormatSeconds(node.DiskLatencySeconds),
        node.ApplicationVersion.Split('+')[0], node.Version.Split('+')[0],
    ];
}
