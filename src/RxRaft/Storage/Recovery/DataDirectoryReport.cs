using System.Collections.Generic;

namespace RxRaft.Storage;

/// <summary>What the directory of a stopped node contains.</summary>
/// <param name="Directory">The full path.</param>
/// <param name="Cluster">The name of the cluster; null if the file <c>identity</c> is damaged.</param>
/// <param name="Node">The id of the node; null if that file is damaged.</param>
/// <remarks>With <see cref="Damage"/>, the values describe the log before the damage, and are 0 if that cannot be read either.</remarks>
internal sealed record DataDirectoryReport(string Directory, string? Cluster, ulong? Node)
{
    /// <summary>The <see cref="RxRaft.ClusterIdentity"/> as text.</summary>
    public required string ClusterIdentity { get; init; }

    /// <summary>The latest term that the node has seen.</summary>
    public ulong Term { get; init; }

    /// <summary>The node that got the vote in that term, if any.</summary>
    public ulong? VotedFor { get; init; }

    /// <summary>The index of the first entry; above <see cref="LastIndex"/> if there are no entries.</summary>
    public ulong FirstIndex { get; init; }

    /// <summary>The term of the first entry; null if there are no entries.</summary>
    public ulong? FirstTerm { get; init; }

    /// <summary>The index of the last entry in the log or the snapshot. A node does not store which entries are committed.</summary>
    public ulong LastIndex { get; init; }

    /// <summary>The term of that entry.</summary>
    public ulong LastTerm { get; init; }

    /// <summary>The index of the last entry in the snapshot; 0 before the first snapshot.</summary>
    public ulong SnapshotIndex { get; init; }

    /// <summary>The term of that entry.</summary>
    public ulong SnapshotTerm { get; init; }

    /// <summary>The size of the snapshot in bytes.</summary>
    public long SnapshotBytes { get; init; }

    /// <summary>The size of the entries in bytes, as counted by <see cref="LogEntry.Size"/>.</summary>
    public long LogBytes { get; init; }

    /// <summary>The size of all segment and snapshot files in bytes, including space that is reserved for later entries.</summary>
    public long FileBytes { get; init; }

    /// <summary>The members of the latest configuration, ordered by id. Empty if the node has not joined a cluster.</summary>
    public IReadOnlyList<StoredMember> Members { get; init; } = [];

    /// <summary>Whether the voters were being changed, so that a quorum needs a majority of the old and of the new ones.</summary>
    public bool IsJoint { get; init; }

    /// <summary>The library level of the latest configuration.</summary>
    public int LibraryLevel { get; init; }

    /// <summary>The feature level of the latest configuration.</summary>
    public int FeatureLevel { get; init; }

    /// <summary>Whether another node has proved that this is an old copy, see <see cref="FileStorageOptions.AllowOldCopy"/>.</summary>
    public bool IsOldCopy { get; init; }

    /// <summary>A write that a crash interrupted. It is not damage: the next start removes it.</summary>
    public TornTail? TornTail { get; init; }

    /// <summary>The first damage that was found, if any.</summary>
    public StorageDamage? Damage { get; init; }

    /// <summary>Whether the log and the snapshot are complete, and all their checksums are right.</summary>
    public bool IsIntact => Damage is null;
}

/// <summary>A member of the cluster, according to a data directory.</summary>
/// <param name="Id">Its node id.</param>
/// <param name="IsVoter">False for a learner.</param>
/// <param name="Address">Its host and port; null if the log does not record them.</param>
internal sealed record StoredMember(ulong Id, bool IsVoter, string? Address);

/// <summary>Damage in a data directory.</summary>
/// <param name="File">The path of the file.</param>
/// <param name="Offset">Where the damage begins, in bytes; 0 also if the file is missing.</param>
/// <param name="Message">One line with the file, the offset and the problem.</param>
internal sealed record StorageDamage(string File, long Offset, string Message);

/// <summary>The result of <see cref="DataDirectory.Inspect"/>. It is in memory, and keeps no file open.</summary>
/// <param name="Report">The summary.</param>
/// <param name="Log">The entries; in a damaged directory those before the damage, if they can be read.</param>
internal sealed record DataDirectoryContents(DataDirectoryReport Report, RaftLog Log);
