using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using Microsoft.Reactive.Testing;
using RxRaft.Testing;

namespace RxRaft.TestSupport;

/// <summary>A <see cref="VirtualCluster"/> whose tests call the nodes of one state machine directly.</summary>
public class VirtualCluster<TState, TCommand, TResult> : VirtualCluster
{
    /// <summary>Starts the initial members without hosts, and waits for nothing. All nodes must apply the same states.</summary>
    /// <param name="stateComparer">By default the states are compared by value.</param>
    public VirtualCluster(
        SimulatedClusterOptions options, PlainStateMachine<TState, TCommand, TResult> stateMachine,
        IEqualityComparer<TState>? stateComparer = null, TestScheduler? scheduler = null) : base(scheduler) =>
        Start(options, stateMachine, stateComparer);

    /// <summary>For a derived class with hosted nodes, which calls <see cref="VirtualCluster.Create"/>.</summary>
    protected VirtualCluster() { }

    public PlainNode<TState, TCommand, TResult> LeaderNode => this[Leader];

    public PlainNode<TState, TCommand, TResult> FollowerNode => this[Follower];

    public IReadOnlyList<PlainNode<TState, TCommand, TResult>> FollowerNodes => [.. Followers.Select(node => this[node])];

    public IReadOnlyList<PlainNode<TState, TCommand, TResult>> RunningNodes => [.. Cluster.RunningNodes.Select(node => this[node])];

    /// <summary>The nodes that run, and then each node at its start.</summary>
    public IObservable<PlainNode<TState, TCommand, TResult>> StartedNodes =>
        Cluster.Events.OfType<SimulationEvent.Started>().Select(started => this[started.Node]).StartWith(RunningNodes);

    public PlainNode<TState, TCommand, TResult> this[NodeId node] => Cluster.GetPlainNode<TState, TCommand, TResult>(node);

    public PlainNode<TState, TCommand, TResult> this[ulong node] => this[new NodeId(node)];

    /// <summary>Starts a node without a host, after a crash if it runs.</summary>
    /// <param name="version">By default it keeps its state machine.</param>
    public PlainNode<TState, TCommand, TResult> Start(NodeId node, PlainStateMachine<TState, TCommand, TResult>? version = null)
    {
        if (Cluster.IsRunning(node)) Cluster.PowerOff(node);
        if (version is not null) Cluster.SetStateMachine(node, version);
        Cluster.Restart(node);
        return this[node];
    }

    /// <summary>Restarts nodes without hosts all at once with another version, and gives them the time for an election.</summary>
    /// <param name="nodes">By default all.</param>
    public void Deploy(PlainStateMachine<TState, TCommand, TResult> version, params IReadOnlyList<NodeId> nodes)
    {
        foreach (var node in nodes is [] ? Cluster.Nodes : nodes) Start(node, version);
        Advance(6);
    }
}
