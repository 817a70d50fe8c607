using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;

namespace RxRaft.Storage;

/// <summary>Base backups of one cluster, and the entries that connect them. A single backup file is a chain too.</summary>
/// <param name="Bases">The oldest first.</param>
/// <param name="EntryFiles">The oldest first.</param>
/// <remarks>A continuous backup has a directory for each chain. It begins another after a gap, and when the cluster is replaced.</remarks>
internal sealed record BackupChain(string Path, BaseBackup[] Bases, EntryFile[] EntryFiles)
{
    private const string Prefix = "chain-";

    /// <summary>Orders the chains in a directory; null unless it has the name of one.</summary>
    public int? Number => ParseNumber(Path);

    public static string GetPath(string directory, int number) =>
        System.IO.Path.Combine(directory, TextFormat.Invariant($"{Prefix}{number:D4}"));

    public static BackupChain ForFile(string path) => new(path, [new(path, CreatedAt: default, LastIndex: default)], []);

    /// <summary>Lists the files of one chain.</summary>
    public static BackupChain List(string path)
    {
        var files = Directory.GetFiles(path);
        var bases = files.Select(BaseBackup.Parse).OfType<BaseBackup>().OrderBy(backup => (backup.LastIndex, backup.CreatedAt));
        return new(path, [.. bases], [.. files.Select(EntryFile.Parse).OfType<EntryFile>().OrderBy(file => file.Number)]);
    }

    /// <summary>Lists the chains of a continuous backup, the oldest first. Some may have no base yet.</summary>
    public static BackupChain[] ListAll(string directory) =>
        [.. Directory.GetDirectories(directory).Where(path => ParseNumber(path) is not null).OrderBy(ParseNumber).Select(List)];

    /// <summary>Returns the cluster of its entry files; null if they have no block.</summary>
    public ClusterIdentity? FindCluster() => EntryFiles.SelectMany(file => file.Read(reportsDamage: false)).FirstOrDefault()?.Start.Cluster;

    /// <summary>Returns the last block that can be read; null if there is none.</summary>
    public EntryBlock? FindLastBlock() => Enumerable.Reverse(EntryFiles)
        .Select(file => file.Read(reportsDamage: false).LastOrDefault()).FirstOrDefault(block => block is not null);

    /// <summary>Returns the files that may have entries after an index.</summary>
    public EntryFile[] GetFilesAfter(LogIndex index) =>
        EntryFiles[Math.Max(0, System.Array.FindLastIndex(EntryFiles, file => file.After <= index))..];

    /// <summary>Reads the blocks of those files. Damage in an earlier file shows as missing entries, unless the next has them.</summary>
    public IEnumerable<EntryBlock> ReadBlocks(LogIndex after) =>
        GetFilesAfter(after).SelectMany(file => file.Read(reportsDamage: file == EntryFiles[^1]));

    private static int? ParseNumber(string path) =>
        System.IO.Path.GetFileName(path) is var name && name.StartsWith(Prefix, StringComparison.Ordinal)
        && int.TryParse(name.AsSpan(Prefix.Length), NumberStyles.None, provider: null, out var number) ? number : null;
}
