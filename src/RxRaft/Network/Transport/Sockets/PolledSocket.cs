using System.Collections.Immutable;
using System.Net.Sockets;
using System.Reactive.Concurrency;
using System.Threading;

namespace RxRaft.Transport;

/// <summary>A socket for which an <see cref="ISocketPoller"/> can wait.</summary>
internal abstract class PolledSocket(Socket socket) : IDisposable
{
    private static long lastId;

    private volatile bool isClosed;
    private ImmutableArray<EventLoop> loops = [];       // that have waited for it

    /// <summary>Above 0. Unlike the handle, it is never reused.</summary>
    public long Id { get; } = Interlocked.Increment(ref lastId);

    public Socket Socket => socket;

    public bool IsClosed => isClosed;

    public void Dispose()
    {
        if (Interlocked.Exchange(ref isClosed, true)) return;

        if (socket.Connected) TryShutdown(SocketShutdown.Both);

        // First, because Dispose waits for a Select of another thread, and not every system ends that at a shutdown.
        foreach (var loop in loops) loop.Schedule(() => GetPoller(loop).OnClosed(this));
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
        if (loop is SharedLoop share)
        {
            WaitForUser(share, mode, action);
            return;
        }

        var waiting = (EventLoop)loop;
        if (!loops.Contains(waiting))
            ImmutableInterlocked.Update(
                ref loops, static (all, next) => all.RemoveAll(old => old.Completion.IsCompleted).Add(next), waiting);

        if (waiting.IsCurrentThread) GetPoller(waiting).Add(this, mode, action);
        else WaitFromOtherThread(loop, mode, action);
    }

    private static ISocketPoller GetPoller(EventLoop loop) => (ISocketPoller)loop.Sleeper;

    private void WaitForUser(SharedLoop share, SelectMode mode, Action action) => Wait(share.Loop, mode, () => share.Run(action));

    private void WaitFromOtherThread(IEventLoop loop, SelectMode mode, Action action) => loop.Schedule(() => Wait(loop, mode, action));
}
