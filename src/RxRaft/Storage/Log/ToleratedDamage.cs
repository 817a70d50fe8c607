namespace RxRaft.Storage;

/// <summary>The damage in spite of which a storage is read.</summary>
internal enum ToleratedDamage
{
    None,

    /// <summary>Wrong bytes in the snapshot, if the cluster has other members that can repair it. For a node that starts.</summary>
    Snapshot,

    /// <summary>Frames whose entries the snapshot covers. For a new cluster only: the node's metadata may have been in them.</summary>
    CoveredEntries,
}
