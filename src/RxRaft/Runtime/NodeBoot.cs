using System.Reactive.Concurrency;
using System.Security.Cryptography;

namespace RxRaft;

/// <summary>Draws the random numbers of a node's start, which the pure algorithm cannot do, and boots it with them.</summary>
internal static class NodeBoot
{
    /// <summary>Returns the options with a random seed, if they have none.</summary>
    public static RaftNodeOptions WithSeed(RaftNodeOptions options) => options with
    {
        Settings = options.Settings with { Seed = options.Settings.Seed ?? unchecked((ulong)Random.Shared.NextInt64()) },
    };

    /// <summary>Draws the random number from which ids of this start come: of requests, of a new disk and of a new cluster.</summary>
    /// <remarks>
    /// A fixed seed must not repeat it, not even on wiped storage. In virtual time, where runs must be repeatable, the time of the start
    /// takes the place of fresh randomness.
    /// </remarks>
    public static ulong DrawStartId(RaftNodeOptions options, PersistentState recovered)
    {
        if (options.Simulation.StartId is { } simulated) return simulated;
        if (options.Scheduler is null or LocalScheduler) return BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));

        var seed = Randomness.For(options.Settings.Seed ?? 0, options.Id).State;
        return Randomness.Combine(seed, (ulong)options.Scheduler.Now.UtcTicks, recovered.Metadata?.Info.StartId ?? 0);
    }

    /// <summary>Creates the node's first transition.</summary>
    public static Transition Boot(RaftNodeOptions options, PersistentState recovered, ulong startId, int maxFeatureLevel)
    {
        var members = options.InitialConfiguration ?? ClusterConfiguration.Empty;
        return Raft.Boot(
            options.Id, members, options.Settings, recovered, startId, maxFeatureLevel, options.Transport.Address,
            options.Simulation.MaxLibraryLevel);
    }
}
