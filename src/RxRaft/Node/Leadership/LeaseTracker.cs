using System.Collections.Immutable;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Threading;

namespace RxRaft;

/// <summary>Knows whether a node holds its lease: the state has the end of the lease, and the clock says whether it is reached.</summary>
/// <remarks>§6.4.1. Thread-safe. Listeners run within its lock, so all of them have been told of a loss when a call returns.</remarks>
/// <param name="now">The node's clock.</param>
/// <param name="timers">
/// Runs the timer for the end of the lease. It must not be the scheduler of the node's steps, which may be busy for a while.
/// </param>
/// <param name="observers">Runs the code of users that the listeners have scheduled.</param>
/// <param name="onChanged">Gets each new lease, and null at its end. It does not keep the timer running: see <see cref="Watch"/>.</param>
internal sealed class LeaseTracker(Func<MonotonicTime> now, IScheduler timers, ObserverScheduler observers, Action<Lease?> onChanged)
{
    /// <summary>
    /// Most timers stand still while the machine is suspended. So the clock is read this often, and leader work is cancelled at most
    /// this long after the machine has woken up.
    /// </summary>
    public static readonly TimeSpan ClockCheckInterval = TimeSpan.FromMilliseconds(10);

    private readonly Lock gate = new();
    private ImmutableArray<Action<Lease?>> listeners = [];
    private (Term Term, MonotonicTime End) lastStep;            // only steps use it
    private Lease? current;
    private MonotonicTime end;
    private (IDisposable Handle, MonotonicTime End)? timer;
    private bool isStopped;

    /// <summary>Takes the state after a step, before the effects of that step start. One call at a time.</summary>
    public void OnStep(NodeState state)
    {
        if (state.Options.LeaderPriority == 0) return;         // such a node runs no leader work

        var step = (Term: state.CurrentTerm, End: state.LeaseEnd.IfNone(MonotonicTime.Zero));
        if (step == lastStep) return;

        lastStep = step;
        lock (gate)
        {
            var time = now();
            if (time >= end || time >= step.End || current?.Term != step.Term) SetLease(null);
            end = step.End;
            if (current is null && time < end && !isStopped) SetLease(new(step.Term));
            UpdateTimer();
        }
    }

    /// <summary>Returns whether the lease is still held. Reads the clock, so it is right even if the timer is late.</summary>
    public bool IsHeld(Lease lease)
    {
        lock (gate)
        {
            if (current != lease) return false;
            if (now() < end) return true;
        }

        // The scope begins only here: leaving it may run other observers, and a result of true could be out of date after that.
        using var scope = observers.EnterNode();
        lock (gate) EndIfExpired();
        return false;
    }

    /// <summary>Returns whether a lease of this term is held. Reads the clock, too.</summary>
    public bool IsHeld(Term term) => Volatile.Read(ref current) is { } lease && lease.Term == term && IsHeld(lease);

    /// <summary>Tells a listener the current lease, or null, and each change. A timer reports the end while there are listeners.</summary>
    public IDisposable Watch(Action<Lease?> listener)
    {
        using var scope = observers.EnterNode();
        lock (gate)
        {
            EndIfExpired();
            listeners = listeners.Add(listener);
            listener(current);
            UpdateTimer();
        }

        return Disposable.Create(() =>
        {
            lock (gate) listeners = listeners.Remove(listener);
        });
    }

    /// <summary>Ends the lease for ever, because a stopped node holds none.</summary>
    public void Stop()
    {
        lock (gate)
        {
            isStopped = true;
            SetLease(null);
            UpdateTimer();
        }
    }

    private void EndIfExpired()
    {
        if (current is not null && now() >= end) SetLease(null);
    }

    private void SetLease(Lease? lease)
    {
        if (lease == current) return;

        current = lease;
        onChanged(lease);
        foreach (var listener in listeners) listener(lease);
    }

    /// <remarks>Under load almost every step extends the lease. The timer then stays, and is set again when it has fired.</remarks>
    private void UpdateTimer()
    {
        var isNeeded = current is not null && !listeners.IsEmpty;
        if (isNeeded && timer?.End <= end) return;

        timer?.Handle.Dispose();
        timer = isNeeded ? (StartTimer(), end) : null;
    }

    private IDisposable StartTimer()
    {
        // Reads the thread's clock first. A pause between the two readings, as for a garbage collection, then makes the timer early.
        if (timers is EventLoop { CountsSuspendedTime: true } thread)
            return thread.ScheduleAt(this, thread.Elapsed + (end - now()), static (_, tracker) => tracker.OnTimer());

        var remaining = end - now();
        var delay = remaining < ClockCheckInterval ? remaining : ClockCheckInterval;
        return timers.Schedule(this, delay, static (_, tracker) => tracker.OnTimer());
    }

    private IDisposable OnTimer()
    {
        using var scope = observers.EnterNode();
        lock (gate)
        {
            timer?.Handle.Dispose();        // a step may have replaced the timer that has fired
            timer = null;
            EndIfExpired();
            UpdateTimer();
        }

        return Disposable.Empty;
    }
}
