using System.IO;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Storage;

/// <summary>Inspects, backs up, restores and recovers the <see cref="FileStorage"/> of a node that does not run.</summary>
/// <remarks>
/// No method needs the state machine. Each reads and writes on the calling thread, holds the log in memory as a node does, and locks the
/// directory until it returns. On Linux, files that root creates get the owner of the existing storage, or else of the directory.
/// </remarks>
internal static class DataDirectory
{
    /// <summary>Reads and checks all files. Changes and creates nothing. Damage is part of the report, not an exception.</summary>
    /// <param name="directory">The data directory.</param>
    /// <param name="progress">Receives the number of bytes read so far. Some files are read twice.</param>
    /// <param name="cancellationToken">Ends the work.</param>
    /// <exception cref="StorageUnusableException">
    /// The directory is missing, empty, in use, not readable, not a data directory, or of a newer format.
    /// </exception>
    public static DataDirectoryContents Inspect(
        string directory, IProgress<long>? progress = null, CancellationToken cancellationToken = default) =>
        Read(directory, StoppedStorage.Inspect, CountBytes(progress, cancellationToken));

    /// <summary>Takes a backup with the whole log, see <see cref="BackupInfo.MayBeStale"/>. Changes and creates nothing.</summary>
    /// <inheritdoc cref="Inspect"/>
    /// <exception cref="StorageCorruptionException">A file is damaged.</exception>
    public static Backup CreateBackup(string directory, IProgress<long>? progress = null, CancellationToken cancellationToken = default)
    {
        var onRead = CountBytes(progress, cancellationToken);
        var backup = Read(directory, StoppedStorage.CreateBackup, count => onRead(count));
        onRead = _ => { };                  // writing the backup has its own progress and token
        return backup;
    }

    /// <summary>
    /// Creates a new cluster from a backup, with a new identity and one voter. <b>Restore at one node only</b>: the others start with
    /// empty directories, and join by themselves. It serves when a majority has joined.
    /// </summary>
    /// <param name="backup">A backup file, or the directory of a continuous backup. It is verified before anything is written.</param>
    /// <param name="directory">A missing or empty directory, or one with an unfinished restore.</param>
    /// <param name="node">The id of the node that will use the directory. It need not have been a member.</param>
    /// <param name="options">The last entry, the name of the new cluster, and which nodes must not answer.</param>
    /// <param name="progress">Receives a number of bytes that grows to the length of the backup.</param>
    /// <param name="cancellationToken">Ends the work. As after a failure, the written data is deleted.</param>
    /// <exception cref="InvalidBackupException">The backup is missing, incomplete, damaged or too new.</exception>
    /// <exception cref="StorageUnusableException">The directory is not empty, is in use, or cannot be written.</exception>
    /// <exception cref="RecoveryRefusedException">Another node answers, or the backup does not have the point.</exception>
    /// <exception cref="ArgumentException">The node's id is 0.</exception>
    public static async Task<NewClusterReport> RestoreAsync(
        string backup, string directory, NodeId node, RestoreOptions options, IProgress<long>? progress = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(directory);
        if (node == default) throw new ArgumentException($"The node is {node}: {NodeIdRules.StartAtOne}", nameof(node));

        var backups = BackupDirectory.Open(backup);
        using var saved = backups.OpenAt(options.To, bytes => Report(bytes / 2));
        var old   = saved.ReadContents();
        var name  = options.Cluster ?? old.Cluster;
        var probeWarnings = options.SkipsProbe
            ? []
            : await MemberProbe.RequireSilenceAsync(old, options, cancellationToken).ConfigureAwait(false);
        var state = NewCluster.Create(old.Log, backups.FindHighestTerm(old.Term), node, DateTimeOffset.UtcNow, options.IsCloneOf(old));
        state = state with { Metadata = state.Metadata! with { ReplayDigest = old.ReplayDigest } };
        try
        {
            var files = RealFileSystem.OpenExisting(RealFileSystem.OpenOrCreate(directory).Directory, FileAccess.ReadWrite);
            new BackupRestorer(files, name, node, FileStorageOptions.Default.SegmentBytes)
                .Restore(state, saved.Log.Base.ReadSnapshotChunks(), () => Report((saved.Log.Base.FileBytes + saved.Log.Position) / 2));
            progress?.Report(saved.Log.Base.FileBytes);

            var mayLackWrites = old.MayBeStale && options.To is BackupPoint.Latest;
            var stale = mayLackWrites ? Some($"No quorum confirmed this backup: it lacks writes that had not reached {old.Node}") : None;
            var owner = files.NewFileOwner is { User: not 0 } ? None : WarnAboutRoot(files);
            return NewCluster.Describe(files.Directory, name, node, state, old.Log) with
            {
                Warnings = [.. probeWarnings, .. Seq(stale, owner).Somes()],
            };
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw Explain(directory, exception);
        }

        void Report(long bytes)
        {
            cancellationToken.ThrowIfCancellationRequested();
            progress?.Report(bytes);
        }
    }

    /// <summary>
    /// Makes a survivor of a lost quorum the only voter of a new cluster, with its whole log, the same name and a new identity.
    /// <b>Writes that only the lost nodes had are lost.</b> The other nodes then start with empty directories, and join by themselves.
    /// </summary>
    /// <param name="directory">The survivor's data directory. After a crash it has either the old cluster or the new one.</param>
    /// <param name="options">What became of the other nodes.</param>
    /// <param name="progress">Receives the number of bytes read so far.</param>
    /// <param name="cancellationToken">Ends the work, unless the new cluster is already being written.</param>
    /// <exception cref="RecoveryRefusedException">
    /// Another node answers, a voter is not named, or the survivors are a quorum. Or another survivor is better: it has a higher last
    /// term, else a higher last index, else a lower id.
    /// </exception>
    /// <exception cref="StorageUnusableException">A directory has no data of a cluster, is in use, or cannot be accessed.</exception>
    /// <exception cref="StorageCorruptionException">A file is damaged.</exception>
    public static async Task<NewClusterReport> RecoverAsync(
        string directory, RecoveryOptions options, IProgress<long>? progress = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(options.ProbeTimeout, TimeSpan.Zero);

        var onRead = CountBytes(progress, cancellationToken);
        var others = toSeq(options.SurvivorDirectories).Map(other => Read(other, ReadSurvivor, onRead)).Strict();
        try
        {
            var files  = RealFileSystem.OpenExisting(directory, options.DryRun ? FileAccess.Read : FileAccess.ReadWrite, onRead);
            var report = await QuorumRecovery.RecoverAsync(files, others, options, cancellationToken).ConfigureAwait(false);
            return files.NewFileOwner is null ? report with { Warnings = [.. report.Warnings, .. WarnAboutRoot(files)] } : report;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw Explain(directory, exception);
        }
    }

    private static StoppedStorage ReadSurvivor(IFileSystem files)
    {
        using var directoryLock = StoppedStorage.LockExisting(files);
        return StoppedStorage.Read(files);
    }

    private static T Read<T>(string directory, Func<IFileSystem, T> read, Action<int> onRead)
    {
        try
        {
            return read(RealFileSystem.OpenExisting(directory, FileAccess.Read, onRead));
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw Explain(directory, exception);
        }
    }

    private static Action<int> CountBytes(IProgress<long>? progress, CancellationToken cancellationToken)
    {
        var total = 0L;
        return count =>
        {
            cancellationToken.ThrowIfCancellationRequested();
            total += count;
            progress?.Report(total);
        };
    }

    private static Option<string> WarnAboutRoot(RealFileSystem files) => Environment.IsPrivilegedProcess && !OperatingSystem.IsWindows()
        ? $"The new files belong to root: if the node runs as another user, run chown -R USER {files.Directory}" : None;

    private static StorageUnusableException Explain(string directory, Exception cause) => StorageUnusableException.Create(
        Path.GetFullPath(directory),
        $"cannot be used ({cause.Message}): "
        + (cause is UnauthorizedAccessException ? "run this as the user of the node" : "check the disk and its free space, and try again"),
        cause);
}
