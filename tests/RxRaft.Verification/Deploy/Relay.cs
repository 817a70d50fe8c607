using System.IO;
using System.Net;
using System.Net.Sockets;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Verification;

/// <summary>Forwards TCP connections like the proxy of a service mesh, and can fail like one: without closing anything.</summary>
internal sealed class Relay : IDisposable
{
    private readonly TcpListener listener = new(IPAddress.Loopback, 0);
    private readonly int targetPort;
    private int connectionCount;
    private volatile int lastBlockedConnection;

    public Relay(int targetPort)
    {
        this.targetPort = targetPort;
        listener.Start();
        _ = AcceptAsync();
    }

    public EndPoint EndPoint => listener.LocalEndpoint;

    /// <summary>From now on the open connections accept all bytes and deliver none. New connections work.</summary>
    public void BlockOpenConnections() => lastBlockedConnection = Volatile.Read(ref connectionCount);

    public void Dispose() => listener.Dispose();

    /// <summary>Ends with an exception when the relay is disposed.</summary>
    private async Task AcceptAsync()
    {
        while (true) _ = ForwardAsync(await listener.AcceptTcpClientAsync(), Interlocked.Increment(ref connectionCount));
    }

    /// <summary>Any error, such as a target that is down, closes both halves.</summary>
    private async Task ForwardAsync(TcpClient accepted, int connection)
    {
        using TcpClient near = accepted, far = new();
        near.NoDelay = far.NoDelay = true;
        await far.ConnectAsync(IPAddress.Loopback, targetPort);
        Task[] directions = [CopyAsync(near.GetStream(), far.GetStream()), CopyAsync(far.GetStream(), near.GetStream())];
        await Task.WhenAny(directions);
        if (connection <= lastBlockedConnection) await Task.WhenAll(directions);        // not even the end is delivered

        async Task CopyAsync(Stream from, Stream to)
        {
            var buffer = new byte[64 * 1024];
            while (await from.ReadAsync(buffer) is > 0 and var length)
                if (connection > lastBlockedConnection) await to.WriteAsync(buffer.AsMemory(0, length));
        }
    }
}
