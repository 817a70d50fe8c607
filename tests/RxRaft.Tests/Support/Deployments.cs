using System.Collections.Generic;
using System.Reactive.Linq;

namespace RxRaft.Tests;

/// <summary>What operators do with a simulated key-value store, in short.</summary>
internal static class Deployments
{
    public static readonly NodeId S1 = new(1), S2 = new(2), S3 = new(3), S4 = new(4);

    /// <summary>Starts a cluster from blank storage, and writes a value.</summary>
    /// <param name="step">The algorithm; by default the correct one.</param>
    public static KeyValueCluster StartWithValue(
        int nodes, int newNodes = 0, ClusterOrigin origin = ClusterOrigin.Blank, ulong seed = 1,
        Func<NodeState, Input, Transition>? step = null)
    {
        var store = KeyValueCluster.StartWithLeader(SimulatedClusterOptions.Create(nodes, seed) with
        {
            Origin = origin,
            Step = step ?? Raft.Step,
            NewMembers = [.. toSeq(Range(1, nodes + newNodes)).Skip(nodes).Map(id => new NodeId((ulong)id))],
        });
        store.Cluster.Await(store.Put(store.Leader, "key", "value"));
        store.WaitUntilCaughtUp();
        return store;
    }

    extension(KeyValueCluster store)
    {
        public NodeId Follower => toSeq(store.Cluster.RunningNodes).Filter(node => node != store.Leader).Head;

        public ClusterConfiguration Configuration => store.Cluster.GetState(store.Leader).Configuration;

        /// <summary>Stops a node if it runs, changes what is given, and starts it.</summary>
        public void Redeploy(NodeId node, StorageBackup? storage = null, ClusterConfiguration? listed = null, Timeouts? timeouts = null)
        {
            if (store.Cluster.IsRunning(node)) store.Cluster.PowerOff(node);
            if (storage is not null) store.Cluster.RestoreStorage(node, storage);
            if (listed is not null) store.Cluster.SetListedMembers(node, listed);
            if (timeouts is not null) store.Cluster.SetTimeouts(node, timeouts.Value);
            store.Cluster.Restart(node);
        }

        public Option<string> ReadValue(NodeId node) => store.Cluster.Await(store.Get(node, "key"));

        public IdentityState GetIdentity(NodeId node) => store.Cluster.GetState(node).Identity;

        public string GetAlarm(NodeId node) => Assert.Single(store.Cluster.GetState(node).Alarms).Message;

        /// <summary>Collects the reasons of a type from now on, of all nodes.</summary>
        public List<T> Collect<T>() where T : Reason
        {
            var reasons = new List<T>();
            store.Cluster.Events.OfType<SimulationEvent.Stepped>().SelectMany(step => step.Transition.Reasons).OfType<T>()
                .Subscribe(reasons.Add);
            return reasons;
        }
    }
}
