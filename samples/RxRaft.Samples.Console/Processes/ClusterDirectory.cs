using System.IO;
using System.Linq;

namespace RxRaft.Samples;

/// <summary>The data directories of a cluster on one computer: the subdirectories 1, 2 and so on of one directory.</summary>
internal static class ClusterDirectory
{
    /// <summary>The maximum number of nodes. Each node can be selected with one digit key.</summary>
    public const int MaxNodeCount = 9;

    /// <summary>Returns the directory of a node.</summary>
    public static string GetPath(string root, NodeId node) => Path.Combine(root, $"{node.Value}");

    /// <summary>Returns the directory of another node from the directory of one node.</summary>
    public static string GetSiblingPath(string nodePath, NodeId other) => GetPath(Path.GetDirectoryName(nodePath) ?? ".", other);

    /// <summary>Checks that either all nodes have a data directory, or none has one.</summary>
    /// <remarks>
    /// A node that has lost its data would be rejected by the nodes that still have theirs.
    /// </remarks>
    /// <returns>The problem in one line; none if there is none.</returns>
    public static Option<string> FindProblem(string root, int nodeCount)
    {
        if (File.Exists(root)) return $"--data must be a directory, but '{root}' is a file";

        var existing = Enumerable.Range(1, MaxNodeCount)
            .Where(node => Directory.Exists(GetPath(root, new NodeId((ulong)node)))).ToList();
        return existing.Count == 0 || existing.SequenceEqual(Enumerable.Range(1, nodeCount))
            ? None
            : $"--processes is {nodeCount}, but '{root}' has the data of the nodes {string.Join(", ", existing)}: "
              + "start exactly these nodes, or use a new directory";
    }
}
