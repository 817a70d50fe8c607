using System.Collections.Generic;
using System.IO;
using System.Linq;

namespace RxRaft.Storage;

/// <summary>What an operator names as a backup: the directory of a continuous backup, one of its chains, or a file.</summary>
/// <param name="Chains">At least one, the oldest first. Each has a base.</param>
internal sealed record BackupDirectory(string Path, BackupChain[] Chains)
{
    /// <summary>The chain in which the cluster has continued after all others, if it has no base; otherwise null.</summary>
    public BackupChain? Unfinished { get; private init; }

    /// <exception cref="InvalidBackupException">It is a directory without a base backup.</exception>
    public static BackupDirectory Open(string path)
    {
        ArgumentException.ThrowIfNullOrEmpty(path);
        if (!Directory.Exists(path)) return new(path, [BackupChain.ForFile(path)]);

        return ListChains(path) is [_, ..] chains
            ? new(path, chains) { Unfinished = BackupChain.ListAll(path) is [.., { Bases: [] } last] ? last : null }
            : throw new InvalidBackupException(path, "is a directory: name a backup file, or a continuous backup that has its first base");
    }

    /// <summary>Lists the chains with a base: the directory itself, and those in it.</summary>
    public static BackupChain[] ListChains(string directory) =>
        [.. BackupChain.ListAll(directory).Prepend(BackupChain.List(directory)).Where(chain => chain.Bases is not [])];

    /// <summary>Finds an entry, and the latest base from which it can be reached.</summary>
    /// <param name="onProgress">Receives the number of bytes of a base that were checked so far.</param>
    /// <param name="readsOn">Whether the later entries matter too. They differ after the last entry that a restore has kept.</param>
    /// <exception cref="RecoveryRefusedException">The point does not exist, or is ambiguous.</exception>
    /// <exception cref="InvalidBackupException">A file that it needs is damaged or too new.</exception>
    public SavedPoint OpenAt(BackupPoint point, Action<long> onProgress, bool readsOn = false)
    {
        var found = new List<SavedPoint>();
        InvalidBackupException? damage = null;
        try
        {
            foreach (var chain in point is BackupPoint.Latest ? [GetLatestChain()] : Chains)
            {
                try
                {
                    if (TryOpenAt(chain, point, onProgress) is { } saved) found.Add(saved);
                }
                catch (InvalidBackupException failure)
                {
                    damage ??= failure;
                }

                // A restored cluster also covers the time before the restore, but the first chain has what happened then.
                if (found is not [] && point is BackupPoint.AtTime) break;
            }

            if (found is []) throw (Exception?)damage ?? CreateRefusal($"does not have {point}: choose a point that it has", onProgress);
            if (found.Exists(other => other.Entry != found[0].Entry || !IsSameHistory(other.Log.Chain, found[0].Log.Chain)))
                throw CreateRefusal($"has {point} in several histories: name the directory of one chain", onProgress);

            var chosen = found[0];
            found.RemoveAt(0);
            return chosen;
        }
        finally
        {
            found.ForEach(saved => saved.Dispose());
        }

        bool IsSameHistory(BackupChain first, BackupChain second) =>
            readsOn ? first.FindCluster() == second.FindCluster() : HaveSameOrigin(first, second);
    }

    /// <summary>Opens the oldest state of the latest cluster.</summary>
    /// <inheritdoc cref="OpenAt" path="/exception"/>
    public SavedPoint OpenOldest()
    {
        var cluster = GetLatestChain().FindCluster();
        var chain = Chains.First(candidate => candidate.FindCluster() == cluster);
        var log = SavedLog.Open(chain, chain.Bases[0], onProgress: _ => { });
        return new(log, log.Base.Snapshot.LastIncluded);
    }

    /// <summary>Returns the chain in which the same cluster continues after a gap; null if there is none.</summary>
    public BackupChain? FindContinuation(BackupChain chain) =>
        Chains.SkipWhile(other => other != chain).Skip(1).Append(Unfinished)
            .FirstOrDefault(later => later is not null && later.FindCluster() == chain.FindCluster());

    /// <summary>Returns the highest of a term and all saved ones. The fencing tokens of a restored cluster must exceed them all.</summary>
    public Term FindHighestTerm(Term known) => Chains.Select(chain => chain.FindLastBlock()?.Last.Term ?? known).Append(known).Max();

    /// <remarks>An abandoned chain must not count as current. A cluster that was re-created by mistake must not hide the data.</remarks>
    private BackupChain GetLatestChain() =>
        Unfinished is { } later
            ? throw CreateRefusal($"lacks the base of its latest entries in {later.Path}: name an earlier point or chain", _ => { })
        : Chains.Length == 1 || Chains.All(chain => HaveSameOrigin(chain, Chains[^1])) ? Chains[^1]
        : throw CreateRefusal("has clusters that were created separately: name the directory of one chain", _ => { });

    private static bool HaveSameOrigin(BackupChain first, BackupChain second) =>
        first.FindCluster() is not { } one || second.FindCluster() is not { } other || one.HasSameOrigin(other);

    /// <returns>Null if the chain does not have the point.</returns>
    private static SavedPoint? TryOpenAt(BackupChain chain, BackupPoint point, Action<long> onProgress)
    {
        if (TryOpenBefore(chain, point, onProgress) is not { } log) return null;

        LogPosition? entry = null;
        try
        {
            entry = log.Find(point);
            return entry is { } found ? new(log, found) : null;
        }
        finally
        {
            if (entry is null) log.Dispose();
        }
    }

    /// <summary>Opens the latest intact base whose snapshot is at or before a point; null if all are later.</summary>
    private static SavedLog? TryOpenBefore(BackupChain chain, BackupPoint point, Action<long> onProgress)
    {
        // A base that ends after the point may still begin before it.
        var candidates = chain.Bases.Take(chain.Bases.Count(backup => backup.EndsBefore(point)) + 1);
        InvalidBackupException? damage = null;
        foreach (var backup in candidates.Reverse())
        {
            SavedLog? log = null;
            try
            {
                log = SavedLog.Open(chain, backup, onProgress);
                if (log.BeginsBefore(point)) return log;
            }
            catch (InvalidBackupException failure)
            {
                damage ??= failure;
            }

            log?.Dispose();
        }

        return damage is null ? null : throw damage;
    }

    private RecoveryRefusedException CreateRefusal(string problem, Action<long> onProgress) =>
        new($"{Path} {problem}. {string.Join(". ", BackupSurvey.Of(this, onProgress).Ranges)}");
}
