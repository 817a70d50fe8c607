namespace RxRaft.Storage;

/// <summary>A directory cannot be used as the storage of this node; the message states the reason.</summary>
/// <remarks>
/// Possible reasons: it is in use, belongs to another cluster or node, has a newer format, is not a directory, is not
/// writable, or has files but no identity file. No existing file was changed. There may be a new, empty file <c>lock</c>,
/// and in a directory that is not writable there may be unfinished new files.
/// </remarks>
public sealed class StorageUnusableException : RaftException
{
    internal StorageUnusableException(string directory, string reason, Exception? cause = null)
        : this($"{directory} cannot be used as the storage of this node: {reason}", cause, directory) { }

    private StorageUnusableException(string message, Exception? cause, string directory) : base(message, cause) => Directory = directory;

    /// <summary>The path of the directory.</summary>
    public string Directory { get; }

    /// <summary>Creates an exception for work without a node. The message is the directory, followed by the problem.</summary>
    internal static StorageUnusableException Create(string directory, string problem, Exception? cause = null) =>
        new($"{directory} {problem}", cause, directory);
}
