using System.Threading;

namespace RxRaft.Storage;

/// <summary>A snapshot that can be read until this is disposed, even after a newer one has replaced it.</summary>
internal sealed class PinnedSnapshot(Snapshot snapshot, Func<long, int, ReadOnlyMemory<byte>> read, Action release) : IDisposable
{
    private int disposed;

    /// <summary>Takes over one reference of a reader.</summary>
    public PinnedSnapshot(SnapshotReader reader) : this(reader.SnapshotFile.Snapshot, reader.Read, reader.ReleaseReference) { }

    public PinnedSnapshot(Snapshot snapshot, ReadOnlyMemory<byte> bytes)
        : this(snapshot, (offset, length) => bytes.Slice((int)offset, length), () => { }) { }

    public Snapshot Snapshot => snapshot;

    public bool IsDisposed => Volatile.Read(ref disposed) == 1;

    public ReadOnlyMemory<byte> Read(long offset, int length) => read(offset, length);

    public void Dispose()
    {
        if (Interlocked.Exchange(ref disposed, 1) == 0) release();
    }
}

/// <summary>A storage that can keep its snapshot for a backup, without a copy in memory.</summary>
internal interface ISnapshotPinning
{
    /// <summary>Pins the current snapshot. Null from a decorator whose storage cannot do that.</summary>
    PinnedSnapshot? PinSnapshot();
}
