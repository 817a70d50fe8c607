using System.Collections.Generic;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading.Tasks;

namespace RxRaft.Testing;

/// <summary>
/// A simulated cluster with a replicated state machine. It checks that all nodes apply the same sequence of states.
/// </summary>
/// <typeparam name="TState">The state of the state machine.</typeparam>
internal class StateMachineCluster<TState> : IDisposable
{
    private readonly Dictionary<LogIndex, TState> statesByIndex = [];
    private readonly IEqualityComparer<TState> stateComparer;
    private readonly RaftStateMachine<TState> stateMachine;

    /// <summary>Creates a cluster. No node runs before its <see cref="Cluster"/> is started.</summary>
    /// <param name="options">The nodes, their settings, and the faults of network, storage and clocks.</param>
    /// <param name="stateMachine">The state machine that runs on every node.</param>
    /// <param name="scheduler">A virtual-time scheduler, such as <c>HistoricalScheduler</c>.</param>
    /// <param name="stateComparer">Compares the states of different nodes. By default by value.</param>
    public StateMachineCluster(
        SimulatedClusterOptions options, RaftStateMachine<TState> stateMachine, IScheduler scheduler,
        IEqualityComparer<TState>? stateComparer = null)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(stateMachine);
        this.stateMachine = stateMachine;
        this.stateComparer = stateComparer ?? new StateComparer<TState>(stateMachine.GetComparedValue);
        Cluster = new SimulatedCluster(options.WithStateMachine(stateMachine), scheduler);
        Cluster.Events.OfType<SimulationEvent.Started>().Subscribe(started => ObserveAppliedStates(started.Node));
    }

    /// <summary>The cluster itself: crashes and restarts nodes, blocks links, advances time.</summary>
    public SimulatedCluster Cluster { get; }

    /// <summary>The last state that each node has applied, with the index of its last entry.</summary>
    public Map<Ascending<NodeId>, NodeId, (LogIndex Index, TState State)> LatestStates { get; private set; } = [];

    /// <summary>The highest index that any node has applied so far.</summary>
    public LogIndex HighestApplied { get; private set; }

    /// <summary>Gets a running node, to propose commands to it or read from it.</summary>
    /// <exception cref="InvalidOperationException">The node is not running.</exception>
    public StateMachineNode<TState> this[NodeId node] => Cluster.GetStateMachine<TState>(node);

    /// <summary>Returns whether the nodes have had this state after an entry.</summary>
    public bool WasApplied(LogIndex index, TState state) =>
        statesByIndex.TryGetValue(index, out var actual) && AreEqual(actual, state);

    /// <summary>Returns a random running node.</summary>
    public NodeId ChooseRunningNode(SeededRandom random) => Cluster.RunningNodes[random.NextInt(Cluster.RunningNodes.Count)];

    /// <summary>Advances virtual time until a condition holds.</summary>
    /// <param name="condition">The condition; checked every millisecond.</param>
    /// <param name="limit">The longest time to wait.</param>
    /// <param name="expectation">A noun for the exception message, such as <c>leader</c>: "no leader within 5 s".</param>
    /// <exception cref="LivenessException">The condition did not hold within the limit.</exception>
    public void ExpectWithin(Func<SimulatedCluster, bool> condition, TimeSpan limit, string expectation)
    {
        if (!Cluster.TryRunUntil(condition, limit))
            throw new LivenessException(
                TextFormat.Invariant($"no {expectation} within {limit.TotalSeconds} s, seed {Cluster.Seed}"));
    }

    /// <summary>Returns a task that completes after a delay in virtual time. Clients use it to wait between requests.</summary>
    public Task Delay(TimeSpan delay)
    {
        var completion = new TaskCompletionSource();
        Cluster.ProtocolClock.Schedule(delay, () => completion.TrySetResult());
        return completion.Task;
    }

    /// <summary>
    /// Returns whether the leader has committed its whole log, and all running members have applied it.
    /// </summary>
    public bool AreAllNodesCaughtUp(SimulatedCluster cluster) => cluster.Leader.Exists(leader => GetRunningMembers(leader).ForAll(node =>
        LatestStates.Find(node).Exists(latest => latest.Index == cluster.GetState(leader).CommitIndex)
        && cluster.GetState(node).CommitIndex == cluster.GetState(leader).Log.LastIndex));

    /// <summary>Returns the running nodes that are members in the view of a leader.</summary>
    public Seq<NodeId> GetRunningMembers(NodeId leader) =>
        toSeq(Cluster.RunningNodes).Filter(Cluster.GetState(leader).Configuration.MemberSet.Contains);

    /// <inheritdoc/>
    public void Dispose()
    {
        Cluster.Dispose();
        GC.SuppressFinalize(this);
    }

    private void ObserveAppliedStates(NodeId node)
    {
        var (index, state) = this[node].LatestState;
        OnStateApplied(node, index, state);
        this[node].UnguardedAppliedStates.Subscribe(applied => OnStateApplied(node, applied.Index, applied.State), _ => { });
    }

    /// <summary>Compares a state with the one that other nodes had at the same index.</summary>
    /// <remarks>An exception here halts the node, which the cluster reports as a violation.</remarks>
    private void OnStateApplied(NodeId node, LogIndex index, TState state)
    {
        LatestStates = LatestStates.AddOrUpdate(node, (index, state));
        HighestApplied = LogIndex.Max(HighestApplied, index);
        if (statesByIndex.TryAdd(index, state) || AreEqual(statesByIndex[index], state)) return;

        throw new InvalidOperationException(Serialize(state).SequenceEqual(Serialize(statesByIndex[index]))
            && ValueDigest.Compute(state) == ValueDigest.Compute(statesByIndex[index])
            ? $"{node}'s state after {index} has the same bytes as another node's, but is not equal to it: "
                + $"remove the StateComparer, or let it compare {typeof(TState)} by value"
            : $"{node}'s state after {index} is {state}, but another node's is {statesByIndex[index]}: "
                + $"they differ in {ValueDifference.Find(statesByIndex[index], state, "state") ?? "their bytes"}");
    }

    private bool AreEqual(TState one, TState other)
    {
        using var tables = new TableScope(stateMachine.JsonOptions);
        return stateComparer.Equals(one, other);
    }

    private ReadOnlySpan<byte> Serialize(TState state) => stateMachine.StateSerializer.ToBytes(state).Span;
}
