using System.Collections.Generic;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Storage;

/// <summary>Follows the log of a cluster into a directory. After any failure it tries the next node.</summary>
/// <param name="sources">At least one.</param>
/// <param name="retention">For how long each point can be restored.</param>
/// <param name="time">Measures the pauses after failures.</param>
internal sealed class ContinuousBackup(
    string directory, IReadOnlyList<IBackupSource> sources, TimeSpan retention, BackupMessages messages, TimeProvider time)
{
    public const int DefaultDays = 7, MaxDays = 36_500;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500), ReportInterval = TimeSpan.FromSeconds(5);

    /// <summary>The nodes that could not continue the last chain since its last block.</summary>
    private readonly System.Collections.Generic.HashSet<IBackupSource> lacking = [];

    /// <summary>The problems that were reported since the last block.</summary>
    private readonly System.Collections.Generic.HashSet<string> problems = [];

    /// <summary>Runs until it is cancelled.</summary>
    /// <exception cref="StorageUnusableException">The directory cannot be created, is in use, or belongs to a node.</exception>
    /// <exception cref="OperationCanceledException">It was cancelled.</exception>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var files = RealFileSystem.OpenOrCreate(directory);
        if (!files.IsMissing(StorageFileNames.Identity))
            throw StorageUnusableException.Create(files.Directory, "is the data directory of a node: name a directory on another disk");
        if (BackupChain.List(directory).EntryFiles is not [])
            throw StorageUnusableException.Create(files.Directory, "is one chain of a continuous backup: name the directory above it");

        using var directoryLock = files.TryLock(StorageFileNames.Lock)
            ?? throw StorageUnusableException.Create(files.Directory, "is in use by another continuous backup");
        var recorder = new BackupRecorder(directory, retention, messages);
        await using var closing = recorder.ConfigureAwait(false);
        for (var turn = 0; ; turn = (turn + 1) % sources.Count)
        {
            await TryFollowAsync(sources[turn], recorder, cancellationToken).ConfigureAwait(false);
            if (turn == sources.Count - 1) await Task.Delay(RetryDelay, time, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task TryFollowAsync(IBackupSource source, BackupRecorder recorder, CancellationToken cancellationToken)
    {
        try
        {
            await FollowAsync(source, recorder, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (problems.Add(failure.Message)) messages.Warn($"The backup is interrupted, and tries again: {failure.Message}");
        }
    }

    private async Task FollowAsync(IBackupSource source, BackupRecorder recorder, CancellationToken cancellationToken)
    {
        var reported = DateTimeOffset.MinValue;
        var isFirst = true;
        await foreach (var block in source.ReadEntriesAsync(recorder.End, cancellationToken).ConfigureAwait(false))
        {
            // Another node may still have the next entries. When this one lacks them a second time, all others have been asked.
            if (recorder.End is { } end && block.Start != end && lacking.Add(source)) return;

            recorder.Save(block, source, cancellationToken);
            if (isFirst) messages.Inform($"Following {source} after entry {block.Start.Entry.Index.Value}");
            isFirst = false;
            lacking.Clear();
            problems.Clear();
            if (recorder.SavedUntil is not { } saved || (saved - reported).Duration() < ReportInterval) continue;

            await source.ReportAsync(saved, cancellationToken).ConfigureAwait(false);
            reported = saved;
        }
    }
}
