using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>The context of one execution of exclusive work: its fencing token, and a way to report progress. Thread-safe.</summary>
/// <remarks>
/// In a host, it can be injected in the scope of a leader service, a singleton service, a job and the handler of an outbox. Anywhere else,
/// injecting it throws an <see cref="InvalidOperationException"/>.
/// </remarks>
public class WorkContext
{
    private readonly Func<long> getToken;
    private Action? onFirstProgress;
    private volatile IStopwatch? clock;
    private volatile bool hasReturned;
    private long lastProgressTicks;

    /// <summary>Creates a context that reports to nothing, for a unit test of your work.</summary>
    /// <param name="fencingToken">The value of <see cref="FencingToken"/>.</param>
    public WorkContext(long fencingToken) => getToken = () => fencingToken;

    internal WorkContext(long fencingToken, Action? onFirstProgress, Action<string, Exception> abort)
        : this(() => fencingToken, onFirstProgress, abort) { }

    /// <summary>Creates the context of a service that is constructed before its execution begins.</summary>
    internal WorkContext(Func<long> getToken, Action? onFirstProgress, Action<string, Exception>? abort) =>
        (this.getToken, this.onFirstProgress, OnAbort) = (getToken, onFirstProgress, abort);

    /// <summary>Takes the place of a context that has not been used yet.</summary>
    internal WorkContext(WorkContext run) : this(run.getToken, run.onFirstProgress, run.OnAbort) =>
        (Lease, GetStopReason) = (run.Lease, run.GetStopReason);

    /// <summary>The fencing token of this execution. No earlier holder of the same work had a higher one. Store it in 64 bits.</summary>
    /// <remarks>
    /// A process can be paused just before a write. So send the token with each write, and let the store reject lower tokens.
    /// </remarks>
    /// <exception cref="InvalidOperationException">The service has not started, as in its constructor in a standby.</exception>
    public long FencingToken => getToken();

    internal ExecutionLease Lease { get; init; } = new(static () => true, CancellationToken.None);

    /// <summary>Returns why the execution is cancelled, for the log; null while it is not.</summary>
    internal Func<string?> GetStopReason { get; init; } = static () => null;

    internal Action<string, Exception>? OnAbort { get; set; }

    internal bool IsAborted { get; private set; }

    /// <summary>Says that the work has succeeded in one round. Call it also after a round that has found nothing to do.</summary>
    /// <remarks>
    /// Progress ends a streak of failures with its backoff and its alarm, and restarts the progress timeout. Once work has called this,
    /// merely running for a long time at the same owner no longer counts as progress. A job succeeds only by completing, so there the call
    /// only restarts the timeout. In the handler of an outbox it has no effect. Later calls in an execution at most read the clock.
    /// </remarks>
    public void ReportProgress()
    {
        if (clock is { } running) Volatile.Write(ref lastProgressTicks, running.Elapsed.Ticks);
        if (Volatile.Read(ref onFirstProgress) is not null) Interlocked.Exchange(ref onFirstProgress, null)?.Invoke();
    }

    /// <summary>Counts the execution as failed, and cancels it.</summary>
    /// <param name="error">The cause, for alarms.</param>
    /// <param name="failure">For the log.</param>
    internal void Abort(string error, Exception failure)
    {
        IsAborted = true;
        OnAbort?.Invoke(error, failure);
    }

    /// <exception cref="ArgumentOutOfRangeException">The timeout is out of range.</exception>
    internal static TimeSpan? CheckTimeout(TimeSpan? timeout, string name) => timeout is not ({ TotalSeconds: < 1 } or { TotalDays: > 30 })
        ? timeout
        : throw new ArgumentOutOfRangeException(name, timeout, "Use a progress timeout from 1 s to 30 days, or null for none");

    /// <summary>Aborts the execution when it has reported no progress for a time, until the result is disposed.</summary>
    /// <param name="timeout">Null for no limit.</param>
    internal IDisposable RequireProgress(TimeSpan? timeout, IScheduler timers)
    {
        if (timeout is not { } limit) return Disposable.Empty;

        Volatile.Write(ref lastProgressTicks, 0);
        var started = clock = timers.StartStopwatch();
        return timers.Schedule(limit, again =>
        {
            var remaining = new TimeSpan(Volatile.Read(ref lastProgressTicks)) + limit - started.Elapsed;
            if (remaining > TimeSpan.Zero) again(remaining);
            else Abort("a progress timeout", new TimeoutException(DescribeTimeout(limit)));
        });
    }

    /// <summary>Keeps the execution of work that has returned open until its cancellation, if it has a progress timeout.</summary>
    /// <remarks>Otherwise a loop that ends by mistake would escape that timeout. Not for work that must complete, such as a job.</remarks>
    internal async Task KeepTimeoutAfterReturnAsync(CancellationToken stop)
    {
        if (clock is null) return;

        hasReturned = true;
        var cancelled = new TaskCompletionSource();
        stop.Register(cancelled.SetResult);
        await cancelled.Task.ContinueInline();
    }

    private string DescribeTimeout(TimeSpan limit) => hasReturned
        ? $"The work has returned, and has not called {nameof(ReportProgress)} for {limit}. With a progress timeout it must run until "
            + $"its token is cancelled: check whether it catches the {nameof(OperationCanceledException)} of another timeout"
        : $"The work has not called {nameof(ReportProgress)} for {limit}";
}
