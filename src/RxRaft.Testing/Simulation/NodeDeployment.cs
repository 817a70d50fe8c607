using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Testing;

/// <summary>What an operator has deployed for the next start of a simulated node.</summary>
internal sealed class NodeDeployment(NodeId id, SimulatedClusterOptions options)
{
    /// <summary>The node's <see cref="RaftNodeOptions.InitialConfiguration"/>; null if it waits to be added.</summary>
    public ClusterConfiguration? ListedMembers { get; set; } = options.NewMembers.Contains(id) ? null : options.Configuration;

    public ProtocolOptions Protocol { get; set; } = options.CustomizeProtocol(id, options.Protocol);

    /// <summary>The versions of the state machines that the node runs.</summary>
    public IReadOnlyList<RaftStateMachine> StateMachines { get; private set; } = options.StateMachines;

    public int MaxLibraryLevel { get; set; } = ClusterMetadata.MaxLibraryLevel;

    /// <inheritdoc cref="SimulationHooks.Release"/>
    public ulong Release { get; set; }

    /// <summary>How often the node's storage has been replaced.</summary>
    public ulong StorageReplacements { get; set; }

    /// <summary>Adds a state machine, or replaces the one with its name.</summary>
    public void Install(RaftStateMachine stateMachine) => StateMachines =
        [.. StateMachines.Where(other => other.Name != stateMachine.Name), stateMachine];

    /// <summary>Returns the random number of the next start. It repeats only after a start that has left no trace.</summary>
    public ulong GetStartId(PersistentState recovered) => FindPredictedStartId(recovered)
        ?? Randomness.Combine(Randomness.For(options.Seed, id).State, StorageReplacements, recovered.Metadata?.Info.StartCount ?? 0);

    /// <summary>Makes a state that of a first member after the bootstrap, if the cluster begins with one.</summary>
    public PersistentState AddBootstrap(PersistentState state)
    {
        if (options.Origin is not ClusterOrigin.Bootstrapped || options.NewMembers.Contains(id) || state.Metadata is not null) return state;

        var nodes = NodeMap.From(
            toSeq(options.Configuration.Members).Map(node => (node, new NodeDeployment(node, options).PredictFirstStart())));
        var first = Bootstrap.CreateFirstConfiguration(options.Configuration, nodes, options.Seed);
        var members = nodes.Select(node => node with { Cluster = first.Metadata.Identity });
        var snapshot = state.Log.Snapshot;
        var configuration = snapshot.Configuration.IsEmpty ? first : snapshot.Configuration with { Metadata = first.Metadata };
        return state with
        {
            Log = state.Log.WithSnapshot(snapshot with { Configuration = configuration }, state.Log.Base),
            Metadata = new(members[id] with { StartCount = 0 }, members.Remove(id), PromisedTimeout: TimeSpan.Zero, first),
        };
    }

    /// <summary>Returns the id by which the peers know the first start after <see cref="AddBootstrap"/>; null for other starts.</summary>
    private static ulong? FindPredictedStartId(PersistentState recovered) =>
        recovered.Metadata?.Info is { StartCount: 0 } predicted ? predicted.StartId : null;

    private NodeInfo PredictFirstStart()
    {
        var (startId, timeouts) = (GetStartId(PersistentState.Empty), Timeouts.From(Protocol));
        return new(ClusterIdentity.None, new(startId), StartCount: 1, startId, ClusterMetadata.MaxLibraryLevel, timeouts, timeouts)
        {
            StateMachines = [.. options.StateMachines.Select(machine => machine.Support)],
            HoldUpgrades = Protocol.HoldUpgrades,
            ServesLeaseReads = Protocol.UseLeaseReads,
            LeaderPriority = Protocol.LeaderPriority,
            Build = BuildHash.Compute(options.StateMachines, includesCode: false, Release),
        };
    }
}
