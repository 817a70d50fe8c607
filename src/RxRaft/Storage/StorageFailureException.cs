namespace RxRaft.Storage;

/// <summary>A read or write of the storage failed, for example because the log cannot grow. The storage accepts no more work.</summary>
/// <remarks>
/// After a failed fsync it is unknown which bytes are durable, and a second fsync can succeed although bytes are lost. So
/// nothing is retried, and every operation after the first failure fails with the same exception.
/// </remarks>
public sealed class StorageFailureException : RaftException
{
    internal StorageFailureException(string directory, Exception cause)
        : base($"The storage in {directory} has failed and accepts no more work: {cause.Message}", cause) =>
        Directory = directory;

    /// <summary>The path of the directory.</summary>
    public string Directory { get; }
}
