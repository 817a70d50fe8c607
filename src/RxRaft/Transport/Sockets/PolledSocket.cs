using System.Net.Sockets;
using System.Reactive.Concurrency;

namespace RxRaft.Transport;

/// <summary>A socket for which a <see cref="SocketPoller"/> can wait.</summary>
internal abstract class PolledSocket(Socket socket) : IDisposable
{
    private volatile bool isClosed;

    public Socket Socket => socket;

    public bool IsClosed => isClosed;

    public void Dispose()
    {
        if (isClosed) return;

        isClosed = true;
        if (socket.Connected) TryShutdown(SocketShutdown.Both);     // wakes the threads that wait for it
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
        if (loop is EventLoop { IsCurrentThread: true, Sleeper: SocketPoller poller }) poller.Add(this, mode, action);
        else WaitFromOtherThread((EventLoop)loop, mode, action);
    }

    private void WaitFromOtherThread(EventLoop loop, SelectMode mode, Action action) =>
        loop.Schedule(() => ((SocketPoller)loop.Sleeper).Add(this, mode, action));
}
