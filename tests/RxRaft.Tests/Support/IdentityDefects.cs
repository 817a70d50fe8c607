namespace RxRaft.Tests;

/// <summary>Variants of the algorithm that lack a guard against the mistakes of deployments, as Raft in the paper does.</summary>
internal static class IdentityDefects
{
    /// <summary>A blank node takes the listed members as its configuration, and every node accepts any cluster, disk and start.</summary>
    public static Transition TrustListsAndSenders(NodeState state, Input input)
    {
        var listed = state.Identity.Discovery.ListedMembers;
        if (state.HasNeverJoined && !listed.IsEmpty) return TakeAsConfiguration(state, listed);
        if (input is not Input.Receive(var from, var message) receive) return Raft.Step(state, input);
        if (message is RaftMessage.SenderRejected) return state.ToTransition();

        var known = state.FindInfo(from).IfNone(message.Sender);
        var expected = message.Sender with
        {
            Cluster = state.IsBlank ? message.Sender.Cluster : state.Identity.Info.Cluster,
            Disk = state.Configuration.Metadata.Disks.Find(from).IfNone(known.Disk),
            StartCount = known.StartCount,
            StartId = known.StartId,
        };
        return Raft.Step(state, receive with { Message = message with { Sender = expected } });
    }

    /// <summary>Each node uses the timeouts with which it was started, whatever the cluster has agreed on.</summary>
    public static Transition UseOwnTimeouts(NodeState state, Input input) =>
        Raft.Step(state with { Options = state.Identity.Info.ConfiguredTimeouts.ApplyTo(state.Options) }, input);

    private static Transition TakeAsConfiguration(NodeState state, ClusterConfiguration listed)
    {
        var info = state.Identity.Info with { Cluster = FoundedCluster.Identity };
        var metadata = new ClusterMetadata(info.LibraryLevel, info.Cluster, info.Timeouts, Disks: [], Removed: []);
        var log = state.Log.WithSnapshot(Snapshot.CreateInitial(listed with { Metadata = metadata }), LogPosition.Zero);
        return (state.WithInfo(info) with { Log = log }).ToTransition().WithDerivedEffects(before: state);
    }
}
