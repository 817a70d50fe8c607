using System.Collections.Generic;
using System.Net;
using System.Reactive.Concurrency;

namespace RxRaft.Testing;

/// <summary>A listening socket. While its backlog is full, it ignores requests, as Linux does.</summary>
internal sealed class SimulatedListener(SocketProcess process, IPEndPoint address, int backlog) : IListener
{
    private readonly Queue<SimulatedSocket> waiting = new();
    private readonly SocketWaiter waiter = new();

    public SocketProcess Process => process;

    public IPEndPoint LocalEndPoint => address;

    public bool IsFull => waiting.Count >= backlog;

    public void Add(SimulatedSocket socket)
    {
        waiting.Enqueue(socket);
        waiter.Wake();
    }

    public void WhenReady(IEventLoop loop, Action action) => waiter.Wait(loop, action, isReady: waiting.Count > 0);

    public ISocket? Accept()
    {
        process.ThrowIfExhausted();
        return waiting.TryDequeue(out var socket) ? socket : null;
    }

    public void Dispose()
    {
        if (process.World.Listeners.GetValueOrDefault(address) == this) process.World.Listeners.Remove(address);
        while (waiting.TryDequeue(out var socket)) socket.Abort();
    }
}

/// <summary>The one function that waits for a condition of a socket.</summary>
internal sealed class SocketWaiter
{
    private (IEventLoop Loop, Action Action)? waiting;

    public void Wait(IEventLoop loop, Action action, bool isReady)
    {
        if (waiting is not null) throw new InvalidOperationException("Two functions wait for the same condition of a socket");

        waiting = (loop, action);
        if (isReady) Wake();
    }

    public void Wake()
    {
        if (waiting is var (loop, action)) loop.Schedule(action);
        waiting = null;
    }
}
