namespace RxRaft.Storage;

/// <summary>What a backup contains.</summary>
public sealed record BackupInfo
{
    /// <summary>The name of the cluster.</summary>
    public required string Cluster { get; init; }

    /// <summary>Distinguishes clusters with that name.</summary>
    public required ClusterIdentity ClusterIdentity { get; init; }

    /// <summary>The id of the node from which the backup was taken.</summary>
    public required ulong Node { get; init; }

    /// <summary>When it was taken, by the clock of that machine.</summary>
    public required DateTimeOffset CreatedAt { get; init; }

    /// <summary>The index of the last entry.</summary>
    public required ulong LastIndex { get; init; }

    /// <summary>The term of that entry.</summary>
    public required ulong LastTerm { get; init; }

    /// <summary>The length of the file in bytes.</summary>
    public required long FileBytes { get; init; }

    /// <summary>The library level that a node must understand to use it.</summary>
    public required int LibraryLevel { get; init; }

    /// <summary>The feature level that the state machine must support.</summary>
    public required int FeatureLevel { get; init; }

    /// <summary>
    /// False if it has every write that was acknowledged before it was requested, and only committed ones. True if it is the whole log of
    /// one node: it then lacks the writes that had not reached this node, and may contain some that were never acknowledged.
    /// </summary>
    public required bool MayBeStale { get; init; }
}

/// <summary>A file is not a complete, intact backup that this version can read. The message says why, in one line.</summary>
internal sealed class InvalidBackupException : RaftException
{
    internal InvalidBackupException(string path, string problem, Exception? cause = null) : base($"{path} {problem}", cause) { }

    /// <summary>Whether the checksum is right, so that only another version of RxRaft is needed.</summary>
    public bool IsIntact { get; init; }
}
