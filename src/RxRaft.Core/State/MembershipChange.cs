using System.Collections.Generic;
using System.Text.Json.Serialization;

namespace RxRaft;

/// <summary>A change of the cluster's members, requested by an operator.</summary>
/// <remarks>§4.</remarks>
public closed record MembershipChange
{
    /// <summary>Adds a voter. A new node is a learner until it has caught up (§4.2.1).</summary>
    public sealed record Add(NodeId Node) : MembershipChange
    {
        /// <summary>The node's address; for TCP, host:port. Null if the leader knows it. For a member, it replaces the old one.</summary>
        public string? Address { get; init; }
    }

    /// <summary>Adds a learner, or turns a voter into a learner.</summary>
    public sealed record AddLearner(NodeId Node) : MembershipChange
    {
        /// <inheritdoc cref="Add.Address"/>
        public string? Address { get; init; }
    }

    /// <summary>Removes a voter or learner.</summary>
    public sealed record Remove(NodeId Node) : MembershipChange;

    /// <summary>Replaces all members.</summary>
    public sealed record Replace : MembershipChange
    {
        /// <summary>Creates the change. The order of the ids, and ids that are repeated, do not matter.</summary>
        /// <param name="voters">The voters after the change, at least one.</param>
        /// <param name="learners">The learners after the change. No node is both voter and learner.</param>
        public Replace(IEnumerable<NodeId> voters, IEnumerable<NodeId> learners)
        {
            ArgumentNullException.ThrowIfNull(voters);
            ArgumentNullException.ThrowIfNull(learners);
            (Voters, Learners) = (voters.ToValueList(), learners.ToValueList());
        }

        [JsonConstructor]
        internal Replace() : this([], []) { }

        /// <summary>The voters after the change, ordered by id.</summary>
        public IReadOnlyList<NodeId> Voters { get; init => field = value.ToSortedIds(); }

        /// <summary>The learners after the change, ordered by id.</summary>
        public IReadOnlyList<NodeId> Learners { get; init => field = value.ToSortedIds(); }
    }

    /// <summary>The address that the change sets, if any.</summary>
    internal Option<(NodeId Node, string Address)> NamedAddress =>
        this is Add { Address: { } voterAddress } voter ? (voter.Node, voterAddress)
        : this is AddLearner { Address: { } learnerAddress } learner ? (learner.Node, learnerAddress)
        : None;

    /// <summary>The nodes that the change names as members, whether they are new or not.</summary>
    internal Seq<NodeId> NamedMembers => this switch
    {
        Add add => Seq1(add.Node),
        AddLearner add => Seq1(add.Node),
        Remove => Seq<NodeId>(),
        Replace replace => toSeq(NodeSet.From(replace.Voters).TryAddRange(replace.Learners)),
    };

    /// <summary>Returns the configuration after the change.</summary>
    internal ClusterConfiguration.Simple ApplyTo(ClusterConfiguration.Simple current) => this switch
    {
        Add add => new(current.Voters.TryAdd(add.Node), current.Learners.Remove(add.Node)),
        AddLearner add => new(current.Voters.Remove(add.Node), current.Learners.TryAdd(add.Node)),
        Remove remove => new(current.Voters.Remove(remove.Node), current.Learners.Remove(remove.Node)),
        Replace replace => new(NodeSet.From(replace.Voters), NodeSet.From(replace.Learners)),
    };
}
