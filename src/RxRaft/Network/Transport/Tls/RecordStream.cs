using System.Buffers;
using System.IO;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>The encrypted bytes of a socket, as the stream that <c>SslStream</c> needs. Not thread-safe.</summary>
/// <remarks>
/// A read stays open until <see cref="Feed"/>, within which <c>SslStream</c> then continues. A write returns at once, and keeps what the
/// socket does not take until <see cref="TryFlush"/>. So TLS needs neither the thread pool nor a blocked thread.
/// </remarks>
internal sealed class RecordStream(ISocket socket) : MemoryStream
{
    private readonly ByteWriter unsent = new();
    private int sentCount;
    private (Memory<byte> Buffer, TaskCompletionSource<int> Result)? openRead;

    /// <summary>Passes the bytes that have arrived, or the end of the connection, to the open read.</summary>
    /// <returns>Whether the socket may have more.</returns>
    public bool Feed()
    {
        if (openRead is not var (buffer, result)) return false;

        // With a context, SslStream would continue on the pool, and its bytes would wake no reader. Code of the application may leave one.
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            var count = socket.Read(buffer.Span);
            if (count == 0) return false;

            openRead = null;
            result.SetResult(count);
            return count == buffer.Length;
        }
        catch (IOException failure)
        {
            openRead = null;
            result.SetException(failure);
            return false;
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    /// <returns>Whether the socket has taken all.</returns>
    public bool TryFlush()
    {
        if (unsent.Length == 0) return true;

        sentCount += socket.Write(unsent.WrittenMemory.Span[sentCount..]);
        if (sentCount < unsent.Length) return false;

        unsent.Clear();
        sentCount = 0;
        return true;
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (buffer.IsEmpty) return new(0);      // SslStream begins each read with an empty one

        var result = new TaskCompletionSource<int>();
        openRead = (buffer, result);
        return new(result.Task);
    }

    public override void Write(ReadOnlySpan<byte> buffer) => unsent.Write(unsent.Length == 0 ? buffer[socket.Write(buffer)..] : buffer);

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        Write(buffer.Span);
        return default;
    }
}
