using System.Net.Sockets;
using System.Reactive.Concurrency;

namespace RxRaft.Transport;

/// <summary>A socket for which a <see cref="SocketPoller"/> can wait.</summary>
internal abstract class PolledSocket(Socket socket) : IDisposable
{
    private volatile bool isClosed;
    private volatile EventLoop? reading, writing;       // the loops that have last waited for it

    public Socket Socket => socket;

    public bool IsClosed => isClosed;

    public void Dispose()
    {
        if (isClosed) return;

        isClosed = true;
        if (socket.Connected) TryShutdown(SocketShutdown.Both);

        // Dispose waits for a Select of another thread, and not every system ends that at a shutdown.
        Wake(reading);
        Wake(writing);
        socket.Dispose();
    }

    protected void TryShutdown(SocketShutdown direction) => IgnoreEnd(() => socket.Shutdown(direction));

    protected static void IgnoreEnd(Action operation)
    {
        try
        {
            operation();
        }
        catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
        {
            // The connection has ended, which its next read shows.
        }
    }

    protected void Wait(IEventLoop loop, SelectMode mode, Action action)
    {
        var waiting = (EventLoop)loop;
        if (mode == SelectMode.SelectRead) reading = waiting;
        else writing = waiting;

        if (waiting.IsCurrentThread) ((SocketPoller)waiting.Sleeper).Add(this, mode, action);
        else WaitFromOtherThread(loop, mode, action);
    }

    private static void Wake(EventLoop? loop)
    {
        if (loop is { IsCurrentThread: false }) loop.Schedule(static () => { });
    }

    private void WaitFromOtherThread(IEventLoop loop, SelectMode mode, Action action) => loop.Schedule(() => Wait(loop, mode, action));
}
