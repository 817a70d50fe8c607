using System.Collections.Concurrent;
using Google.Protobuf;

namespace RxRaft;

/// <summary>A lane for messages of client.proto, which are created only when the connection can take them. Thread-safe.</summary>
/// <param name="connection">It ends if a message cannot be created.</param>
/// <param name="kind">The kind of all frames.</param>
/// <param name="createMessage">Called just before an item is written, so waiting items need little memory. Null skips the item.</param>
/// <param name="runWriter">Selects the thread that creates and writes the next messages.</param>
internal sealed class MessageLane<T>(Connection connection, Proto.Kind kind, Func<T, IMessage?> createMessage, Action<Lane> runWriter)
    : Lane(connection)
{
    /// <summary>Waiting messages are written together, up to about this many bytes.</summary>
    private const int BatchBytes = 64 << 10;

    /// <summary>Messages that are slow to create must not delay the earlier ones, or the connection would seem silent.</summary>
    private static readonly TimeSpan MaxBatchTime = TimeSpan.FromMilliseconds(5);

    private readonly ConcurrentQueue<T> items = new();

    private ByteWriter Buffer => field ??= new();

    public void Add(T item)
    {
        items.Enqueue(item);
        FlushSoon();
    }

    /// <summary>Writes on this thread, unless a write is under way. For a message that no others will follow soon. Never blocks.</summary>
    public void AddAndWrite(T item)
    {
        items.Enqueue(item);
        Flush();
    }

    protected override ReadOnlyMemory<byte> TakeBatch()
    {
        var end = Connection.Loop.Time + MaxBatchTime;
        while (Buffer.Length < BatchBytes && Connection.Loop.Time <= end && items.TryDequeue(out var item))
            if (createMessage(item) is { } message) MessageWriter.WritePlainMessage(kind, message, Buffer);

        if (!items.IsEmpty) FlushSoon();
        return Buffer.WrittenMemory;
    }

    protected override void OnBatchWritten() => Buffer.Clear();

    protected override void ScheduleWriter() => runWriter(this);
}
