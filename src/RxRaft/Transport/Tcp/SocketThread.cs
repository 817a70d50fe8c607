using System.Collections.Generic;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>An event loop: one thread that waits for sockets and timers, and runs the code that follows them. Thread-safe.</summary>
/// <remarks>
/// <para>
/// The asynchronous sockets and the timers of .NET complete on the thread pool. An application that blocks its pool would lose its
/// connections, and with them its leases.
/// </para>
/// <para>
/// Code on this thread must not block. It stays here after <c>ConfigureAwait(false)</c> if this thread completes the task. For any other
/// task it needs <see cref="SocketThreadAwait.ContinueOn(Task, SynchronizationContext)"/>. <c>Task.Delay</c>,
/// <c>CancelAfter</c>, <c>CancelAsync</c> and <c>SemaphoreSlim.WaitAsync</c> use the pool.
/// </para>
/// </remarks>
internal sealed class SocketThread : SynchronizationContext, IDisposable
{
    private static readonly TimeSpan Awake = TimeSpan.MinValue, MaxSleep = TimeSpan.FromMinutes(1);

    private readonly Lock gate = new();
    private readonly Stopwatch clock = Stopwatch.StartNew();
    private readonly Queue<(SendOrPostCallback Callback, object? State)> posted = new();
    private readonly SortedSet<ScheduledAction> timers = new(Comparer<ScheduledAction>.Create((a, b) => a.Order.CompareTo(b.Order)));
    private readonly List<SocketWait> waits = [];
    private readonly List<Socket> readable = [], writable = [], failed = [];
    private readonly List<SocketWait> endedWaits = [];

    /// <summary>Sends datagrams to itself, because <c>Socket.Select</c> waits only for sockets.</summary>
    private readonly Socket wakeSocket;

    private TimeSpan asleepUntil = Awake;
    private long timerCount;
    private bool isDisposed, hasEnded;

    /// <summary>Starts the thread. Throws the exception of the operating system if there is no free thread or socket.</summary>
    public SocketThread(string name)
    {
        var loopback = Socket.OSSupportsIPv4 ? IPAddress.Loopback : IPAddress.IPv6Loopback;
        wakeSocket = new(loopback.AddressFamily, SocketType.Dgram, ProtocolType.Udp) { Blocking = false };
        try
        {
            wakeSocket.Bind(new IPEndPoint(loopback, 0));
            wakeSocket.Connect(wakeSocket.LocalEndPoint!);      // it now accepts nothing from others
            new Thread(RunLoop) { IsBackground = true, Name = name }.UnsafeStart();
        }
        catch (Exception)
        {
            wakeSocket.Dispose();
            throw;
        }
    }

    /// <summary>Runs a callback on this thread; after its end, on the thread pool.</summary>
    public override void Post(SendOrPostCallback d, object? state)
    {
        lock (gate)
        {
            if (hasEnded) ThreadPool.UnsafeQueueUserWorkItem(d.Invoke, state);
            else posted.Enqueue((d, state));
            WakeIfAsleepAt(TimeSpan.Zero);
        }
    }

    /// <inheritdoc cref="Post(SendOrPostCallback, object)"/>
    public void Post(Action action) => Post(static state => ((Action)state!)(), action);

    /// <inheritdoc cref="Post(SendOrPostCallback, object)"/>
    public void Post(IThreadPoolWorkItem work) => Post(static state => ((IThreadPoolWorkItem)state!).Execute(), work);

    /// <summary>Starts an async method on this thread. Code that awaits the result does not continue here, unless it asks for it.</summary>
    public Task<T> Run<T>(Func<Task<T>> start)
    {
        var ended = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        Post(() => start().ContinueWith(
            ended.SetFromTask, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default));
        return ended.Task;
    }

    /// <inheritdoc cref="Run{T}"/>
    public Task Run(Func<Task> start) => Run(async () =>
    {
        await start().ConfigureAwait(false);
        return true;
    });

    /// <summary>Runs an action after a delay, unless the result or this thread is disposed before.</summary>
    public IDisposable Schedule(TimeSpan delay, Action action)
    {
        lock (gate)
        {
            var timer = new ScheduledAction(this, (clock.Elapsed + delay, timerCount++), action);
            timers.Add(timer);
            WakeIfAsleepAt(timer.Order.Due);
            return timer;
        }
    }

    /// <summary>Creates a source that is cancelled after a delay, or together with a token. Dispose it on this thread.</summary>
    public TimeoutSource StartTimeout(TimeSpan delay, CancellationToken cancellationToken)
    {
        var source = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        return new(source, Schedule(delay, source.Cancel));
    }

    /// <summary>Completes on this thread after a delay, or there as cancelled.</summary>
    public async Task Delay(TimeSpan delay, CancellationToken cancellationToken)
    {
        var ended = new TaskCompletionSource();
        using (Schedule(delay, () => ended.TrySetResult()))
        using (cancellationToken.UnsafeRegister((_, token) => Post(() => ended.TrySetCanceled(token)), null))
            await ended.Task.ConfigureAwait(false);
    }

    /// <summary>Completes on this thread when a socket is ready or has failed, or there as cancelled. May complete earlier.</summary>
    /// <exception cref="ObjectDisposedException">The thread has ended.</exception>
    public Task WaitAsync(Socket socket, SelectMode mode, CancellationToken cancellationToken)
    {
        var wait = new SocketWait(this, socket, mode);
        lock (gate)
        {
            ObjectDisposedException.ThrowIf(hasEnded, this);
            waits.Add(wait);
            wait.Cancellation = cancellationToken.UnsafeRegister(static (state, token) => ((SocketWait)state!).Cancel(token), wait);
            WakeIfAsleepAt(TimeSpan.Zero);
        }

        return wait.Task;
    }

    /// <summary>Ends the thread after the posted callbacks, and does not wait for that.</summary>
    public void Dispose()
    {
        lock (gate)
        {
            isDisposed = true;
            WakeIfAsleepAt(TimeSpan.Zero);
        }
    }

    private void WakeIfAsleepAt(TimeSpan time)
    {
        if (time >= asleepUntil) return;

        asleepUntil = Awake;
        wakeSocket.Send([0], SocketFlags.None, out _);
    }

    private void RunLoop()
    {
        while (PrepareSleep() is { } timeout)
        {
            EndWaits(endsAll: !TrySelect(timeout));
            RunTimers();
            RunPosted();
        }

        EndWaits(endsAll: true);
        wakeSocket.Dispose();
    }

    /// <returns>The longest time to sleep; null if the thread ends.</returns>
    private TimeSpan? PrepareSleep()
    {
        lock (gate)
        {
            hasEnded = isDisposed && posted.Count == 0;
            if (hasEnded) return null;

            readable.Clear();
            writable.Clear();
            failed.Clear();
            readable.Add(wakeSocket);
            foreach (var wait in waits) (wait.Mode == SelectMode.SelectRead ? readable : writable).Add(wait.Socket);
            failed.AddRange(writable);      // Windows reports a failure to connect only there
            if (posted.Count > 0) return TimeSpan.Zero;

            var now = clock.Elapsed;
            asleepUntil = timers.Min?.Order.Due is { } due && due < now + MaxSleep ? due : now + MaxSleep;

            // Select drops fractions of a millisecond, and would return too early.
            return TimeSpan.FromMilliseconds(Math.Max(0, Math.Ceiling((asleepUntil - now).TotalMilliseconds)));
        }
    }

    /// <returns>False if one of the sockets was closed. Its owner finds that out with its next operation.</returns>
    private bool TrySelect(TimeSpan timeout)
    {
        try
        {
            Socket.Select(readable, writable, failed, timeout);
            if (readable.Contains(wakeSocket)) wakeSocket.Receive(stackalloc byte[1], SocketFlags.None, out _);
            return true;
        }
        catch (Exception failure) when (failure is ObjectDisposedException or SocketException)
        {
            return false;
        }
    }

    private void EndWaits(bool endsAll)
    {
        lock (gate)
        {
            asleepUntil = Awake;
            foreach (var wait in waits)
                if (endsAll || IsReady(wait)) endedWaits.Add(wait);
            foreach (var wait in endedWaits) waits.Remove(wait);
        }

        foreach (var wait in endedWaits)
        {
            wait.Cancellation.Unregister();
            wait.TrySetResult();
        }

        endedWaits.Clear();
    }

    private bool IsReady(SocketWait wait) => wait.Mode == SelectMode.SelectRead
        ? readable.Contains(wait.Socket)
        : writable.Contains(wait.Socket) || failed.Contains(wait.Socket);

    private void RunTimers()
    {
        var now = clock.Elapsed;
        while (TakeTimer(now) is { } timer) timer.Action();
    }

    private ScheduledAction? TakeTimer(TimeSpan now)
    {
        lock (gate) return timers.Min is { } first && first.Order.Due <= now && timers.Remove(first) ? first : null;
    }

    /// <summary>Leaves callbacks that are posted meanwhile for the next turn, so that the sockets and timers get theirs.</summary>
    private void RunPosted()
    {
        int count;
        lock (gate) count = posted.Count;
        for (; count > 0; count--)
        {
            (SendOrPostCallback Callback, object? State) next;
            lock (gate) next = posted.Dequeue();
            next.Callback(next.State);
        }
    }

    /// <summary>The result of <see cref="StartTimeout"/>.</summary>
    public sealed class TimeoutSource(CancellationTokenSource source, IDisposable timer) : IDisposable
    {
        public CancellationToken Token => source.Token;

        public void Dispose()
        {
            timer.Dispose();
            source.Dispose();
        }
    }

    private sealed class ScheduledAction(SocketThread thread, (TimeSpan Due, long Number) order, Action action) : IDisposable
    {
        public (TimeSpan Due, long Number) Order => order;

        public Action Action => action;

        public void Dispose()
        {
            lock (thread.gate) thread.timers.Remove(this);
        }
    }

    private sealed class SocketWait(SocketThread thread, Socket socket, SelectMode mode) : TaskCompletionSource
    {
        public Socket Socket => socket;

        public SelectMode Mode => mode;

        public CancellationTokenRegistration Cancellation { get; set; }

        public void Cancel(CancellationToken token) => thread.Post(() =>
        {
            lock (thread.gate) thread.waits.Remove(this);
            TrySetCanceled(token);
        });
    }
}
