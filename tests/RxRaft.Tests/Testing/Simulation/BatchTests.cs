using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;

namespace RxRaft.Tests;

/// <summary>A simulated node processes its inputs in batches, as a real one does.</summary>
public sealed class BatchTests
{
    [Fact]
    public void Swarm_has_batches_of_many_sizes_that_follow_from_its_seed()
    {
        var sizes = GetBatchSizes(seed: 1);

        Assert.Superset(Enumerable.Range(1, 4).ToHashSet(), sizes.ToHashSet());
        Assert.Equal(sizes, GetBatchSizes(seed: 1));
    }

    [Fact]
    public void Reply_waits_for_the_write_of_an_earlier_input_in_its_batch()
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithStateMachine(KeyValueStateMachine.Instance);
        options = options with { Network = options.Network with { DuplicationProbability = 1 } };
        using var cluster = new SimulatedCluster(options, new HistoricalScheduler()).Start();
        var leader = cluster.AwaitLeader();
        var follower = cluster.Nodes.First(node => node != leader);
        cluster.RunFor(TimeSpan.FromSeconds(1));

        // Both copies of the entry wait for the follower. The second needs no write, and so could be acknowledged at once.
        cluster.Pause(follower, TimeSpan.FromMilliseconds(40));
        cluster.Await(cluster.GetClient<StringMap>(leader).ProposeAsync(new KeyValueCommand.Put("a", "1")));
        cluster.RunFor(TimeSpan.FromSeconds(1));

        Assert.Null(cluster.Violation);
        Assert.Equal(cluster[leader].Status.CommitIndex, cluster[follower].Status.CommitIndex);
    }

    private static List<int> GetBatchSizes(ulong seed)
    {
        var sizes = new List<int>();
        new WorkloadSwarm<StringMap>(Workloads.KeyValue).Run(seed, cluster => cluster.Events.OfType<SimulationEvent.Started>()
            .Subscribe(started => CountSteps(cluster[started.Node])));
        return sizes;

        void CountSteps(RaftNode node) => node.UnguardedTransitions.Buffer(node.Runtime.Threads.InputQueue.BatchCompleted)
            .Subscribe(steps => sizes.Add(steps.Count));
    }
}
