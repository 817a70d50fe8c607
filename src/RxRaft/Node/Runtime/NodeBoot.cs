using System.Linq;

namespace RxRaft;

/// <summary>Boots a node with what the pure algorithm cannot get by itself: random numbers and the size of the memory.</summary>
internal static class NodeBoot
{
    /// <summary>Returns the options with a random seed and limits that fit the memory, unless they have their own.</summary>
    public static RaftNodeOptions WithDefaults(RaftNodeOptions options)
    {
        var memoryBytes = options.Time.MemoryBytes;
        var settings = options.Protocol with
        {
            Seed = options.Protocol.Seed ?? unchecked((ulong)Random.Shared.NextInt64()),
            Snapshots = options.Protocol.Snapshots.FitInto(memoryBytes),
            Limits = options.Protocol.Limits.FitInto(memoryBytes),
        };
        return options with { Protocol = settings };
    }

    /// <summary>Draws the random number from which ids of this start come: of requests, of a new disk and of a new cluster.</summary>
    /// <remarks>
    /// A fixed seed must not repeat it, not even on wiped storage. In virtual time, where runs must be repeatable, the time of the start
    /// takes the place of fresh randomness.
    /// </remarks>
    public static ulong DrawStartId(RaftNodeOptions options, PersistentState recovered)
    {
        return options.Simulation.StartId ?? options.Time.DrawRandom(DrawRepeatable);

        ulong DrawRepeatable()
        {
            var seed = Randomness.For(options.Protocol.Seed ?? 0, options.Id).State;
            return Randomness.Combine(seed, (ulong)options.Scheduler!.Now.UtcTicks, recovered.Metadata?.Info.StartId ?? 0);
        }
    }

    /// <summary>Creates the node's first transition.</summary>
    public static Transition Boot(RaftNodeOptions options, PersistentState recovered, ulong startId)
    {
        var contracts = options.StateMachines.SelectMany(machine => machine.GetContracts()).ToList();
        var hashes = contracts.ToLookup(contract => contract.StateMachine, contract => contract.Hash);
        var machines = options.StateMachines.Select(machine => machine.Support with { ContractHashes = [.. hashes[machine.ProtocolName]] });
        var members = options.InitialConfiguration ?? ClusterConfiguration.Empty;
        var minTerm = options.Protocol.MinTerm ?? options.Time.DefaultMinTerm;
        var settings = options.Protocol with { MinTerm = minTerm };
        var build = options.Simulation.MaxLibraryLevel == LibraryLevels.First
            ? 0
            : BuildHash.Compute(options.StateMachines, includesCode: options.Time.HasThreads, options.Simulation.Release);
        return Raft.Boot(
            options.Id, members, settings, recovered, startId, options.Transport.Address.Case as string,
            options.Simulation.MaxLibraryLevel, [.. machines], contracts, options.RequiresCreation, build);
    }
}
