using System.Collections.Generic;
using System.IO;
using System.Linq;

namespace RxRaft.Storage;

/// <summary>Deletes the files of a continuous backup that no point since a time needs.</summary>
/// <remarks>The chains of other clusters stay: a restored or re-created cluster may lack their data.</remarks>
internal static class BackupRetention
{
    /// <param name="current">The path of the chain that is being written. No base may be on its way.</param>
    public static void DeleteExpired(string directory, string current, DateTimeOffset oldestNeeded)
    {
        var chains = BackupChain.ListAll(directory);
        var own = chains.Single(chain => chain.Path == current);
        foreach (var chain in chains)
        {
            var isOwn = chain == own;
            var isOfCluster = isOwn || (own.Bases is not [] && chain.FindCluster() == own.FindCluster());
            var isObsolete = !isOwn && (chain.Bases is [] || (isOfCluster && HasEndedBefore(chain, oldestNeeded)));
            var expired = isObsolete ? GetAllFiles(chain) : isOfCluster ? FindExpired(chain, oldestNeeded) : [];
            var unfinished = Directory.GetFiles(chain.Path, $"*{BackupSaver.UnfinishedSuffix}");
            foreach (var path in expired.Concat(unfinished)) File.Delete(path);
            if (isObsolete && Directory.GetFileSystemEntries(chain.Path) is []) Directory.Delete(chain.Path);
        }
    }

    /// <summary>Returns the files before the last base that is at least as old as a time. Bases come first, the oldest first.</summary>
    private static IEnumerable<string> FindExpired(BackupChain chain, DateTimeOffset oldestNeeded)
    {
        if (chain.Bases.LastOrDefault(backup => backup.CreatedAt <= oldestNeeded) is not { } kept) return [];

        var bases = chain.Bases.TakeWhile(backup => backup != kept).Select(backup => backup.Path);
        var entries = chain.EntryFiles.SkipLast(chain.GetFilesAfter(kept.LastIndex).Length).Select(file => file.Path);
        return bases.Concat(entries);
    }

    private static bool HasEndedBefore(BackupChain chain, DateTimeOffset time) =>
        chain.Bases[^1].CreatedAt < time && FindLastConfirmation(chain) < time;

    private static DateTimeOffset FindLastConfirmation(BackupChain chain) => Enumerable.Reverse(chain.EntryFiles)
        .Select(file => file.Read(reportsDamage: false).Max(block => block.ConfirmedAt))
        .FirstOrDefault(time => time is not null) ?? DateTimeOffset.MinValue;

    private static IEnumerable<string> GetAllFiles(BackupChain chain) =>
        chain.Bases.Select(backup => backup.Path).Concat(chain.EntryFiles.Select(file => file.Path));
}
