using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Testing;

/// <summary>Options of a <see cref="SimulatedCluster"/>.</summary>
/// <remarks>
/// Unlike real nodes, simulated nodes without services have no request timeout. By default, they also use the short election timeouts of
/// the Raft paper: see <see cref="Protocol"/>.
/// </remarks>
public sealed record SimulatedClusterOptions
{
    /// <summary>The initial members. By default five voters, S1 to S5.</summary>
    public ClusterConfiguration Configuration { get; init; } = ClusterConfiguration.Of(1, 2, 3, 4, 5);

    /// <summary>Further nodes that run but are not members until they are added to the cluster. By default none.</summary>
    public IReadOnlyList<NodeId> NewMembers { get; init => field = value.ToSortedIds(); } = ValueList<NodeId>.Empty;

    /// <summary>How the cluster begins. By default <see cref="ClusterOrigin.Bootstrapped"/>.</summary>
    public ClusterOrigin Origin { get; init; }

    /// <summary>The seed of all random numbers in the simulation. By default 1.</summary>
    public ulong Seed { get; init; } = 1;

    /// <summary>
    /// The protocol settings of every node; by default <see cref="ProtocolOptions.Paper"/>. Their seed is not used: each start of a node
    /// gets a seed derived from <see cref="Seed"/>.
    /// </summary>
    public ProtocolOptions Protocol { get; init; } = ProtocolOptions.Paper;

    /// <summary>
    /// Changes <see cref="Protocol"/> for single nodes, for example to simulate a change of settings node by node. By default all nodes
    /// have the same settings.
    /// </summary>
    public Func<NodeId, ProtocolOptions, ProtocolOptions> CustomizeProtocol { get; init; } = (_, settings) => settings;

    /// <summary>The latency and faults of the network. By default it is fast and reliable.</summary>
    public NetworkFaults Network { get; init; } = NetworkFaults.None;

    /// <summary>The latency of every node's storage. By default it is fast.</summary>
    public StorageFaults Storage { get; init; } = StorageFaults.None;

    /// <summary>
    /// The largest difference between the rates of two nodes' clocks, as a fraction. The rate of each node is random. By
    /// default 0.02 (2 %). Leases are only safe up to <see cref="ProtocolOptions.ClockDriftBound"/>.
    /// </summary>
    public double MaxClockDrift { get; init; } = 0.02;

    /// <summary>
    /// Whether the simulation leaves out the heartbeats, renewals and monitoring of an idle cluster, so that days pass at once. By default
    /// true. Turn it off to see or count every message of a long test. It has no effect on a real-time scheduler.
    /// </summary>
    /// <remarks>
    /// A cluster is idle after 75 s without calls, commands and faults, if all running processes reach its leader. The next call, fault or
    /// deadline ends the idle time. All clocks of the application continue meanwhile, and its timers fire as they would otherwise.
    /// </remarks>
    public bool SkipIdleTime { get; init; } = true;

    /// <summary>
    /// The algorithm. By default <see cref="Raft.Step"/>. A variant with a planted defect shows what a rule of the algorithm
    /// is for, or whether a test detects the defect.
    /// </summary>
    [Experimental("RXRAFT001")]
    public Func<NodeState, Input, Transition> Step { get; init; } = Raft.Step;

    /// <summary>
    /// Returns the journal that records a node through all its restarts, or null for none. By default there is none. The
    /// caller disposes of the journals, after the cluster.
    /// </summary>
    public Func<NodeId, Journal?> JournalFor { get; init; } = _ => null;

    /// <summary>
    /// Whether a state machine that is not deterministic violates <see cref="SimulationFailure.Determinism"/>. By default true. The
    /// check calls <c>Apply</c> several times for a command, so turn it off for a test double that counts calls or fails on purpose.
    /// </summary>
    /// <remarks>
    /// All simulated nodes share one process, so the check cannot find what differs only between processes, such as
    /// <c>string.GetHashCode()</c> or the time zone. If the state is large, only some commands are checked.
    /// </remarks>
    public bool CheckDeterminism { get; init; } = true;

    /// <summary>Changes the options of a node at each start, for tests of the runtime.</summary>
    internal Func<RaftNodeOptions, RaftNodeOptions> CustomizeNode { get; init; } = options => options;

    /// <summary>The longest delay and the largest size of a batch of inputs. By default none is delayed, so times are exact.</summary>
    internal BatchPlan BatchLimits { get; init; } = BatchPlan.Immediate;

    internal IReadOnlyList<RaftStateMachine> StateMachines { get; init; } = [];

    /// <summary>Creates the applications that start the nodes, with their own state machines. By default there are none.</summary>
    internal Func<SimulatedCluster, INodeHosts>? CreateHosts { get; init; }

    /// <summary>Returns these options with one more state machine on every node. <c>GetClient</c> of the cluster reaches it.</summary>
    /// <exception cref="ArgumentException">
    /// The state machine is null, its name is invalid, or another one has the same name or type of state.
    /// </exception>
    public SimulatedClusterOptions WithStateMachine(RaftStateMachine stateMachine) =>
        this with { StateMachines = DefinitionCheck.ToCheckedList([.. StateMachines, stateMachine]) };

    /// <summary>Creates the options of a cluster with the voters S1 to Sn.</summary>
    /// <param name="nodes">The number of voters.</param>
    /// <param name="seed">The seed of all random numbers in the simulation.</param>
    public static SimulatedClusterOptions Create(int nodes, ulong seed) => new()
    {
        Configuration = ClusterConfiguration.OfNodes(Enumerable.Range(1, nodes).Select(id => new NodeId((ulong)id))),
        Seed = seed,
    };
}
