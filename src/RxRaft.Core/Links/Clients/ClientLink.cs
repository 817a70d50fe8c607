using System.Collections.Generic;

namespace RxRaft.Links;

/// <summary>A member, and where a client may connect to it.</summary>
internal sealed record MemberAddress(NodeId Node, string Address);

/// <summary>What a node has last told a client about itself.</summary>
/// <param name="Node">Its id.</param>
/// <param name="Term">Its term.</param>
/// <param name="Leader">The id of its leader; 0 if it knows or reaches none.</param>
/// <param name="IsReady">False if it shuts down, or applies no commands.</param>
/// <param name="Members">Those whose addresses the client may use.</param>
internal sealed record ServerStatus(NodeId Node, ulong Term, ulong Leader, bool IsReady, Seq<MemberAddress> Members)
{
    /// <summary>Why commands fail or wait there although it <see cref="CanServe"/>; empty if it knows no cause.</summary>
    public string Problem { get; init; } = "";

    /// <summary>None while the node is blank.</summary>
    public ClusterIdentity Cluster { get; init; }

    /// <inheritdoc cref="ClusterMetadata.RestoreTerm"/>
    public Term RestoreTerm { get; init; }

    /// <summary>The number of nodes that the node knows: members, former members and listed peers.</summary>
    public uint KnownNodes { get; init; }

    /// <summary>The committed levels of its state machines; null while it knows no committed entry.</summary>
    public IReadOnlyList<StateMachineLevel>? FeatureLevels { get; init; }

    public bool CanServe => IsReady && Leader != 0;

    /// <summary>Orders nodes from the worst to the best. A leader that is cut off loses against a follower in a later term.</summary>
    public (bool, bool, ulong, bool, bool) Rank => (IsReady, Leader != 0, Term, Leader == Node.Value, Problem == "");
}

/// <summary>Why a client connects to an address.</summary>
internal enum LinkOrigin
{
    /// <summary>It is in the options.</summary>
    Configured,

    /// <summary>A node has named it.</summary>
    Learned,

    /// <summary>It is in the options and already connected, but may be a load balancer with a better node behind it.</summary>
    Probe,
}

/// <summary>The condition of a <see cref="ClientLink"/>.</summary>
internal closed record LinkCondition
{
    /// <summary>Its first attempt has not ended.</summary>
    public sealed record Connecting : LinkCondition;

    public sealed record Open(ServerStatus Status) : LinkCondition;

    /// <summary>It leads to a node that is not known to be of the client's cluster, and so gets no requests.</summary>
    /// <param name="Status">The latest one.</param>
    /// <param name="IsConnected">False while the address is dialed again.</param>
    /// <param name="Problem">What was reported about it; none at first.</param>
    public sealed record Foreign(ServerStatus Status, bool IsConnected, Option<string> Problem) : LinkCondition;

    /// <summary>Its connection or its latest attempt has failed, possibly because the node has not called <c>ServeClients</c>.</summary>
    public sealed record Failed(string Problem, bool ServesNoClients) : LinkCondition;
}

/// <summary>One address to which a client keeps a connection.</summary>
internal sealed record ClientLink(long Id, string Address, LinkOrigin Origin, LinkCondition Condition)
{
    public Option<ServerStatus> LastStatus => Condition switch
    {
        LinkCondition.Open open => Some(open.Status),
        LinkCondition.Foreign foreign => Some(foreign.Status),
        LinkCondition.Connecting or LinkCondition.Failed => None,
    };

    /// <summary>What was last reported about it, unless it is open.</summary>
    public Option<string> Problem =>
        Condition is LinkCondition.Foreign foreign ? foreign.Problem : Optional((Condition as LinkCondition.Failed)?.Problem!);
}

/// <summary>A <see cref="ClientLink"/> that has a connection.</summary>
internal sealed record OpenLink(long Id, ServerStatus Status);
