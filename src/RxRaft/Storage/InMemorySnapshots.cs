using System.Buffers;
using System.IO;

namespace RxRaft.Storage;

/// <summary>The snapshots of an in-memory storage. Immutable, so that a simulated crash can return to an earlier value.</summary>
/// <param name="Current">The snapshot at the start of the log.</param>
/// <param name="Saved">The last snapshot that the node took itself.</param>
/// <param name="Incoming">The received part of a snapshot that a leader sends.</param>
internal sealed record InMemorySnapshots(StoredSnapshot Current, Option<StoredSnapshot> Saved, Option<StoredSnapshot> Incoming)
{
    /// <summary>The snapshots of new storage.</summary>
    public static readonly InMemorySnapshots Empty = new(new StoredSnapshot(Snapshot.Empty, default), None, None);

    /// <summary>Appends a chunk of a snapshot that a leader sends.</summary>
    /// <exception cref="InvalidOperationException">The chunk does not follow the received part of the same snapshot.</exception>
    public InMemorySnapshots Add(Effect.WriteSnapshotChunk chunk)
    {
        var received = Incoming.Filter(stored => stored.Snapshot.Equals(chunk.Snapshot));
        var receivedLength = chunk.Offset == 0 ? 0 : received.Map(stored => stored.Bytes.Length).IfNone(0);
        if (chunk.Offset != receivedLength)
            throw new InvalidOperationException(
                $"A chunk at byte {chunk.Offset} of the snapshot at {chunk.Snapshot.LastIncluded} follows {receivedLength} bytes");

        // One array for the whole snapshot: copying all earlier chunks for each new one would take quadratic time.
        var array = receivedLength == 0 ? new byte[chunk.Snapshot.Size] : received.Map(stored => stored.BackingArray).IfNone([]);
        chunk.Data.Span.CopyTo(array.AsSpan(receivedLength));
        var bytes = array.AsMemory(0, receivedLength + chunk.Data.Length);
        return this with { Incoming = new StoredSnapshot(chunk.Snapshot, bytes) { BackingArray = array } };
    }

    /// <summary>Adds a snapshot that the node took itself.</summary>
    public InMemorySnapshots Add(Snapshot snapshot, ReadOnlyMemory<byte> bytes) =>
        this with { Saved = new StoredSnapshot(snapshot, bytes) };

    /// <summary>Applies a change, which may name a new current snapshot.</summary>
    /// <exception cref="InvalidOperationException">The bytes of that snapshot are missing or incomplete.</exception>
    public InMemorySnapshots Apply(Effect.Persist change)
    {
        if (change.Snapshot.Case is not Snapshot next) return this;
        if (next.Size == 0) return this with { Current = new StoredSnapshot(next, default) };

        var complete = FindNew(next)
            .IfNone(() => throw new InvalidOperationException($"The snapshot at {next.LastIncluded} was never stored"));
        return this with
        {
            Current = complete,
            Incoming = Incoming.Filter(stored => stored.Snapshot.LastIncluded > next.LastIncluded),
            Saved = Saved.Filter(stored => stored.Snapshot.LastIncluded > next.LastIncluded),
        };
    }

    /// <inheritdoc cref="IStorage.OpenSnapshot"/>
    public Option<Stream> Open(Snapshot snapshot) =>
        (Current.Snapshot.Equals(snapshot) ? Current : FindNew(snapshot)).Map(Stream (stored) => new SnapshotStream(stored.Bytes));

    /// <summary>Returns the bytes that a callback writes.</summary>
    public static ReadOnlyMemory<byte> CaptureBytes(Action<IBufferWriter<byte>> write)
    {
        var buffer = new ArrayBufferWriter<byte>();
        write(buffer);
        return buffer.WrittenMemory;
    }

    private Option<StoredSnapshot> FindNew(Snapshot snapshot) =>
        Seq(Incoming, Saved).Somes().Find(stored => stored.Snapshot.Equals(snapshot) && stored.Bytes.Length == snapshot.Size);
}

/// <summary>A snapshot with its bytes. While a leader still sends it, these are only the first bytes.</summary>
internal sealed record StoredSnapshot(Snapshot Snapshot, ReadOnlyMemory<byte> Bytes)
{
    /// <summary>The array for the whole snapshot, into which later chunks are written.</summary>
    public byte[] BackingArray { get; init; } = [];
}
