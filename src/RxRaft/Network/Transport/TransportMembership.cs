namespace RxRaft;

/// <summary>Keeps a node's transport informed about its cluster, and checks that it can reach new members.</summary>
internal sealed class TransportMembership(ITransport transport)
{
    private ClusterIdentity? cluster;
    private ClusterConfiguration? configuration;
    private IdentityState? identity;

    /// <summary>Passes on what a step has changed. Called after each step, before its effects.</summary>
    public void OnStep(NodeState state)
    {
        var current = state.IsBlank ? ClusterIdentity.None : state.Identity.Info.Cluster;
        if (current != cluster)
        {
            cluster = current;
            transport.SetClusterIdentity(current);
        }

        if (ReferenceEquals(state.Configuration, configuration) && ReferenceEquals(state.Identity, identity)) return;

        (configuration, identity) = (state.Configuration, state.Identity);
        transport.SetMembers(MemberAddresses.GetRoutes(state), configuration.Metadata.Removed.Except(configuration.MemberSet));
    }

    /// <summary>Says why the transport could not reach the members that a change names; null if it could. For any thread.</summary>
    /// <param name="change">Gets its address in the transport's form.</param>
    public string? NormalizeOrReject(ref MembershipChange change)
    {
        if (change.NamedAddress.Case is not (NodeId node, string address))
        {
            var unknown = change.NamedMembers.Filter(member => member != transport.NodeId && !transport.IsKnownNode(member)).Strict();
            return unknown.IsEmpty
                ? null
                : $"the transport does not know {string.Join(", ", unknown)}{(transport.Address.IsNone ? "" : ": give an address")}";
        }

        try
        {
            var normalized = transport.NormalizeAddress(address);
            change = change is MembershipChange.Add
                ? new MembershipChange.Add(node) { Address = normalized }
                : new MembershipChange.AddLearner(node) { Address = normalized };
            return null;
        }
        catch (FormatException failure)
        {
            return $"the address of {node} is '{Handshake.SanitizeForLog(address)}': {failure.Message}";
        }
    }
}
