using System.Collections.Generic;
using System.Text.Json.Serialization;

namespace RxRaft.Protocol;

/// <summary>The part of a node's state that ties it to one cluster, one disk and the cluster's timeouts.</summary>
/// <param name="Stored">The persistent part.</param>
/// <param name="Discovery">The search for a cluster.</param>
/// <param name="PromiseEnd">Until then the node does not vote, because a lease may rely on timeouts that it used earlier.</param>
[Experimental("RXRAFT001")]
public sealed record IdentityState(NodeMetadata Stored, DiscoveryState Discovery, MonotonicTime PromiseEnd)
{
    /// <summary>When the timeouts last changed, and the duration of a lease from rounds that started until then, inclusive.</summary>
    public (MonotonicTime At, TimeSpan LeaseDuration) TimeoutChange { get; init; }

    /// <summary>When the rejection of each node was last reported.</summary>
    public Map<Ascending<NodeId>, NodeId, MonotonicTime> ReportedRejections { get; init; } = [];

    /// <summary>When the alarm <see cref="AlarmKind.IdentityRejected"/> ends, unless the node is rejected again.</summary>
    public MonotonicTime AlarmEnd { get; init; } = MonotonicTime.Never;

    /// <summary>The addresses of voters whose disks were replaced by entries that this node lacks.</summary>
    public NodeAddresses ReplacedVoters { get; init; } = [];

    /// <summary>The contracts of all levels that the node's program supports. As leader, the node records them in the cluster.</summary>
    public IReadOnlyList<RecordedContract> Contracts { get; init => field = value.ToValueList(); } = ValueList<RecordedContract>.Empty;

    /// <summary>Whether the node bootstraps a cluster only on request, or with <see cref="NodeMetadata.MayCreateCluster"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool RequiresCreation { get; init; }

    /// <summary>What the node says about itself.</summary>
    public NodeInfo Info => Stored.Info;

    /// <summary>When the stored promise can be shortened; <see cref="MonotonicTime.Never"/> if it is that of the timeouts in use.</summary>
    internal MonotonicTime PromiseDeadline => Stored.PromisedTimeout > Info.Timeouts.MinElectionTimeout ? PromiseEnd : MonotonicTime.Never;

    /// <summary>The earliest deadline in this state.</summary>
    internal MonotonicTime NextDeadline => MonotonicTime.Min(Discovery.Deadline, MonotonicTime.Min(AlarmEnd, PromiseDeadline));
}

/// <summary>The state of a node's search for a cluster.</summary>
/// <param name="ListedMembers">The members with which the node was started. Empty if it waits until an operator adds it.</param>
/// <param name="Deadline">When the node next contacts them; <see cref="MonotonicTime.Never"/> if it has no reason to.</param>
[Experimental("RXRAFT001")]
public sealed record DiscoveryState(ClusterConfiguration ListedMembers, MonotonicTime Deadline)
{
    /// <summary>The nodes that have answered within about the maximum election timeout.</summary>
    public Map<Ascending<NodeId>, NodeId, DiscoveredNode> Nodes { get; init; } = [];

    /// <summary>An operator's request to bootstrap a cluster, and the time until which further nodes may answer.</summary>
    public Option<(RequestId Request, MonotonicTime Deadline)> Bootstrap { get; init; }

    /// <summary>Why the node has not taken its place in a cluster yet, in English. Empty if it has, or has only just started.</summary>
    public string Problem { get; init; } = "";
}

/// <summary>The last <see cref="RaftMessage.DiscoverReply"/> of a node.</summary>
/// <param name="Info">The node.</param>
/// <param name="IsBlank">Whether it has neither a log nor a leader.</param>
/// <param name="ListedMembers">The members with which it was started.</param>
/// <param name="At">When the reply arrived.</param>
[Experimental("RXRAFT001")]
public sealed record DiscoveredNode(NodeInfo Info, bool IsBlank, ClusterConfiguration ListedMembers, MonotonicTime At);
