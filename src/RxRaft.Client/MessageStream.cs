using System.Buffers;
using System.Diagnostics;
using System.IO;
using System.IO.Pipelines;
using System.Runtime.ExceptionServices;
using Google.Protobuf;

namespace RxRaft.Client;

/// <summary>Reads and writes the frames of client.proto. One reader, on the thread of the connection, and any number of writers.</summary>
/// <param name="stream">The connection.</param>
/// <param name="thread">Its thread.</param>
/// <param name="readBytes">The size of a read. An idle connection holds this much memory.</param>
internal sealed class MessageStream(Stream stream, SocketThread thread, int readBytes = 16 << 10) : IDisposable
{
    private readonly PipeReader reader = PipeReader.Create(stream, new(bufferSize: readBytes, leaveOpen: true));
    private readonly Lock writeGate = new();
    private readonly CancellationTokenSource ended = new();         // never disposed: its token is used after the end
    private readonly TaskCompletionSource<Exception> failure = new();
    private ReadOnlySequence<byte>? unread;         // null before the first read
    private bool isAtEnd;
    private bool isDisposed;
    private Task latestTurn = Task.CompletedTask;

    public SocketThread Thread => thread;

    /// <summary>Cancelled when the first of the loops has ended.</summary>
    public CancellationToken Ended => ended.Token;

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
        if (isAtEnd) throw new EndOfStreamException("The connection was closed");
        if (unread is { IsEmpty: false }) LastPartialFrameAt = Stopwatch.GetTimestamp();
        if (unread is { } rest) reader.AdvanceTo(rest.Start, rest.End);

        var result = await reader.ReadAsync(cancellationToken).ConfigureAwait(false);
        unread = result.Buffer;
        isAtEnd = result.IsCompleted;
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

    /// <summary>Writes frames: on this thread, as far as that needs no wait.</summary>
    public async Task WriteAsync(ReadOnlyMemory<byte> frames)
    {
        // In the order of arrival, or a feed on a full link could keep the replies to commands waiting.
        var turn = new TaskCompletionSource();
        await Interlocked.Exchange(ref latestTurn, turn.Task).ContinueOn(thread);
        try
        {
            await StartWrite(frames).ContinueOn(thread);
        }
        finally
        {
            turn.SetResult();
        }
    }

    /// <summary>Ends the connection, unless it has ended. Can be called from any thread.</summary>
    public void Fail(Exception reason) => failure.TrySetResult(reason);

    /// <summary>Runs the loops of a connection until one ends, waits for the others, and throws the exception of the first.</summary>
    public async Task RunLoopsAsync(IEnumerable<Func<CancellationToken, Task>> loops, CancellationToken cancellationToken)
    {
        using var link = cancellationToken.UnsafeRegister(_ => End(), null);
        Task[] running = [.. loops.Append(WaitForFailureAsync).Select(loop => loop(Ended))];
        var first = await Task.WhenAny(running).ContinueOn(thread);
        End();
        var all = Task.WhenAll(running);
        await Task.WhenAny(all).ContinueOn(thread);
        await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first.ConfigureAwait(false);
    }

    public void Dispose()
    {
        lock (writeGate) isDisposed = true;
        reader.Complete();
    }

    /// <remarks><c>CancelAsync</c> would need the thread pool.</remarks>
    private void End() => ended.Cancel();

    private async Task WaitForFailureAsync(CancellationToken cancellationToken) =>
        ExceptionDispatchInfo.Throw(await failure.Task.WaitAsync(cancellationToken).ContinueOn(thread));

    private Task StartWrite(ReadOnlyMemory<byte> frames)
    {
        lock (writeGate)
        {
            Ended.ThrowIfCancellationRequested();
            ObjectDisposedException.ThrowIf(isDisposed, this);
            WriteCount++;
            return stream.WriteAsync(frames, Ended).AsTask();
        }
    }
}
