using System.Buffers;
using System.IO;
using System.Threading;

namespace RxRaft.Storage;

/// <summary>
/// The snapshot files: the current snapshot, the last one that the node took itself, and one that a leader sends.
/// <see cref="InMemorySnapshots"/> is the same in memory.
/// </summary>
/// <param name="damage">What is wrong with the current file; null if it is intact.</param>
/// <param name="runInBackground">Runs actions soon, one after the other.</param>
internal sealed class SnapshotStore(
    IFileSystem files, ObsoleteFiles obsoleteFiles, SnapshotFile currentFile, StorageCorruptionException? damage,
    Action<Action> runInBackground) : IDisposable
{
    private readonly Lock gate = new();
    private ulong lastFileNumber = files.GetFileNames().ConcatStrict(obsoleteFiles.Names)   // an obsolete file keeps its number
        .Choose(StorageFileNames.ParseAnySnapshotNumber).Fold(currentFile.Number, Math.Max);
    private SnapshotReader current = new(files, currentFile) { Damage = damage };
    private Option<SnapshotFile> savedFile;                 // the last complete one that the node took itself
    private Option<SnapshotFile> receivedFile;              // the last complete one from a leader
    private (Snapshot Snapshot, SnapshotWriter Writer)? incoming;
    private IOException? incomingError;                     // why the snapshot that a leader sends was dropped
    private int extraFileCount;                             // files that are being saved or deleted

    /// <summary>The size of the current snapshot in bytes, and whether another snapshot takes space at the moment.</summary>
    public (long CurrentSize, bool HasSecondFile) Usage
    {
        get
        {
            lock (gate) return (current.SnapshotFile.Snapshot.Size, savedFile.IsSome || IsBusy);
        }
    }

    /// <summary>Whether a file is being saved or deleted.</summary>
    public bool IsBusy => Volatile.Read(ref extraFileCount) > 0;

    /// <summary>See <see cref="DamagedFiles.Snapshot"/>.</summary>
    public Option<(LogPosition LastIncluded, string Problem)> Damage
    {
        get
        {
            lock (gate) return Optional(current.Damage).Map(found => (current.SnapshotFile.Snapshot.LastIncluded, found.Message));
        }
    }

    /// <summary>Called, on any thread, when <see cref="Damage"/> may have changed.</summary>
    public Action OnDamageChanged { get; set; } = () => { };

    /// <summary>Reads the current file from the disk, and records any damage.</summary>
    /// <returns>Its size in bytes.</returns>
    public long Check()
    {
        SnapshotReader reader;
        lock (gate) reader = current;
        try
        {
            SnapshotReader.Verify(files, reader.SnapshotFile, readsDisk: true);
        }
        catch (StorageCorruptionException found)
        {
            lock (gate)
                if (current == reader) reader.Damage ??= found;         // otherwise the file may have been deleted meanwhile
        }

        return reader.SnapshotFile.Snapshot.Size;
    }

    /// <summary>Writes a snapshot that the node took itself, on the calling thread.</summary>
    /// <exception cref="DiskFullException">The snapshot does not fit.</exception>
    /// <exception cref="IOException">The snapshot was dropped, because another program keeps its file open.</exception>
    /// <exception cref="StorageFailureException">The storage failed. All other exceptions come from the callback.</exception>
    public Snapshot Save(LogPosition last, ClusterConfiguration configuration, Action<IBufferWriter<byte>> write)
    {
        Exception? callbackException = null;
        Interlocked.Increment(ref extraFileCount);
        try
        {
            using var writer = CreateWriter();
            try
            {
                write(writer);
            }
            catch (Exception exception) when (writer.WriteError is null)
            {
                writer.Abandon();                           // the storage has not failed and remains usable
                callbackException = exception;
                throw;
            }
            catch (Exception) when (writer.WriteError is DiskFullException full)
            {
                throw full;                                 // the callback may have wrapped it
            }

            if (writer.WriteError is { } error) throw error;        // the callback may have ignored it
            return KeepSaved(FinishFile(writer, new(last, configuration, writer.Length)));
        }
        catch (Exception exception)
            when (exception != callbackException && exception is not DiskFullException && !FileSharing.IsViolation(exception))
        {
            throw new StorageFailureException(files.Directory, exception);
        }
        finally
        {
            Interlocked.Decrement(ref extraFileCount);
        }
    }

    /// <summary>Appends a chunk of a snapshot that a leader sends.</summary>
    /// <exception cref="InvalidOperationException">The chunk does not follow the received part of the same snapshot.</exception>
    /// <returns>Null; or the error if the snapshot does not fit, for this chunk and all remaining ones.</returns>
    public IOException? WriteChunk(Effect.WriteSnapshotChunk chunk)
    {
        if (chunk.Offset == 0) incomingError = null;
        try
        {
            if (incomingError is null) AppendChunk(chunk);
        }
        catch (IOException failure) when (DropsTransfer(failure))
        {
            (incoming, incomingError) = (null, failure);
        }
        return incomingError;
    }

    /// <summary>Whether a failure ends only the snapshot that a leader sends, and not the storage.</summary>
    public static bool DropsTransfer(Exception failure) => failure is DiskFullException || FileSharing.IsViolation(failure);

    private void AppendChunk(Effect.WriteSnapshotChunk chunk)
    {
        if (chunk.Offset == 0) BeginIncoming(chunk.Snapshot);
        if (incoming is not { } open || open.Snapshot != chunk.Snapshot || open.Writer.Length != chunk.Offset)
            throw new InvalidOperationException(
                $"A chunk at byte {chunk.Offset} of the snapshot at {chunk.Snapshot.LastIncluded} "
                + $"follows {GetReceivedLength(chunk.Snapshot)} bytes");
        if (chunk.Data.Length > chunk.Snapshot.Size - chunk.Offset)
            throw new InvalidOperationException(
                $"{chunk.Data.Length} bytes at offset {chunk.Offset} are not inside a snapshot of {chunk.Snapshot.Size} bytes");

        open.Writer.Write(chunk.Data.Span);
        if (open.Writer.Length < chunk.Snapshot.Size) return;

        var finished = FinishFile(open.Writer, chunk.Snapshot);
        lock (gate) receivedFile = finished;
        incoming = null;
    }

    /// <summary>Returns the file of a snapshot that a change names.</summary>
    /// <exception cref="InvalidOperationException">There is no such file.</exception>
    public SnapshotFile FindFile(Snapshot snapshot)
    {
        if (snapshot.Size == 0) return SnapshotFile.ForEmptySnapshot(snapshot);
        lock (gate)
            return FindNewFile(snapshot).IfNone(() =>
                throw new InvalidOperationException($"The snapshot at {snapshot.LastIncluded} was never stored"));
    }

    /// <summary>
    /// Makes a snapshot the current one, after the change that names it is durable, and deletes the files that it replaces.
    /// </summary>
    public void SetCurrent(SnapshotFile next)
    {
        var nextReader = new SnapshotReader(files, next);
        lock (gate)
        {
            var previous = current;
            current = nextReader;
            previous.ReleaseReference();
            if (previous.Damage is not null) OnDamageChanged();
            if (previous.SnapshotFile.Number != next.Number) DeleteFile(previous.SnapshotFile);
            savedFile    = KeepIfLater(savedFile, next);
            receivedFile = KeepIfLater(receivedFile, next);
            if (incoming is { } open && open.Snapshot.LastIncluded <= next.Snapshot.LastIncluded) AbandonIncoming();
        }
    }

    /// <inheritdoc cref="IStorage.OpenSnapshot"/>
    public Option<Stream> Open(Snapshot snapshot)
    {
        lock (gate)
        {
            if (current.SnapshotFile.Snapshot != snapshot)
                return FindNewFile(snapshot).Map(Stream (file) => Open(new SnapshotReader(files, file)));

            current.AddReference();
            return Open(current);
        }
    }

    public void Dispose()
    {
        current.ReleaseReference();
        incoming?.Writer.Dispose();
    }

    private Option<SnapshotFile> FindNewFile(Snapshot snapshot) =>
        Seq(receivedFile, savedFile).Somes().Find(file => file.Snapshot == snapshot);

    /// <summary>Takes over one reference of the reader. Its file stays open, so it can be read after it was deleted.</summary>
    private SnapshotStream Open(SnapshotReader reader) =>
        new(reader.SnapshotFile.Snapshot.Size, (offset, length) => Read(reader, offset, length), reader.ReleaseReference);

    private ReadOnlyMemory<byte> Read(SnapshotReader reader, long offset, int length)
    {
        try
        {
            return reader.Read(offset, length);
        }
        catch (StorageCorruptionException found)
        {
            reader.Damage = found;
            OnDamageChanged();
            throw;
        }
    }

    private Snapshot KeepSaved(SnapshotFile file)
    {
        lock (gate)
        {
            // An earlier run of the node on this storage may still have been writing a snapshot, even one of a later entry.
            // The current run did not request it. So the snapshot that was started last is kept.
            var isErased = file.Snapshot.LastIncluded.Index < current.SnapshotFile.Snapshot.ErasureIndex;
            var isOutdated = isErased || savedFile.Exists(newer => newer.Number > file.Number);
            DeleteFile(isOutdated ? file : savedFile);
            if (!isOutdated) savedFile = file;
        }

        return file.Snapshot;
    }

    private long GetReceivedLength(Snapshot snapshot) =>
        incoming is { } open && open.Snapshot == snapshot ? open.Writer.Length
        : receivedFile.Exists(file => file.Snapshot == snapshot) ? snapshot.Size
        : 0;

    private void BeginIncoming(Snapshot snapshot)
    {
        AbandonIncoming();
        lock (gate)
        {
            DeleteFile(receivedFile);
            receivedFile = None;
        }

        if (snapshot.Size > files.GetFreeBytes())
            throw new DiskFullException($"A snapshot of {snapshot.Size} bytes does not fit on the disk of {files.Directory}");

        incoming = (snapshot, CreateWriter());
    }

    private SnapshotWriter CreateWriter() => new(files, Interlocked.Increment(ref lastFileNumber), obsoleteFiles.Delete);

    private void AbandonIncoming()
    {
        incoming?.Writer.Abandon();
        incoming = null;
    }

    private static SnapshotFile FinishFile(SnapshotWriter writer, Snapshot snapshot)
    {
        if (snapshot.Size > 0) return writer.Finish(snapshot);

        writer.Abandon();                                   // an empty snapshot needs no file
        return SnapshotFile.ForEmptySnapshot(snapshot);
    }

    /// <summary>Returns a file if its snapshot is later than the current one. Otherwise deletes it, unless it is the current one.</summary>
    private Option<SnapshotFile> KeepIfLater(Option<SnapshotFile> candidate, SnapshotFile newCurrent)
    {
        var later = candidate.Filter(file => file.Snapshot.LastIncluded > newCurrent.Snapshot.LastIncluded);
        if (later.IsNone) DeleteFile(candidate.Filter(file => file.Number != newCurrent.Number));
        return later;
    }

    private void DeleteFile(Option<SnapshotFile> candidate)
    {
        if (candidate.Case is not SnapshotFile { Number: > 0 } file) return;

        Interlocked.Increment(ref extraFileCount);
        runInBackground(() =>
        {
            obsoleteFiles.Delete(StorageFileNames.ForSnapshot(file.Number));
            Interlocked.Decrement(ref extraFileCount);
        });
    }
}
