using System.Collections.Generic;
using System.Linq;
using System.Threading;

namespace RxRaft.Recording;

/// <summary>Writes the files of a journal and deletes the oldest ones. Used on the thread of the journal only.</summary>
/// <param name="files">The directory of the journal.</param>
/// <param name="options">The limits of the journal.</param>
/// <param name="reportProblem">Called with a message when something is not recorded, or an old file stays.</param>
internal sealed class JournalWriter(IFileSystem files, JournalOptions options, Action<string> reportProblem) : IDisposable
{
    private const string MarkerPrefix = "erased-";
    private const int MaxFlushBytes = 256 << 10;
    private const int MaxDigestEntries = 1_024;             // covered log entries; a digest at the end of a file covers all

    private readonly ByteWriter buffer = new();
    private readonly ObsoleteFiles obsoleteFiles = new(files, reportProblem);
    private readonly StepWriter stepWriter = new();
    private readonly long maxFileBytes = options.MaxBytes / 4;      // without the checkpoint
    private readonly long flushBytes = Math.Min(MaxFlushBytes, options.MaxBytes / 16);
    private Queue<(string Name, long Length)>? previousFiles;       // the oldest first; null until the first file is created
    private ulong fileNumber;
    private IFile? file;
    private string fileName = "";
    private long fileLength;
    private long checkpointLength;
    private NodeState? state;                               // the state after the last step; null while nothing is recorded
    private StateSaver stateSaver = new(RaftLog.Empty);
    private long startTime;
    private ulong stepNumber;
    private ulong bufferedSteps;
    private MonotonicTime lastDigestTime;
    private bool hasFailed;                                 // nothing is written until the next start of a node
    private LogIndex? erasure;                              // the latest one for which this run has checked the files
    private ulong erasedIndex;

    /// <summary>The latest erasure of which no file has anything left; zero if there is none. May be read on any thread.</summary>
    public LogIndex ErasedIndex => new(Volatile.Read(ref erasedIndex));

    /// <summary>Writes all items and passes them to the operating system.</summary>
    public void Write(IReadOnlyList<JournalItem> items)
    {
        for (var i = 0; i < items.Count; i++) TryProcessItem(items[i]);
        TryProcessItem(null);
    }

    public void Dispose() => file?.Dispose();

    /// <summary>Processes an item, or flushes the buffer if there is none. An exception stops the journal, not the node.</summary>
    private void TryProcessItem(JournalItem? next)
    {
        try
        {
            if (next is { } item) ProcessItem(item);
            if (next?.State is { } latest && latest.Snapshot.ErasureIndex != erasure) Erase(latest);
            if (!hasFailed && (next is null || buffer.Length >= flushBytes)) Flush();
        }
        catch (Exception exception)
        {
            StopWriting(exception.Message);
        }
    }

    private void ProcessItem(JournalItem item)
    {
        startTime = item.StartTime;
        switch (item.Kind)
        {
            case JournalItemKind.Begin:
                if (!hasFailed) Flush();
                (hasFailed, stepNumber, erasure) = (false, 0, null);
                StartFile(item.State!, isRunStart: true, droppedSteps: 0);
                break;
            case JournalItemKind.Resume when !hasFailed && state is not null:
                reportProblem(TextFormat.Invariant($"{item.DroppedSteps} steps were not recorded: too many inputs were waiting"));
                Flush();
                stepNumber += (ulong)item.DroppedSteps;
                StartFile(item.State!, isRunStart: false, item.DroppedSteps);
                break;
            case JournalItemKind.Step when !hasFailed && state is not null:
                WriteStep(item.Input!, item.State);
                break;
            case JournalItemKind.End when !hasFailed && state is { } last:
                WriteDigest(JournalRecordType.End, last, last.Log.Base.Index);
                state = null;
                break;
        }
    }

    /// <summary>Deletes all files, and begins again with a state. A marker keeps a restart from deleting the later files too.</summary>
    private void Erase(NodeState current)
    {
        var index = current.Snapshot.ErasureIndex;
        erasure = index;
        var names = files.GetFileNames();
        var marker = TextFormat.Invariant($"{MarkerPrefix}{current.Snapshot.Configuration.Metadata.Identity}-{index.Value}");
        if (index == LogIndex.Zero)
        {
            // A crash may have undone the snapshot of an erasure. Then this run records the old entries again.
            foreach (var name in names.Filter(IsMarker)) files.Delete(name);
        }
        else if (!names.Contains(marker))
        {
            CloseFile();
            buffer.Clear();
            previousFiles = [];
            foreach (var name in names.Filter(IsOwnFile)) files.Delete(name);
            files.SyncDirectory();
            files.Create(marker).Dispose();
            if (state is not null) StartFile(current, isRunStart: stepNumber == 0, droppedSteps: 0);
        }

        Volatile.Write(ref erasedIndex, index.Value);

        static bool IsOwnFile(string name) => JournalRecordFormat.ParseFileNumber(name).IsSome || IsMarker(name);

        static bool IsMarker(string name) => name.StartsWith(MarkerPrefix, StringComparison.Ordinal);
    }

    private void WriteStep(Input input, NodeState? stateAfter)
    {
        stepNumber++;
        bufferedSteps++;
        var time  = startTime + input.At.SinceStart.Ticks;
        var saved = stateAfter is null ? null : stateSaver.SaveIfDue(stateAfter, fileLength + buffer.Length, time);
        stepWriter.Write(input, stateAfter is null ? null : JournalStateEncoding.ComputeChecksum(stateAfter), buffer, saved);
        if (stateAfter is null) return;                     // the node has halted in the state before this step

        state = stateAfter;
        var isFileFull  = fileLength + buffer.Length - checkpointLength >= maxFileBytes;
        var isDigestDue = stateAfter.Now - lastDigestTime >= options.DigestInterval;
        if (!isFileFull && !isDigestDue) return;

        var (entriesAfter, lastIndex) = (stateAfter.Log.Base.Index, stateAfter.Log.LastIndex);
        if (!isFileFull && lastIndex.Value - entriesAfter.Value > MaxDigestEntries)
            entriesAfter = new(lastIndex.Value - MaxDigestEntries);
        WriteDigest(JournalRecordType.Digest, stateAfter, entriesAfter);
        if (!isFileFull) return;

        Flush();
        StartFile(stateAfter, isRunStart: false, droppedSteps: 0);
    }

    private void WriteDigest(JournalRecordType type, NodeState current, LogIndex entriesAfter)
    {
        lastDigestTime = current.Now;
        var digest = new Proto.Journals.Digest
        {
            Step = stepNumber,
            EntriesAfter = entriesAfter.Value,
            Value = JournalStateEncoding.ComputeDigest(current, entriesAfter),
        };
        JournalRecordFormat.WriteRecord(type, digest, buffer);
    }

    /// <summary>Starts a file with a checkpoint, so that it can be read without the earlier files.</summary>
    private void StartFile(NodeState initialState, bool isRunStart, long droppedSteps)
    {
        CloseFile();
        buffer.Clear();
        buffer.WriteBytes(JournalRecordFormat.Magic);
        var checkpoint = new Proto.Journals.Checkpoint
        {
            IsRunStart = isRunStart,
            Step = stepNumber,
            DroppedSteps = (ulong)droppedSteps,
            UnixMilliseconds = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(),
        };
        checkpoint.StartTime = startTime;
        stateSaver = new(initialState.Log);
        JournalStateEncoding.WriteCheckpoint(checkpoint, initialState, buffer);
        if (buffer.Length > options.MaxBytes / 2)
        {
            StopWriting(TextFormat.Invariant(
                $"the node's state takes {buffer.Length} bytes, more than half of MaxBytes, which is {options.MaxBytes}"));
            return;
        }

        (state, lastDigestTime, checkpointLength, fileLength) = (initialState, initialState.Now, buffer.Length, 0);
        obsoleteFiles.Retry();
        DeleteOldestFiles();                                // also finds the number of the last file
        fileName = JournalRecordFormat.GetFileName(++fileNumber);
        file = files.Create(fileName);
        Flush();
    }

    /// <summary>Returns the files of earlier journals in the directory, and continues their numbers.</summary>
    private Queue<(string Name, long Length)> FindExistingFiles()
    {
        var names = files.GetFileNames().Filter(name => JournalRecordFormat.ParseFileNumber(name).IsSome).Strict();
        fileNumber = names.Choose(JournalRecordFormat.ParseFileNumber).Fold(0UL, Math.Max);
        return new(names.Map(name =>
        {
            using var existing = files.OpenRead(name);
            return (name, existing.Length);
        }).ToArray());
    }

    private void Flush()
    {
        if (buffer.Length == 0 || file is null) return;
        if (!DeleteOldestFiles() && state is { } current)
        {
            reportProblem("steps were not recorded: together they have more than MaxBytes");
            StartFile(current, isRunStart: false, (long)bufferedSteps);
            return;
        }

        file.Write(buffer.Written, fileLength);
        fileLength += buffer.Length;
        bufferedSteps = 0;
        buffer.Clear();
    }

    /// <summary>Deletes the oldest files until there is space for the buffer.</summary>
    /// <returns>False if the current file and the buffer together are too large.</returns>
    private bool DeleteOldestFiles()
    {
        var deletable = previousFiles ??= FindExistingFiles();
        while (deletable.Sum(previous => previous.Length) + fileLength + buffer.Length > options.MaxBytes
            && deletable.TryDequeue(out var oldest))
            obsoleteFiles.Delete(oldest.Name);
        return fileLength + buffer.Length <= options.MaxBytes;
    }

    private void CloseFile()
    {
        if (file is null) return;

        file.Dispose();
        previousFiles?.Enqueue((fileName, fileLength));
        (file, fileLength) = (null, 0);
    }

    private void StopWriting(string reason)
    {
        (hasFailed, state) = (true, null);
        buffer.Clear();
        reportProblem($"{files.Directory}: recording has stopped: {reason}");
    }
}
