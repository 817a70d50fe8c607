namespace RxRaft;

/// <summary>A lease that this process has got. Commands that depend on it carry its fence into the log.</summary>
/// <param name="getCluster">
/// Returns the cluster of the node or client that has got the lease. It is asked for each command, because a client follows a restore.
/// </param>
internal sealed class HeldLease(Fence fence, Func<ClusterIdentity> getCluster)
{
    /// <summary>Most commands depend on one lease, and share this array.</summary>
    public HeldLease[] Alone => field ??= [this];

    private Fence[] Fences { get; } = [fence];

    /// <summary>Returns the fences that a cluster can check; null if there are none. A lease means nothing in another cluster.</summary>
    public static Fence[]? GetFences(HeldLease[] leases, ClusterIdentity cluster)
    {
        Fence[]? fences = null;
        foreach (var lease in leases)
            if (lease.IsFrom(cluster)) fences = fences is null ? lease.Fences : [.. fences, .. lease.Fences];
        return fences;
    }

    private bool IsFrom(ClusterIdentity cluster) => getCluster() == cluster;
}
