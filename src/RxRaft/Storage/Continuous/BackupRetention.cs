using System.Collections.Generic;
using System.IO;
using System.Linq;

namespace RxRaft.Storage;

/// <summary>Deletes the files of a continuous backup that no point within its retention needs.</summary>
/// <remarks>The chains of other clusters stay: a restored or re-created cluster may lack their data.</remarks>
internal static class BackupRetention
{
    /// <summary>The longest time between two bases of a backup that works.</summary>
    public static readonly TimeSpan BaseInterval = TimeSpan.FromDays(1);

    /// <param name="current">The path of the chain that is being written, if any. No base may be on its way.</param>
    public static void DeleteExpired(string directory, string? current, ClusterIdentity cluster, TimeSpan retention)
    {
        var chains = BackupChain.ListAll(directory);
        var ofCluster = chains.Where(chain => chain.FindCluster() == cluster).ToList();
        var oldestNeeded = FindOldestNeeded(ofCluster.SelectMany(chain => chain.Bases), retention);
        foreach (var chain in chains)
        {
            var isOfCluster = ofCluster.Contains(chain);
            var isObsolete = chain.Path != current && (chain.Bases is [] || (isOfCluster && HasEndedBefore(chain, oldestNeeded)));
            var expired = isObsolete ? GetAllFiles(chain) : isOfCluster ? FindExpired(chain, oldestNeeded) : [];
            var unfinished = Directory.GetFiles(chain.Path, $"*{BackupSaver.UnfinishedSuffix}");
            foreach (var path in expired.Concat(unfinished)) File.Delete(path);
            if (isObsolete && Directory.GetFileSystemEntries(chain.Path) is []) Directory.Delete(chain.Path);
        }
    }

    /// <summary>Goes back from the latest base. A longer time without a base counts as one interval: a clock may have jumped.</summary>
    private static DateTimeOffset FindOldestNeeded(IEnumerable<BaseBackup> bases, TimeSpan retention)
    {
        var times = bases.Select(backup => backup.CreatedAt).OrderDescending().ToList();
        foreach (var (later, earlier) in Enumerable.Zip(times, times.Skip(1)))
        {
            var counted = Durations.Min(later - earlier, BaseInterval);
            if (counted >= retention) return later - retention;

            retention -= counted;
        }

        return DateTimeOffset.MinValue;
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
