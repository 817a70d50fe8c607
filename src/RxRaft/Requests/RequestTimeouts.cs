using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Threading;

namespace RxRaft;

/// <summary>Ends proposals and reads that take longer than <see cref="CommonNodeOptions.RequestTimeout"/>.</summary>
/// <remarks>
/// Thread-safe. One timer advances a coarse clock. So a request needs no timer, and does not even read the system's clock.
/// A request never ends early, and a pause of the whole process does not count.
/// </remarks>
/// <param name="timeout">Null if requests wait without a limit.</param>
/// <param name="requests">The node's pending requests.</param>
/// <param name="describeCause">Says why requests do not complete at the moment.</param>
internal sealed class RequestTimeouts(TimeSpan? timeout, PendingRequests requests, Func<string> describeCause)
{
    /// <summary>The default timeout: of a node, with or without a host, and of a remote client.</summary>
    public static readonly TimeSpan Default = TimeSpan.FromSeconds(10);

    private const int MaxTicksPerTimeout = 50;
    private static readonly TimeSpan MinTickInterval = TimeSpan.FromMilliseconds(10);

    private readonly int ticksPerTimeout = CountTicks(timeout);
    private readonly TimeSpan interval = timeout.GetValueOrDefault() / CountTicks(timeout);
    private long tick;

    /// <summary>Returns the value of the option; null if it means no limit.</summary>
    public static TimeSpan? FindLimit(TimeSpan requestTimeout) => requestTimeout == Timeout.InfiniteTimeSpan ? null : requestTimeout;

    /// <summary>Returns the error message for a timeout that is out of range.</summary>
    public static Option<string> FindProblem(TimeSpan requestTimeout) =>
        FindLimit(requestTimeout) is { } limit && (limit <= TimeSpan.Zero || limit > TimeSpan.FromDays(1))
            ? $"RequestTimeout is {limit}: it must be above 0 and at most one day, or Timeout.InfiniteTimeSpan (-00:00:00.001) for no limit"
            : None;

    /// <summary>Returns the deadline of a request that begins now. The current tick is partly over, so it does not count.</summary>
    public Deadline CreateDeadline() => timeout is null ? Deadline.Never : new(GetTime(Volatile.Read(ref tick) + ticksPerTimeout + 1));

    public bool HasPassed(Deadline deadline) => deadline.HasPassed(GetTime(Volatile.Read(ref tick)));

    /// <summary>Creates the outcome of a request that times out now.</summary>
    public RequestOutcome CreateOutcome() => new RequestOutcome.Unknown { TimeoutCause = describeCause() };

    /// <summary>Runs the timer until the result is disposed.</summary>
    public IDisposable Start(IScheduler scheduler) => timeout is null
        ? Disposable.Empty
        : new RepeatingTimer(scheduler, interval, () =>
        {
            requests.AnswerOverdue(GetTime(Interlocked.Increment(ref tick)), CreateOutcome);
            return interval;
        });

    private static int CountTicks(TimeSpan? limit) => (int)Math.Clamp(limit.GetValueOrDefault() / MinTickInterval, 1, MaxTicksPerTimeout);

    private MonotonicTime GetTime(long ticks) => new(new TimeSpan(ticks * interval.Ticks));
}
