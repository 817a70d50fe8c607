using System.Collections.Concurrent;
using System.IO;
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

    public async Task<string> SendAsync(int port, string request, CancellationToken cancellationToken)
    {
        var pool = unused.GetOrAdd(port, _ => []);
        if (!pool.TryDequeue(out var socket)) socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            if (!socket.Connected) await socket.ConnectAsync(IPAddress.Loopback, port, cancellationToken);
            await socket.SendAsync(Encoding.ASCII.GetBytes($"{request}\r\n"), cancellationToken);
            var (buffer, reply) = (new byte[128], "");
            while (!reply.EndsWith('\n'))
                reply += await socket.ReceiveAsync(buffer, cancellationToken) is > 0 and var count
                    ? Encoding.ASCII.GetString(buffer, 0, count)
                    : throw new EndOfStreamException();
            pool.Enqueue(socket);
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
}
