using System.IO;

namespace RxRaft.Tests;

/// <summary>The path of a storage directory that does not exist yet. Deleted when the test ends.</summary>
internal sealed class TemporaryDirectory : IDisposable
{
    public static readonly ClusterName Cluster = new("orders");
    public static readonly NodeId Self = new(1);

    /// <summary>Options with the smallest segments, so that tests use many of them.</summary>
    public static readonly FileStorageOptions SmallSegments = new() { SegmentBytes = FileStorageOptions.MinSegmentBytes };

    private readonly string root = Directory.CreateTempSubdirectory("rxraft-").FullName;

    public string Path => System.IO.Path.Combine(root, "node", "1");

    public FileStorage OpenStorage(FileStorageOptions? options = null) => FileStorage.Open(Path, Cluster, Self, options ?? SmallSegments);

    public string GetFilePath(string name) => System.IO.Path.Combine(Path, name);

    public void Dispose() => Directory.Delete(root, recursive: true);
}
