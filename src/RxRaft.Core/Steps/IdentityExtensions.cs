namespace RxRaft.Protocol;

/// <summary>Reads and changes parts of <see cref="NodeState.Identity"/>.</summary>
internal static class IdentityExtensions
{
    /// <summary>Returns what a node, which may be this one, has last said about itself.</summary>
    public static Option<NodeInfo> FindInfo(this NodeState state, NodeId node) =>
        node == state.Self ? state.Identity.Info : state.Identity.Stored.Peers.Find(node);

    public static NodeState WithStored(this NodeState state, NodeMetadata stored) =>
        state with { Identity = state.Identity with { Stored = stored } };

    public static NodeState WithInfo(this NodeState state, NodeInfo info) => state.WithStored(state.Identity.Stored with { Info = info });

    public static NodeState WithDiscovery(this NodeState state, DiscoveryState discovery) =>
        state with { Identity = state.Identity with { Discovery = discovery } };
}
