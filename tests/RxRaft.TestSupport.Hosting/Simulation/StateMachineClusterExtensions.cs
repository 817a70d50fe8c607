using RxRaft.Testing;

namespace RxRaft.TestSupport;

/// <summary>Short forms for tests that use a <see cref="StateMachineCluster{TState}"/> directly.</summary>
internal static class StateMachineClusterExtensions
{
    extension<TState>(StateMachineCluster<TState> nodes)
    {
        /// <summary>The running leader with the latest term.</summary>
        /// <exception cref="InvalidOperationException">There is no leader.</exception>
        public NodeId Leader => nodes.Cluster.Leader ?? throw new InvalidOperationException($"no leader, seed {nodes.Cluster.Seed}");

        /// <summary>Starts all nodes and runs the cluster until all of them follow the same leader.</summary>
        /// <exception cref="LivenessException">There is no such leader within 10 s of virtual time.</exception>
        public void StartAndAwaitLeader()
        {
            nodes.Cluster.Start();
            nodes.ExpectWithin(nodes.HasCommonLeader, TimeSpan.FromSeconds(10), "common leader");
        }

        /// <summary>Advances virtual time.</summary>
        /// <exception cref="PropertyViolationException">A safety property did not hold.</exception>
        public void RunForMilliseconds(double milliseconds) => nodes.Cluster.RunFor(TimeSpan.FromMilliseconds(milliseconds));

        /// <summary>Returns whether all running members follow the same leader.</summary>
        public bool HasCommonLeader(SimulatedCluster cluster) => cluster.Leader is { } leader
            && nodes.GetRunningMembers(leader).ForAll(node => cluster.GetState(node).LeaderId.Exists(known => known == leader));
    }
}
