namespace RxRaft.Storage;

/// <summary>What a backup contains.</summary>
/// <param name="Cluster">The name of the cluster.</param>
/// <param name="ClusterIdentity">Distinguishes clusters with that name.</param>
/// <param name="Node">The id of the node from which the backup was taken.</param>
/// <param name="CreatedAt">When it was taken, by the clock of that machine.</param>
/// <param name="LastIndex">The index of the last entry.</param>
/// <param name="LastTerm">The term of that entry.</param>
/// <param name="FileBytes">The length of the file in bytes.</param>
/// <param name="LibraryLevel">The library level that a node must understand to use it.</param>
/// <param name="FeatureLevel">The feature level that the state machine must support.</param>
/// <param name="MayBeStale">
/// False if it has every write that was acknowledged before it was requested, and only committed ones. True if it is the whole log of one
/// node: it then lacks the writes that had not reached this node, and may contain some that were never acknowledged.
/// </param>
public sealed record BackupInfo(
    string Cluster, ClusterIdentity ClusterIdentity, ulong Node, DateTimeOffset CreatedAt, ulong LastIndex, ulong LastTerm,
    long FileBytes, int LibraryLevel, int FeatureLevel, bool MayBeStale);

/// <summary>A file is not a complete, intact backup that this version can read. The message says why, in one line.</summary>
internal sealed class InvalidBackupException : RaftException
{
    internal InvalidBackupException(string path, string problem, Exception? cause = null) : base($"{path} {problem}", cause) { }
}
