using System.Collections.Concurrent;
using Google.Protobuf;

namespace RxRaft.Client;

/// <summary>Writes messages to a connection, in order. Waiting messages are written together. Thread-safe.</summary>
/// <param name="stream">The connection. It ends if a message cannot be created or written.</param>
/// <param name="kind">The kind of all frames.</param>
/// <param name="createMessage">Called just before an item is written, so waiting items need little memory. Null skips the item.</param>
/// <param name="runWriter">Selects the thread that creates and writes the next messages.</param>
internal sealed class MessageQueue<T>(
    MessageStream stream, Proto.Kind kind, Func<T, IMessage?> createMessage, Action<IThreadPoolWorkItem> runWriter) : IThreadPoolWorkItem
{
    /// <summary>Waiting messages are written together, up to about this many bytes.</summary>
    private const int BatchBytes = 64 << 10;

    /// <summary>Messages that are slow to create must not delay the earlier ones, or the connection would seem silent.</summary>
    private const int MaxBatchMilliseconds = 5;

    private readonly ConcurrentQueue<T> items = new();
    private SendBuffer? buffer;
    private bool isWriting;

    public void Add(T item)
    {
        items.Enqueue(item);
        if (TryBeginWrite()) runWriter(this);
    }

    /// <summary>Writes on this thread, unless a write is under way. For a message that no others will follow soon. Never blocks.</summary>
    public void AddAndWrite(T item)
    {
        items.Enqueue(item);
        if (TryBeginWrite()) Execute();
    }

    public void Execute() => _ = WriteBatchAsync();

    private bool TryBeginWrite() => !Interlocked.Exchange(ref isWriting, true);

    private async Task WriteBatchAsync()
    {
        try
        {
            stream.Ended.ThrowIfCancellationRequested();
            buffer ??= new();
            FillBuffer(buffer);
            if (buffer.Count > 0) await stream.WriteAsync(buffer.WrittenMemory).ContinueOn(stream.Thread);
            buffer.Clear();
        }
        catch (Exception failure)
        {
            stream.Fail(failure);
            return;
        }

        Interlocked.Exchange(ref isWriting, false);
        if (!items.IsEmpty && TryBeginWrite()) runWriter(this);
    }

    private void FillBuffer(SendBuffer frames)
    {
        var end = Environment.TickCount64 + MaxBatchMilliseconds;
        while (frames.Count < BatchBytes && Environment.TickCount64 <= end && items.TryDequeue(out var item))
            if (createMessage(item) is { } message) MessageWriter.WritePlainMessage(kind, message, frames);
    }
}
