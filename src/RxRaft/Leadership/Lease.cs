using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Linq;

namespace RxRaft;

/// <summary>Observes the leader lease of a node: the state holds the end of the lease, and a timer reports when it is reached.</summary>
/// <remarks>§6.4.1.</remarks>
internal static class Lease
{
    private static readonly Option<Term> NotHeld = None;

    /// <summary>
    /// Most timers stand still while the machine is suspended. So the clock is read this often, and leader work is cancelled at most
    /// this long after the machine has woken up.
    /// </summary>
    private static readonly TimeSpan ClockCheckInterval = TimeSpan.FromMilliseconds(10);

    /// <summary>
    /// Emits the term in which this node is the leader and no other node can hold a lease; none while that is not certain.
    /// </summary>
    /// <param name="transitions">The steps of the node.</param>
    /// <param name="now">The node's clock.</param>
    /// <param name="timers">
    /// Runs the timer for the end of the lease. It must not be the scheduler of the node's steps, which may be busy for a while.
    /// </param>
    public static IObservable<Option<Term>> ObserveLease(
        this IObservable<Transition> transitions, Func<MonotonicTime> now, IScheduler timers) =>
        transitions
            .Select(transition => transition.State.LeaseEnd.Map(end => (Term: transition.State.CurrentTerm, End: end)))
            .DistinctUntilChanged()
            .Select(lease => lease.Match(
                held => HeldUntil(held.End, held.Term, now, timers),
                () => Observable.Return(NotHeld)))
            .Switch()
            .DistinctUntilChanged();

    private static IObservable<Option<Term>> HeldUntil(MonotonicTime end, Term term, Func<MonotonicTime> now, IScheduler timers) =>
        Observable.Defer(() => end - now() is var remaining && remaining > TimeSpan.Zero
            ? Observable.Return(Some(term)).Concat(NotHeldAfter(end, now, timers))
            : Observable.Return(NotHeld));

    // Reads the clock again, because the observer of the lease may have taken some time.
    private static IObservable<Option<Term>> NotHeldAfter(MonotonicTime end, Func<MonotonicTime> now, IScheduler timers) =>
        timers is DedicatedThreadScheduler { CountsSuspendedTime: true } thread
            ? Observable.Create<Option<Term>>(observer => SleepUntil(end, now, thread, observer))
            : PollUntil(end, now, timers);

    // Reads the thread's clock first. A pause between the two readings, as for a garbage collection, then makes the timer early, not late.
    private static IDisposable SleepUntil(
        MonotonicTime end, Func<MonotonicTime> now, DedicatedThreadScheduler thread, IObserver<Option<Term>> observer) =>
        thread.ScheduleAt(end, thread.Elapsed + (end - now()), (_, _) =>
        {
            if (now() < end) return SleepUntil(end, now, thread, observer);

            observer.OnNext(NotHeld);
            observer.OnCompleted();
            return Disposable.Empty;
        });

    private static IObservable<Option<Term>> PollUntil(MonotonicTime end, Func<MonotonicTime> now, IScheduler timers) =>
        Observable.Create<Option<Term>>(observer => timers.Schedule(GetNextCheck(end - now()), checkAgainAfter =>
        {
            var remaining = end - now();
            if (remaining > TimeSpan.Zero) checkAgainAfter(GetNextCheck(remaining));
            else
            {
                observer.OnNext(NotHeld);
                observer.OnCompleted();
            }
        }));

    private static TimeSpan GetNextCheck(TimeSpan remaining) => remaining < ClockCheckInterval ? remaining : ClockCheckInterval;
}
