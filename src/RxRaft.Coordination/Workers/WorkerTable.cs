using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Coordination;

/// <summary>The replicated state of the workers. Its indexes let a command read only what it changes.</summary>
internal sealed record WorkerTable
{
    public LeaseTable Leases { get; init; } = new();

    /// <summary>By the holders of their leases. A process stays until its lease ends, so that a late report is recognized.</summary>
    public ImmutableSortedDictionary<Guid, ProcessState> Processes { get; init; } = ImmutableSortedDictionary<Guid, ProcessState>.Empty;

    public ImmutableSortedDictionary<string, GroupState> Groups { get; init; } =
        ImmutableSortedDictionary.Create<string, GroupState>(StringComparer.Ordinal);

    /// <summary>The next wait of each member and each group, by their ends.</summary>
    public ImmutableSortedSet<GroupReview> Reviews { get; init; } = [];

    /// <summary>The sum over all groups.</summary>
    public int MemberCount { get; init; }

    /// <summary>The sum over all groups.</summary>
    public int PartitionCount { get; init; }

    /// <summary>By the names of their groups. A job stays when its group is gone, so that it can become overdue.</summary>
    public ImmutableSortedDictionary<string, JobState> Jobs { get; init; } =
        ImmutableSortedDictionary.Create<string, JobState>(StringComparer.Ordinal);

    /// <summary>The <see cref="JobState.NextReview"/> of each job that has one.</summary>
    public ImmutableSortedSet<JobReview> JobReviews { get; init; } = [];

    public MemberState? Find(MemberKey key) => Groups.GetValueOrDefault(key.Group)?.Members.GetValueOrDefault(key.Id);

    public LeaseId GetLease(MemberState member) => Processes[member.Holder].Lease;

    /// <summary>Returns the members in the process of a node.</summary>
    public IEnumerable<MemberKey> GetMembers(NodeId node) =>
        Processes.Values.Where(process => process.Node == node.Value).SelectMany(process => process.Members);

    public bool IsDrained(NodeId node) => GetMembers(node).All(member => Find(member)!.Owned.IsEmpty);
}

/// <summary>A process that has joined groups.</summary>
/// <param name="Sequence">That of its latest report.</param>
/// <param name="Node">The id of the node in the process; 0 in a client.</param>
/// <param name="Lifetime">That of its leases.</param>
internal sealed record ProcessState(LeaseId Lease, long Sequence, ulong Node, TimeSpan Lifetime)
{
    public ImmutableSortedSet<MemberKey> Members { get; init; } = [];

    /// <summary>The number of partitions whose preferred owner it is, in all groups.</summary>
    public int Load { get; init; }

    /// <summary>Each change of its <see cref="ProcessView"/> issues a new one, which its renewals must show.</summary>
    public long Token { get; init; }
}

/// <param name="Time">On the replicated clock.</param>
/// <param name="Member">Its id is empty for the group itself.</param>
internal readonly record struct GroupReview(TimeSpan Time, MemberKey Member) : IComparable<GroupReview>
{
    public int CompareTo(GroupReview other) => Time == other.Time ? Member.CompareTo(other.Member) : Time.CompareTo(other.Time);
}
