using System.Net;
using System.Net.Sockets;

namespace RxRaft.EntityFrameworkCore;

/// <summary>A TCP proxy that stops at a chosen request or reply. To the server, that looks like a pause of the client.</summary>
internal sealed class FaultProxy : IDisposable
{
    private readonly TcpListener listener = new(IPAddress.Loopback, 0);
    private volatile Breakpoint breakpoint = new(-1);

    public FaultProxy(int targetPort)
    {
        listener.Start();
        _ = AcceptAsync(targetPort);
    }

    public int Port => ((IPEndPoint)listener.LocalEndpoint).Port;

    /// <summary>Lets some more messages pass, and holds the next one. Each request and each reply counts as one.</summary>
    public Breakpoint StopAfter(int messages) => breakpoint = new(messages);

    public void Dispose() => listener.Dispose();

    private async Task AcceptAsync(int targetPort)
    {
        while (true) _ = ForwardAsync(await listener.AcceptTcpClientAsync(), targetPort);
    }

    private async Task ForwardAsync(TcpClient client, int targetPort)
    {
        using var near = client;
        using var far = new TcpClient { NoDelay = true };
        near.NoDelay = true;
        await far.ConnectAsync(IPAddress.Loopback, targetPort);
        await Task.WhenAny(CopyAsync(near, far), CopyAsync(far, near));

        // A paused client does not notice that the server has closed the connection.
        await breakpoint.WaitWhileStoppedAsync();

        async Task CopyAsync(TcpClient from, TcpClient to)
        {
            var buffer = new byte[64 << 10];
            while (await from.GetStream().ReadAsync(buffer) is > 0 and var count)
            {
                await breakpoint.PassAsync(far, isRequest: to == far);
                await to.GetStream().WriteAsync(buffer.AsMemory(0, count));
            }
        }
    }

    /// <summary>Once it is reached, no connection delivers anything until <see cref="Resume"/>.</summary>
    internal sealed class Breakpoint(int messages)
    {
        private readonly TaskCompletionSource reached = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource resumed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly Lock gate = new();
        private int remaining = messages;
        private bool wasRequest;
        private TcpClient? server;
        private volatile bool isCut;

        public Task Reached => reached.Task;

        /// <summary>Drops the held message, and closes its connection. The client notices that after <see cref="Resume"/>.</summary>
        public void Cut()
        {
            isCut = true;
            server!.Dispose();
        }

        public void Resume() => resumed.TrySetResult();

        public Task WaitWhileStoppedAsync() => Reached.IsCompleted ? resumed.Task : Task.CompletedTask;

        public async Task PassAsync(TcpClient connection, bool isRequest)
        {
            lock (gate)
            {
                // A reply can arrive in any number of packets, so only a change of the direction begins a message.
                if (isRequest != wasRequest && --remaining == -1)
                {
                    server = connection;
                    reached.SetResult();
                }

                wasRequest = isRequest;
            }

            await WaitWhileStoppedAsync();
            if (isCut && connection == server) throw new IOException("The connection was cut.");
        }
    }
}
