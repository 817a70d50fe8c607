using System.IO;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Storage;

/// <summary>Where a continuous backup reports. Each text is one sentence.</summary>
internal sealed record BackupMessages(Action<string> Inform, Action<string> Warn);

/// <summary>Keeps the directory of a continuous backup: it saves blocks, takes bases, and deletes what has expired.</summary>
/// <param name="directory">The caller has locked it.</param>
/// <param name="retention">For how long each point can be restored.</param>
/// <remarks>Not thread-safe. Its only clock is the confirmations of the nodes.</remarks>
internal sealed class BackupRecorder(string directory, TimeSpan retention, BackupMessages messages) : IAsyncDisposable
{
    /// <summary>A restore has the entries after its base in memory, and replays them.</summary>
    private const long MinBytesBetweenBases = 128 << 20;

    private static readonly TimeSpan ConfirmationInterval = TimeSpan.FromSeconds(0.9);
    private static readonly Backoff BaseBackoff = new(Min: TimeSpan.FromSeconds(1), Max: TimeSpan.FromMinutes(5));

    private ChainWriter? chain = Resume(directory);
    private Task<BackupInfo>? download;
    private Task? check;
    private DateTimeOffset lastConfirmation, lastBaseFailure;
    private int baseFailures;
    private bool hasStarted, isChainDamaged;

    /// <summary>The last saved entry; null if there is none.</summary>
    public ClusterPosition? End => chain?.End;

    /// <summary>The last time that can be restored; null until the current chain has a base.</summary>
    public DateTimeOffset? SavedUntil => chain?.Base is null || lastConfirmation == default ? null : lastConfirmation;

    /// <summary>Saves a block. One that does not start at <see cref="End"/> begins another chain.</summary>
    /// <param name="source">Has sent the block, and provides a base if one is due.</param>
    /// <exception cref="IOException">The block could not be saved.</exception>
    public void Save(EntryBlock block, IBackupSource source, CancellationToken cancellationToken)
    {
        if (!hasStarted) Start(block.Start.Cluster, cancellationToken);
        if (chain is null || block.Start != chain.End) chain = BeginChain(block.Start);
        if (block.ConfirmedAt is not { } now)
        {
            chain.Append(block);
            return;
        }

        if (check is { IsCompleted: true }) EndCheck();
        if (download is { IsCompleted: true }) EndDownload(chain, now);
        if (!HasPassed(ConfirmationInterval, since: lastConfirmation, now)) return;

        var takesBase = download is null && IsBaseDue(chain, now);
        if (takesBase) chain.CloseFile();       // so that the entries before the base can expire
        chain.Append(block);
        lastConfirmation = now;
        if (takesBase) download = DownloadAsync(chain.Path, chain.End, source, cancellationToken);
    }

    /// <summary>Closes the files. First cancel the token of a running download.</summary>
    public async ValueTask DisposeAsync()
    {
        chain?.Dispose();
        await Task.WhenAll(new[] { download, check }.OfType<Task>()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static ChainWriter? Resume(string directory) =>
        BackupChain.ListAll(directory) is [.., var last] && last.FindLastBlock() is { } block ? new(last.Path, block.End) : null;

    /// <remarks>A clock that is set back must not stop the work until it has caught up.</remarks>
    private static bool HasPassed(TimeSpan interval, DateTimeOffset since, DateTimeOffset now) => (now - since).Duration() >= interval;

    /// <remarks>It does not hold up the entries: the nodes would discard those that follow a large base before it has arrived.</remarks>
    private static Task<BackupInfo> DownloadAsync(
        string path, ClusterPosition end, IBackupSource source, CancellationToken cancellationToken)
    {
        return Task.Run(() => BackupSaver.SaveAsync(
            Path.Combine(path, "base"), file => source.WriteBaseAsync(file, cancellationToken), ChoosePath, mayReplace: true,
            progress: null, cancellationToken), cancellationToken);

        string ChoosePath(BackupInfo info) => info.ClusterIdentity == end.Cluster && info.LastIndex >= end.Entry.Index.Value
            ? Path.Combine(path, BaseBackup.GetName(info))
            : throw new IOException("The cluster was replaced meanwhile");
    }

    /// <summary>Frees space before the first write, and reads in the background what a restore of the resumed chain would need.</summary>
    private void Start(ClusterIdentity cluster, CancellationToken cancellationToken)
    {
        hasStarted = true;
        CleanUp(cluster);
        if (chain is not { Base: { } latest }) return;

        var files = BackupChain.List(chain.Path);
        check = Task.Run(() =>
        {
            using var log = SavedLog.Open(files, latest, onProgress: _ => cancellationToken.ThrowIfCancellationRequested());
            foreach (var _ in log.Read()) cancellationToken.ThrowIfCancellationRequested();
        }, cancellationToken);
    }

    private void EndCheck()
    {
        var damage = check!.Exception?.InnerException as InvalidBackupException;
        (check, isChainDamaged) = (null, damage is not null);
        if (damage is not null) messages.Warn($"It takes a new base, because {damage.Message}");
    }

    private bool IsBaseDue(ChainWriter writer, DateTimeOffset now)
    {
        if (baseFailures > 0 && !HasPassed(BaseBackoff.GetDelay(baseFailures), since: lastBaseFailure, now)) return false;

        return isChainDamaged || writer.Base is not { } latest
            || HasPassed(Durations.Min(BackupRetention.BaseInterval, retention), since: latest.CreatedAt, now)
            || writer.BytesSinceBase > Math.Max(MinBytesBetweenBases, writer.BaseBytes);
    }

    private ChainWriter BeginChain(ClusterPosition start)
    {
        var number = (BackupChain.ListAll(directory).LastOrDefault()?.Number ?? 0) + 1;
        var next = new ChainWriter(BackupChain.GetPath(directory, number), start);
        if (chain is { End: var end })
            messages.Warn(end.Cluster == start.Cluster
                ? $"No node has the entries after {end.Entry.Index.Value} any more, so the backup has a gap, and continues in {next.Path}"
                : $"The cluster was restored or re-created, so its backup continues in {next.Path}. The earlier chains stay");

        chain?.Dispose();
        (lastConfirmation, baseFailures) = (default, 0);
        return next;
    }

    private void EndDownload(ChainWriter writer, DateTimeOffset now)
    {
        var ended = download!;
        download = null;
        writer.NoteBase();
        if (ended.IsCompletedSuccessfully)
        {
            (baseFailures, isChainDamaged) = (0, false);
            messages.Inform($"Saved a base backup of {ended.Result.Cluster} up to entry {ended.Result.LastIndex}");
            CleanUp(writer.End.Cluster);
            return;
        }

        (baseFailures, lastBaseFailure) = (baseFailures + 1, now);
        messages.Warn($"A base backup has failed, and is tried again: {ended.Exception?.InnerException?.Message ?? "It was cancelled"}");
    }

    private void CleanUp(ClusterIdentity cluster) => BackupRetention.DeleteExpired(directory, chain?.Path, cluster, retention);
}
