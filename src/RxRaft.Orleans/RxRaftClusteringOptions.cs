using RxRaft.Hosting;

namespace RxRaft.Orleans;

/// <summary>Options of the Raft group in the silos. All silos and clients get the same <see cref="RaftGroupOptions.Voters"/>.</summary>
/// <remarks>
/// A silo is a voter if its <c>SiloOptions.SiloName</c> is the name of one, so leave <see cref="RaftGroupOptions.Name"/> empty. A client
/// is never a voter. <see cref="RaftOptions.RequestTimeout"/> limits every call of Orleans, and cannot be turned off.
/// </remarks>
public sealed class RxRaftClusteringOptions : RaftGroupOptions
{
    /// <summary>Creates the default options, in which <see cref="RaftOptions.Cluster"/> is <c>orleans</c>.</summary>
    public RxRaftClusteringOptions() => Cluster = "orleans";

    /// <summary>How long a starting silo waits for a quorum, and a client also for a silo. Up to a day. By default 5 min.</summary>
    public TimeSpan StartTimeout { get; set; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// The largest serialized state of a grain, in bytes; at most half of <c>Limits:MaxCommandBytes</c>. By default 64 KiB. Every voter
    /// keeps all states in memory.
    /// </summary>
    public int MaxGrainStateBytes { get; set; } = 64 * 1024;
}
