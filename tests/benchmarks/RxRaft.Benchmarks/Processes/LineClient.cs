using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Benchmarks;

/// <summary>Sends a line to a loopback port and reads a line, over pooled connections. Thread-safe.</summary>
internal sealed class LineClient
{
    private readonly ConcurrentDictionary<int, ConcurrentQueue<Socket>> unused = [];

    /// <returns>Empty if the connection ends before the reply.</returns>
    public async Task<string> SendAsync(int port, string request, CancellationToken cancellationToken)
    {
        var pool = unused.GetOrAdd(port, _ => []);
        if (!pool.TryDequeue(out var socket)) socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            if (!socket.Connected) await socket.ConnectAsync(IPAddress.Loopback, port, cancellationToken);
            await socket.SendAsync(Encoding.ASCII.GetBytes($"{request}\r\n"), cancellationToken);
            var (buffer, reply) = (new byte[128], "");
            using var cancellation = cancellationToken.Register(socket.Dispose);
            while (!reply.EndsWith('\n'))
            {
                var count = await ReceiveAsync(socket, buffer);
                if (count == 0)
                {
                    socket.Dispose();
                    return "";
                }

                reply += Encoding.ASCII.GetString(buffer, 0, count);
            }

            if (cancellation.Unregister() || !cancellationToken.CanBeCanceled) pool.Enqueue(socket);
            return reply.TrimEnd();
        }
        catch (Exception)
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Closes the unused connections to a port.</summary>
    public void Disconnect(int port)
    {
        if (!unused.TryRemove(port, out var pool)) return;

        foreach (var socket in pool) socket.Dispose();
    }

    /// <summary>Returns 0 after an error. The exceptions of a few connections would take a core for much of a fail-over.</summary>
    private static async Task<int> ReceiveAsync(Socket socket, byte[] buffer)
    {
        var completed = new TaskCompletionSource();
        using var operation = new SocketAsyncEventArgs();
        operation.SetBuffer(buffer);
        operation.Completed += (_, _) => completed.SetResult();
        if (socket.ReceiveAsync(operation)) await completed.Task;
        return operation.SocketError == SocketError.Success ? operation.BytesTransferred : 0;
    }
}
