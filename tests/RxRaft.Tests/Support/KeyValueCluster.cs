using System.Threading;
using System.Threading.Tasks;
using Microsoft.Reactive.Testing;

namespace RxRaft.Tests;

/// <summary>A simulated cluster with a replicated key-value store, and short methods for its clients.</summary>
internal sealed class KeyValueCluster(SimulatedClusterOptions options)
    : StateMachineCluster<StringMap>(options, KeyValueStateMachine.Instance, new TestScheduler())
{
    /// <summary>Creates a cluster, starts all nodes and waits until they follow the same leader.</summary>
    public static KeyValueCluster StartWithLeader(SimulatedClusterOptions options)
    {
        var store = new KeyValueCluster(options);
        store.StartAndAwaitLeader();
        return store;
    }

    public Task<Option<string>> Put(NodeId node, string key, string value, CancellationToken cancellationToken = default) =>
        this[node].Client.ProposeAsync(new KeyValueCommand.Put(key, value), cancellationToken);

    public Task<Option<string>> Append(NodeId node, string key, string value, CancellationToken cancellationToken = default) =>
        this[node].Client.ProposeAsync(new KeyValueCommand.Append(key, value), cancellationToken);

    public Task<Option<string>> Get(NodeId node, string key, CancellationToken cancellationToken = default) =>
        this[node].ReadAsync(state => state.Find(key), cancellationToken);

    /// <summary>Advances virtual time until all nodes have applied the whole log of the leader.</summary>
    public void WaitUntilCaughtUp(double seconds = 5) =>
        ExpectWithin(AreAllNodesCaughtUp, TimeSpan.FromSeconds(seconds), "agreement");
}
