using System.Linq;

namespace RxRaft.Hosting;

/// <summary>The result of asking all members for their status.</summary>
/// <param name="All">The reply of the asking node, then those of its cluster. Each has a status.</param>
/// <param name="Late">The peers that have a connection, but have not replied in time.</param>
/// <param name="MaxSilence">A member that no node has heard for this time is silent.</param>
internal sealed record StatusReplies(OperatorReply[] All, NodeIds Late, TimeSpan MaxSilence)
{
    /// <summary>The reply of the leader, or else of one of its followers, or else of a member.</summary>
    public OperatorReply Best => All.Where(reply => reply.Status!.Leader is not null)
        .MaxBy(reply => (reply.Status!.Term, reply.Status.Leader == reply.Status.Node.Id))
        ?? All.FirstOrDefault(reply => reply.Status!.Members.Count > 0) ?? All[0];

    /// <returns>Null if the node has not replied.</returns>
    public OperatorReply? Find(NodeId node) => All.FirstOrDefault(reply => reply.Status!.Node.Id == node.Value);

    /// <summary>Whether a member has replied, or has recently sent a message to a node that has.</summary>
    public bool IsRunning(NodeId node) => All.SelectMany(reply => reply.Status!.Members)
        .Any(member => member.Id == node.Value && member.LastContactSeconds < MaxSilence.TotalSeconds);

    /// <inheritdoc cref="MemberStatus.IsSlow"/>
    public bool IsSlow(NodeId node) => Late.Contains(node) && IsRunning(node);
}
