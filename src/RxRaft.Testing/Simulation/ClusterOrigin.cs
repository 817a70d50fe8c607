namespace RxRaft.Testing;

/// <summary>How a <see cref="SimulatedCluster"/> begins.</summary>
public enum ClusterOrigin
{
    /// <summary>The members have already bootstrapped the cluster, so a majority of them can elect the first leader.</summary>
    Bootstrapped,

    /// <summary>All storage is blank, as in a first deployment. There is no leader before all members have answered.</summary>
    Blank,
}
