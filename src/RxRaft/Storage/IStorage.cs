using System.Buffers;
using System.IO;

namespace RxRaft.Storage;

/// <summary>The stable storage of one node: its term, vote, log, snapshot and <see cref="NodeMetadata"/>.</summary>
/// <remarks>
/// <para>
/// Each observable that a method returns starts its operation on subscription, once per subscription, and emits at most one value. The node
/// subscribes once to each. The value may come before Subscribe returns, or later on any thread. The node continues on that thread.
/// </para>
/// <para>
/// <b>One at a time, in order:</b> <see cref="Persist"/> and <see cref="WriteSnapshotChunk"/>. Each starts after the previous one
/// has completed. They start on the thread that runs the node's step, which can belong to a connection, a client or a
/// timer. So they must not block for long.
/// </para>
/// <para>
/// <b>At any time, concurrently with all others:</b> <see cref="SaveSnapshot"/>, on a separate thread (in virtual time,
/// on the thread of the node's step); and <see cref="OpenSnapshot"/> with the reads
/// of its streams, several at the same time.
/// The implementation must synchronize what these share with the other operations.
/// </para>
/// <para>
/// <b>Failures:</b> an error, an exception, or a write that completes without a value halts the node. After a failed write the storage
/// cannot know what is durable. It must not confirm any later write until it is reopened. Snapshots are the exception. If
/// <see cref="SaveSnapshot"/> fails with an <see cref="IOException"/>, the snapshot was discarded and the storage is still
/// usable. The node raises an alarm and tries again later. For a snapshot from a leader that does not fit, see <see cref="DiskSpace"/>,
/// and for a damaged one, <see cref="Damage"/>.
/// </para>
/// <para>
/// <b>Shutdown:</b> a node that stops unsubscribes from running operations. These may still become durable or not. But each
/// write remains atomic, and it keeps its order with the writes of the next node that uses this storage.
/// </para>
/// </remarks>
public interface IStorage
{
    /// <summary>The node to which the storage belongs; none if the storage does not record it.</summary>
    [Experimental("RXRAFT001")]
    Option<NodeId> Owner => None;

    /// <summary>How much space is left. By default it emits nothing: the storage never runs out of space.</summary>
    /// <remarks>
    /// Emits the current value before Subscribe returns, and then each change, on any thread, one value at a time. A storage that emits
    /// values may fail <see cref="SaveSnapshot"/> and <see cref="WriteSnapshotChunk"/> with a <see cref="DiskFullException"/>, after it has
    /// dropped the unfinished snapshot. The remaining chunks of that snapshot must fail in the same way. The node then continues, and tries
    /// again later.
    /// </remarks>
    [Experimental("RXRAFT001")]
    IObservable<DiskSpace> DiskSpace => System.Reactive.Linq.Observable.Never<DiskSpace>();

    /// <summary>The damage that the storage has found in its data. By default it emits nothing.</summary>
    /// <remarks>
    /// Emits the current value before Subscribe returns, and then each change, on any thread, one value at a time. While the snapshot is
    /// reported as damaged, reading it fails with a <see cref="StorageCorruptionException"/>, and the node repairs the snapshot.
    /// </remarks>
    [Experimental("RXRAFT001")]
    IObservable<DamagedFiles> Damage => System.Reactive.Linq.Observable.Never<DamagedFiles>();

    /// <summary>
    /// Returns the state that was durable when the node last stopped; <see cref="PersistentState.Empty"/> for new storage.
    /// </summary>
    /// <remarks>
    /// Called once when a node starts, before any other operation, by the code that starts the node. Exceptions propagate to
    /// that code.
    /// </remarks>
    [Experimental("RXRAFT001")]
    PersistentState Recover();

    /// <summary>Makes a change durable, atomically.</summary>
    /// <param name="change">The change. It applies to the state after all earlier changes, and becomes durable after them.</param>
    /// <returns>
    /// Emits one value when the change is durable, together with the bytes of the snapshot that it names, which were written
    /// before. Fails if the bytes of that snapshot are incomplete.
    /// </returns>
    [Experimental("RXRAFT001")]
    IObservable<Unit> Persist(Effect.Persist change);

    /// <summary>Appends a chunk of a snapshot that a leader sends.</summary>
    /// <param name="chunk">A chunk at offset 0 starts a new snapshot and discards the chunks of an unfinished one.</param>
    /// <returns>Emits one value when the storage is ready for the next chunk.</returns>
    [Experimental("RXRAFT001")]
    IObservable<Unit> WriteSnapshotChunk(Effect.WriteSnapshotChunk chunk);

    /// <summary>
    /// Writes a snapshot that the node took itself, beside the current one and beside one that a leader sends.
    /// </summary>
    /// <param name="last">The position of the last entry in the snapshot.</param>
    /// <param name="configuration">The cluster configuration at that entry.</param>
    /// <param name="write">
    /// Writes the bytes. Called once, on the subscribing thread. Its exceptions fail this operation, but do not count as a
    /// failure of the storage.
    /// </param>
    /// <returns>
    /// Emits the snapshot, with its size, when it is durable. It becomes the current one when a <see cref="Persist"/> names it.
    /// Until then the storage keeps the saved snapshot that was started last.
    /// </returns>
    [Experimental("RXRAFT001")]
    IObservable<Snapshot> SaveSnapshot(LogPosition last, ClusterConfiguration configuration, Action<IBufferWriter<byte>> write);

    /// <summary>Opens a snapshot for reading: to verify it, restore it, send a chunk of it, or take a backup.</summary>
    /// <param name="snapshot">The current one, or one that was saved or received completely and is not current yet.</param>
    /// <returns>
    /// A seekable stream that the caller disposes of; none if the storage no longer has the snapshot. The stream stays readable when
    /// another snapshot replaces this one.
    /// </returns>
    [Experimental("RXRAFT001")]
    Option<Stream> OpenSnapshot(Snapshot snapshot);

    /// <summary>Writes into an area of up to 13 MB for the digests of results. By default they are not kept.</summary>
    /// <param name="offset">Where the bytes begin in that area. Bytes that were never written are 0.</param>
    /// <param name="bytes">The bytes.</param>
    /// <remarks>
    /// Called before results are given to clients, so it must be quick. The bytes should survive the process, but need no fsync: each
    /// digest has its own checksum. A write that fails costs only its digests, and must not throw. Without the digests, a changed rule is
    /// not noticed for the last commands before a restart.
    /// </remarks>
    [Experimental("RXRAFT001")]
    void WriteDigests(long offset, ReadOnlySpan<byte> bytes) { }

    /// <summary>Reads from the area of <see cref="WriteDigests"/>. Both methods may run at any time.</summary>
    /// <param name="offset">Where the bytes begin in that area.</param>
    /// <param name="destination">Receives them.</param>
    /// <returns>The number of bytes, which is smaller at the end of what was written.</returns>
    [Experimental("RXRAFT001")]
    int ReadDigests(long offset, Span<byte> destination) => 0;
}
