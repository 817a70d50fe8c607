using System.Buffers;
using System.Diagnostics;
using System.IO;
using System.IO.Pipelines;
using System.Threading.Channels;
using Google.Protobuf;

namespace RxRaft.Client;

/// <summary>Reads and writes the frames of client.proto. One reader, on the thread of the connection, and any number of writers.</summary>
/// <param name="stream">The connection.</param>
/// <param name="thread">Its thread.</param>
/// <param name="readBytes">The size of a read. An idle connection holds this much memory.</param>
internal sealed class MessageStream(Stream stream, SocketThread thread, int readBytes = 16 << 10) : IDisposable
{
    /// <summary>Waiting messages are written together, up to about this many bytes.</summary>
    private const int BatchBytes = 64 << 10;

    /// <summary>Messages that are slow to create must not delay the earlier ones, or the connection would seem silent.</summary>
    private static readonly TimeSpan MaxBatchTime = TimeSpan.FromMilliseconds(5);

    private readonly PipeReader reader = PipeReader.Create(stream, new(bufferSize: readBytes, leaveOpen: true));
    private readonly Lock writeGate = new();
    private ReadOnlySequence<byte>? unread;         // null before the first read
    private bool hasEnded;
    private bool isDisposed;
    private Task latestTurn = Task.CompletedTask;

    public SocketThread Thread => thread;

    /// <summary>Called whenever bytes arrive, also within a long frame.</summary>
    public Action? OnProgress { get; set; }

    /// <summary>The timestamp at which a read has last ended within a frame. That happens all the time on a link that is full.</summary>
    public long LastPartialFrameAt { get; private set; }

    /// <summary>The number of writes that have begun.</summary>
    public long WriteCount { get; private set; }

    /// <summary>Waits for more bytes. Call it when <see cref="TryRead"/> has returned false.</summary>
    /// <exception cref="IOException">The connection has ended.</exception>
    public async ValueTask ReceiveAsync(CancellationToken cancellationToken)
    {
        if (hasEnded) throw new EndOfStreamException("The connection was closed");
        if (unread is { IsEmpty: false }) LastPartialFrameAt = Stopwatch.GetTimestamp();
        if (unread is { } rest) reader.AdvanceTo(rest.Start, rest.End);

        var result = await reader.ReadAsync(cancellationToken).ConfigureAwait(false);
        unread = result.Buffer;
        hasEnded = result.IsCompleted;
        OnProgress?.Invoke();
    }

    /// <summary>Parses the next frame of one kind among the bytes that have arrived, and skips those of other kinds.</summary>
    /// <returns>Null if there is no complete one.</returns>
    /// <exception cref="InvalidFrameException">A frame is too long or malformed.</exception>
    public (T Message, int FrameBytes)? TryRead<T>(Proto.Kind kind, MessageParser<T> parser, int maxFrameBytes) where T : IMessage<T>
    {
        var rest = unread.GetValueOrDefault();
        while (FrameHeader.TryReadFrame(ref rest, maxFrameBytes, out var header, out var message, out _))
        {
            unread = rest;
            if (header.Kind == kind) return (Handshake.Parse(parser, message), header.FrameLength);
        }

        return null;
    }

    /// <summary>Writes messages until the connection ends.</summary>
    /// <param name="queue">The items to send, in order.</param>
    /// <param name="kind">The kind of all frames.</param>
    /// <param name="createMessage">Called just before an item is written, so waiting items need little memory. Null skips the item.</param>
    /// <param name="mayBeSlow">Whether to create and write the messages on another thread, so that they delay no other connection.</param>
    /// <param name="cancellationToken">Ends the writing.</param>
    public Task WriteAllAsync<T>(
        ChannelReader<T> queue, Proto.Kind kind, Func<T, IMessage?> createMessage, bool mayBeSlow, CancellationToken cancellationToken)
    {
        var buffer = new SendBuffer();
        if (!mayBeSlow) return WriteBatchesAsync(thread);

        // The end of the connection does not wait for a message that is being created.
        var writing = new Task<Task>(() => WriteBatchesAsync(ObserverThreadContext.Instance));
        ObserverThreads.Instance.Run(() => writing.RunSynchronously(TaskScheduler.Default));
        return writing.Unwrap().WaitAsync(cancellationToken);

        async Task WriteBatchesAsync(SynchronizationContext context)
        {
            while (await queue.WaitToReadAsync(cancellationToken).ContinueOn(context))
            {
                FillBuffer();
                if (buffer.Count == 0) continue;

                // In the order of arrival, or a feed on a full link could keep the replies to commands waiting.
                var turn = new TaskCompletionSource();
                await Interlocked.Exchange(ref latestTurn, turn.Task).ContinueOn(context);
                try
                {
                    await StartWrite(buffer, cancellationToken).ContinueOn(context);
                }
                catch (Exception) when (cancellationToken.IsCancellationRequested)
                {
                    // The connection has ended, so another exception would stay unobserved.
                    throw new OperationCanceledException(cancellationToken);
                }
                finally
                {
                    turn.SetResult();
                }

                buffer.Clear();
            }
        }

        void FillBuffer()
        {
            var start = Stopwatch.GetTimestamp();
            while (buffer.Count < BatchBytes && Stopwatch.GetElapsedTime(start) < MaxBatchTime && queue.TryRead(out var item))
                if (createMessage(item) is { } message) MessageWriter.WritePlainMessage(kind, message, buffer);
        }
    }

    /// <summary>Runs the loops of a connection until one ends, waits for the others, and throws the exception of the first.</summary>
    public async Task RunLoopsAsync(IEnumerable<Func<CancellationToken, Task>> loops, CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task[] running = [.. loops.Select(loop => loop(ended.Token))];
        var first = await Task.WhenAny(running).ContinueOn(thread);
        Cancel(ended);
        var all = Task.WhenAll(running);
        await Task.WhenAny(all).ContinueOn(thread);
        await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first.ConfigureAwait(false);

        static void Cancel(CancellationTokenSource source) => source.Cancel();      // CancelAsync needs the thread pool
    }

    public void Dispose()
    {
        lock (writeGate) isDisposed = true;
        reader.Complete();
    }

    private Task StartWrite(SendBuffer buffer, CancellationToken cancellationToken)
    {
        lock (writeGate)
        {
            cancellationToken.ThrowIfCancellationRequested();
            ObjectDisposedException.ThrowIf(isDisposed, this);
            WriteCount++;
            return stream.WriteAsync(buffer.WrittenMemory, cancellationToken).AsTask();
        }
    }

    /// <summary>Unlike the thread pool, the threads of observers work while the application blocks that pool.</summary>
    private sealed class ObserverThreadContext : SynchronizationContext
    {
        public static readonly ObserverThreadContext Instance = new();

        public override void Post(SendOrPostCallback d, object? state) => ObserverThreads.Instance.Run(() => d(state));
    }
}
