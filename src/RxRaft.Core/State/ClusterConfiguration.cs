using System.Collections.Generic;
using System.Text.Json.Serialization;

namespace RxRaft;

/// <summary>The members of a cluster, and which sets of them are a quorum.</summary>
/// <remarks>§4.1.</remarks>
public closed record ClusterConfiguration
{
    /// <summary>The usual configuration: a majority of the voters is a quorum.</summary>
    /// <param name="Voters">At least one.</param>
    /// <param name="Learners">
    /// Members that receive the log but do not vote (§4.2.1, non-voting members). No node is both voter and learner.
    /// </param>
    [Experimental("RXRAFT001")]
    public sealed record Simple(NodeIds Voters, NodeIds Learners) : ClusterConfiguration
    {
        /// <summary>The voters as the set that the algorithm uses.</summary>
        public new NodeIds Voters { get; init; } = Voters;

        /// <summary>The learners as the set that the algorithm uses.</summary>
        public new NodeIds Learners { get; init; } = Learners;
    }

    /// <summary>
    /// The configuration during a change of voters (joint consensus): a quorum needs a majority of the old voters and a
    /// majority of the new voters.
    /// </summary>
    /// <param name="OldVoters">At least one.</param>
    /// <param name="NewVoters">At least one.</param>
    /// <param name="Learners">The learners of the new configuration. They may be old voters, but not new voters.</param>
    /// <remarks>§4.3.</remarks>
    [Experimental("RXRAFT001")]
    public sealed record Joint(
        NodeIds OldVoters, NodeIds NewVoters, NodeIds Learners)
        : ClusterConfiguration
    {
        /// <summary>The learners of the new configuration, also those that are old voters.</summary>
        public new NodeIds Learners { get; init; } = Learners;
    }

    /// <summary>
    /// The configuration of a node that has not joined a cluster yet. The node waits for a leader and does not vote.
    /// </summary>
    public static readonly ClusterConfiguration Empty = new Simple(NodeSet.Empty, NodeSet.Empty);

    /// <summary>What the cluster has agreed on besides its members. Equality ignores it; storage and transports must keep it.</summary>
    [Experimental("RXRAFT001")]
    [JsonIgnore]        // an application may send a NodeStatus as JSON
    public ClusterMetadata Metadata { get; init; } = ClusterMetadata.Empty;

    /// <summary>Whether both configurations have the same voters and learners.</summary>
    public virtual bool Equals(ClusterConfiguration? other) => EqualityContract == other?.EqualityContract;     // the cases add their sets

    /// <inheritdoc/>
    public override int GetHashCode() => 0;

    /// <summary>Whether the configuration has no members, like <see cref="Empty"/>.</summary>
    public bool IsEmpty => this is Simple { Voters.IsEmpty: true };

    /// <summary>Creates a configuration with these voters and no learners.</summary>
    /// <exception cref="ArgumentException">An id occurs twice.</exception>
    public static ClusterConfiguration Of(params ReadOnlySpan<ulong> voters) =>
        OfNodes(System.Array.ConvertAll(voters.ToArray(), id => new NodeId(id)));

    /// <summary>Creates a configuration with these voters and learners.</summary>
    /// <param name="voters">At least one; otherwise a node rejects this configuration at its start.</param>
    /// <param name="learners">Members that receive the log but do not vote; by default none. No node may be both.</param>
    /// <exception cref="ArgumentException">An id occurs twice among the voters.</exception>
    public static ClusterConfiguration OfNodes(IEnumerable<NodeId> voters, IEnumerable<NodeId>? learners = null)
    {
        ArgumentNullException.ThrowIfNull(voters);
        return new Simple(voters.Fold(NodeSet.Empty, AddDistinct), NodeSet.From(learners ?? []));
    }

    /// <summary>Whether the node is a voter: its vote counts, and it can become leader.</summary>
    public bool IsVoter(NodeId node) => this switch
    {
        Simple simple => simple.Voters.Contains(node),
        Joint joint => joint.OldVoters.Contains(node) || joint.NewVoters.Contains(node),
    };

    /// <summary>All nodes that receive the log: voters and learners, ordered by id.</summary>
    public IReadOnlyList<NodeId> Members => MemberSet.ToValueList();

    /// <summary>The members that vote, ordered by id. During a change of voters, these are the old and the new ones.</summary>
    public IReadOnlyList<NodeId> Voters => MemberSet.Filter(IsVoter).ToValueList();

    /// <summary>The members that do not vote, ordered by id (§4.2.1).</summary>
    public IReadOnlyList<NodeId> Learners => MemberSet.Filter(member => !IsVoter(member)).ToValueList();

    /// <summary>One group of voters, or the old and the new ones during a change (§4.3). A quorum is a majority of each.</summary>
    public IReadOnlyList<IReadOnlyList<NodeId>> VoterGroups => new ValueList<IReadOnlyList<NodeId>>(this switch
    {
        Simple simple => [simple.Voters.ToValueList()],
        Joint joint => [joint.OldVoters.ToValueList(), joint.NewVoters.ToValueList()],
    });

    /// <summary><see cref="Members"/> for the algorithm, without a copy.</summary>
    internal NodeIds MemberSet => this switch
    {
        Simple { Learners.IsEmpty: true } simple => simple.Voters,
        Simple simple => simple.Voters.Union(simple.Learners),
        Joint joint => joint.OldVoters.Union(joint.NewVoters).Union(joint.Learners),
    };

    /// <summary>Counts the votes of an election.</summary>
    /// <param name="votes">
    /// For each node that has answered, whether it granted its vote. Votes of nodes that are not voters are ignored.
    /// </param>
    [Experimental("RXRAFT001")]
    public VoteResult CountVotes(Map<Ascending<NodeId>, NodeId, bool> votes) => this switch
    {
        Simple simple => Quorum.CountVotes(simple.Voters, votes),
        Joint joint => Quorum.Combine(Quorum.CountVotes(joint.OldVoters, votes), Quorum.CountVotes(joint.NewVoters, votes)),
    };

    /// <summary>
    /// Returns the largest value that a quorum has reached. Applied to match indexes, this is the last replicated index
    /// (§3.6.2).
    /// </summary>
    /// <param name="getValue">Returns the value of a voter.</param>
    internal T GetQuorumValue<T>(Func<NodeId, T> getValue) where T : struct, IComparable<T> =>
        GetQuorumValue(static (voter, function) => function(voter), getValue);

    /// <summary>The same as the other overload, without a closure: the function gets an argument.</summary>
    internal T GetQuorumValue<TArgument, T>(Func<NodeId, TArgument, T> getValue, TArgument argument)
        where T : struct, IComparable<T> => this switch
        {
            Simple simple => Quorum.GetQuorumValue(simple.Voters, getValue, argument),
            Joint joint => Quorum.Min(
                Quorum.GetQuorumValue(joint.OldVoters, getValue, argument),
                Quorum.GetQuorumValue(joint.NewVoters, getValue, argument)),
        };

    /// <summary>Returns a text like <c>voters S1 S2 S3, learners S4</c>.</summary>
    public sealed override string ToString() => this switch
    {
        Simple simple => $"voters {TextFormat.Nodes(simple.Voters)}{FormatLearners(simple.Learners)}",
        Joint joint =>
            $"voters {TextFormat.Nodes(joint.OldVoters)} and {TextFormat.Nodes(joint.NewVoters)}{FormatLearners(joint.Learners)}",
    };

    private static NodeIds AddDistinct(NodeIds voters, NodeId voter) =>
        voters.Contains(voter)
            ? throw new ArgumentException($"The voters contain {voter} twice: each node must have its own id", nameof(voters))
            : voters.TryAdd(voter);

    private static string FormatLearners(NodeIds learners) =>
        learners.IsEmpty ? "" : $", learners {TextFormat.Nodes(learners)}";
}
