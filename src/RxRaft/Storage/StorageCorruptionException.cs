namespace RxRaft.Storage;

/// <summary>A file in the storage of a node is damaged, so the node cannot use it.</summary>
/// <remarks>
/// A running node repairs a damaged snapshot by itself. If a storage cannot be opened, the attempt has changed no file, except that it has
/// created a missing file <c>lock</c>. An operator must decide what to do. The node may have lost a vote or an entry that it had confirmed.
/// So it must not continue with the remaining data, nor with an empty directory. Remove the node from the cluster, delete the directory,
/// start the node with <c>RaftNode.Join</c>, and add it again.
/// </remarks>
public sealed class StorageCorruptionException : RaftException
{
    internal StorageCorruptionException(string file, long offset, string problem)
        : base($"{file} is damaged at byte {offset}: {problem}") => (File, Offset) = (file, offset);

    /// <summary>The path of the file.</summary>
    public string File { get; }

    /// <summary>The offset in the file at which the damage begins, in bytes; 0 also if the file is missing.</summary>
    public long Offset { get; }
}
