using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Hosting;

/// <summary>What a node with a leader knows about the voters. Part of the JSON between nodes.</summary>
/// <param name="VoterGroups">See <see cref="ClusterConfiguration.VoterGroups"/>.</param>
/// <param name="Problems">The voters that its leader counts as unavailable, and the node itself if it has a problem.</param>
/// <param name="Unreachable">The members to which it has no connection.</param>
internal sealed record AvailabilityReport(ulong[][] VoterGroups, Dictionary<ulong, VoterProblem> Problems, ulong[] Unreachable)
{
    /// <returns>Null if the node has no leader.</returns>
    public static AvailabilityReport? Of(NodeState state) => FailureTolerance.WithAllLinks(state).Case is FailureTolerance tolerance
        ? new(
            [.. tolerance.VoterGroups.Map(ToNumbers)],
            tolerance.Problems.AsEnumerable().ToDictionary(voter => voter.Key.Value, voter => voter.Value),
            ToNumbers(state.Availability.Unreachable))
        : null;

    /// <summary>Adds to the leader's assessment what the members have just answered. So a failure counts at once.</summary>
    /// <returns>Null if there is no leader.</returns>
    public static FailureTolerance? Combine(StatusReplies replies)
    {
        if (replies.Best is not { Availability: { } assessment, Status.Leader: { } leaderId }) return null;

        var tolerance = new FailureTolerance(
            toSeq(assessment.VoterGroups).Map(ToNodes).Strict(),
            NodeMap.From(assessment.Problems.Select(voter => (new NodeId(voter.Key), voter.Value))));
        foreach (var voter in assessment.VoterGroups.SelectMany(group => group).Select(id => new NodeId(id)))
        {
            var reply = replies.Find(voter);
            if (replies.IsRunning(voter)) tolerance = tolerance with { Running = tolerance.Running.TryAdd(voter) };
            if (FindProblem(voter, replies) is { } problem && (problem != VoterProblem.Behind || tolerance.IsAvailable(voter)))
                tolerance = tolerance.WithProblem(voter, problem);
            if (reply?.Status!.Leader != leaderId) tolerance = tolerance.WithMissingLinks(voter, NodeSet.Of(new NodeId(leaderId)));
        }

        // Leaving out a voter that reaches few others may be enough for all of them.
        return replies.All
            .Select(reply => (Node: new NodeId(reply.Status!.Node.Id), Missing: ToNodes(reply.Availability?.Unreachable ?? [])))
            .OrderByDescending(links => links.Missing.Count)
            .Aggregate(tolerance, (all, links) => all.WithMissingLinks(links.Node, links.Missing));
    }

    /// <remarks>A voter that cannot vote lacks at least the entry that says so. The leader may know a more exact cause.</remarks>
    private static VoterProblem? FindProblem(NodeId voter, StatusReplies replies) =>
        replies.IsSlow(voter) ? VoterProblem.Slow
        : replies.Find(voter) is not { } reply ? VoterProblem.Silent
        : !reply.Status!.Node.CanVote ? VoterProblem.Behind
        : reply.Availability?.Problems.TryGetValue(voter.Value, out var own) == true ? own
        : null;

    private static ulong[] ToNumbers(NodeIds nodes) => [.. nodes.AsEnumerable().Select(node => node.Value)];

    private static NodeIds ToNodes(ulong[] ids) => NodeSet.From(ids.Select(id => new NodeId(id)));
}
