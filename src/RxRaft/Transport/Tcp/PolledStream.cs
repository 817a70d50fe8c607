using System.IO;
using System.Net.Sockets;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>A network stream whose asynchronous operations complete on a <see cref="SocketThread"/>, not on the thread pool.</summary>
/// <remarks>It has blocking operations before <see cref="Attach"/>, and asynchronous ones afterwards.</remarks>
internal class PolledStream(Socket socket) : NetworkStream(socket, ownsSocket: false)
{
    private SocketThread? thread;
    private long lastWriteProgressAt;

    /// <summary>The <see cref="Environment.TickCount64"/> at which a write that had to wait could last continue.</summary>
    public long LastWriteProgressAt => Volatile.Read(ref lastWriteProgressAt);

    private SocketThread Thread => thread ?? throw new InvalidOperationException("The stream has no thread");

    /// <summary>Selects the thread for further operations.</summary>
    public void Attach(SocketThread socketThread)
    {
        Socket.Blocking = false;
        thread = socketThread;
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        // SslStream begins each read with an empty one.
        if (buffer.IsEmpty) return 0;

        while (true)
        {
            // Also if bytes have arrived: a sender that never pauses must leave the thread to the other connections.
            await Thread.WaitAsync(Socket, SelectMode.SelectRead, cancellationToken).ConfigureAwait(false);
            var count = Socket.Receive(buffer.Span, SocketFlags.None, out var error);
            if (HasSucceeded(error)) return count;
        }
    }

    /// <summary>Writes on the calling thread, as far as the operating system accepts the bytes without waiting.</summary>
    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var hasWaited = false;
        while (!buffer.IsEmpty)
        {
            var count = Socket.Send(buffer.Span, SocketFlags.None, out var error);
            if (HasSucceeded(error))
            {
                buffer = buffer[count..];
                if (hasWaited) Volatile.Write(ref lastWriteProgressAt, Environment.TickCount64);
                continue;
            }

            hasWaited = true;
            await Thread.WaitAsync(Socket, SelectMode.SelectWrite, cancellationToken).ContinueOn(Thread);
        }
    }

    /// <returns>False if the operation would have to wait.</returns>
    private static bool HasSucceeded(SocketError error)
    {
        if (error is SocketError.Success or SocketError.WouldBlock) return error == SocketError.Success;

        var failure = new SocketException((int)error);
        throw new IOException(failure.Message, failure);
    }
}
