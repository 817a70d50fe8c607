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
internal abstract record LinkCondition
{
    private LinkCondition() { }

    /// <summary>Its first attempt has not ended.</summary>
    public sealed record Connecting : LinkCondition;

    public sealed record Open(ServerStatus Status) : LinkCondition;

    /// <summary>Its connection or its latest attempt has failed, possibly because the node has not called <c>ServeClients</c>.</summary>
    public sealed record Failed(string Problem, bool ServesNoClients) : LinkCondition;
}

/// <summary>One address to which a client keeps a connection.</summary>
internal sealed record ClientLink(long Id, string Address, LinkOrigin Origin, LinkCondition Condition);

/// <summary>A <see cref="ClientLink"/> that has a connection.</summary>
internal sealed record OpenLink(long Id, ServerStatus Status);
