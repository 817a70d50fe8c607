using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Runtime.ExceptionServices;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Turns work under a lease that is an observable into runs that are tasks, and forwards its values.</summary>
/// <remarks>
/// A step must not wait for the code of a user, and unsubscribing is such code. So the step only ends the lease, and each value is checked
/// against the lease on its own thread, just before the observer gets it.
/// </remarks>
/// <param name="name">Names the work in errors.</param>
/// <param name="observer">Gets the values of all runs, one at a time. Must not throw.</param>
/// <param name="observers">Unsubscribes from the work, and ends the observer.</param>
internal sealed class WorkForwarder<T>(string name, IObserver<T> observer, ObserverScheduler observers)
{
    private readonly Lock gate = new();         // held while the observer runs, so the node never takes it

    /// <summary>Not a Boolean: .NET 11 removes only null from an execution context, so a long-lived thread would keep each false.</summary>
    private readonly AsyncLocal<IObserver<T>?> callingObserver = new();

    private volatile TaskCompletionSource<Exception?>? runEnded;
    private volatile bool isClosed;
    private bool isForwarding;
    private Action? deferredEnd;

    /// <summary>Whether the caller is the observer, or code that the observer has started and may wait for.</summary>
    public bool IsObserverCalling => gate.IsHeldByCurrentThread || callingObserver.Value is not null;

    /// <summary>Subscribes to the work, until it ends or the token is cancelled. Each value counts as progress.</summary>
    /// <returns>Completes when the subscription is disposed, and the observer has returned.</returns>
    public Task Run(Func<IObservable<T>> work, WorkContext context, Func<bool> isHeld, CancellationToken leaseLost)
    {
        var (subscribed, ended) = (new TaskCompletionSource<IDisposable>(), new TaskCompletionSource<Exception?>());
        runEnded = ended;
        leaseLost.Register(() => observers.Run(() => ended.TrySetResult(null)));
        var runGate = new Lock();       // held while the observer has a value of this execution. Others must not wait for it
        var target = LeaseScope.Bind(observer);
        var run = UnsubscribeAtEnd(subscribed.Task, ended.Task, runGate);

        // Within Rx's trampoline, endless work such as Repeat() returns its subscription before it starts, and so can be stopped.
        Scheduler.CurrentThread.Schedule(LeaseScope.Bind(() => subscribed.SetResult(Subscribe(work, OnValue, ended))));
        return run;

        void OnValue(T value)
        {
            context.ReportProgress();
            Forward(value, target, runGate, isHeld, leaseLost);
        }
    }

    /// <summary>Ends the observer with the error, or with a completion if it is null.</summary>
    public void End(Exception? error)
    {
        if (!isClosed) observers.Run(() => DeliverEnd(() => observer.OnEnded(error)));
    }

    /// <summary>Forwards nothing more, and unsubscribes from the latest run, because the observer has unsubscribed.</summary>
    public void Close()
    {
        isClosed = true;
        runEnded?.TrySetResult(null);
    }

    private async Task UnsubscribeAtEnd(Task<IDisposable> subscribed, Task<Exception?> ended, Lock runGate)
    {
        var failure = await ended.ContinueInline();
        var subscription = await subscribed.ContinueInline();
        try
        {
            subscription.Dispose();
        }
        finally
        {
            await WaitForObserver(runGate).ContinueInline();
        }

        if (failure is not null) ExceptionDispatchInfo.Throw(failure);
    }

    /// <remarks>It waits on another thread, because this one may be within the observer, which has just unsubscribed.</remarks>
    private Task WaitForObserver(Lock runGate)
    {
        if (!runGate.IsHeldByCurrentThread && runGate.TryEnter())
        {
            runGate.Exit();
            return Task.CompletedTask;
        }

        var hasReturned = new TaskCompletionSource();
        observers.Run(() =>
        {
            runGate.EnterScope().Dispose();
            hasReturned.SetResult();
        });
        return hasReturned.Task;
    }

    private IDisposable Subscribe(Func<IObservable<T>> work, Action<T> onValue, TaskCompletionSource<Exception?> ended)
    {
        try
        {
            var values = work() ?? throw new InvalidOperationException(
                $"The work of {name} returned null: return Observable.Empty if there is nothing to do");
            return values.Subscribe(onValue, error => ended.TrySetResult(error), () => ended.TrySetResult(null));
        }
        catch (Exception failure)
        {
            ended.TrySetResult(failure);
            return Disposable.Empty;
        }
    }

    private void Forward(T value, IObserver<T> target, Lock runGate, Func<bool> isHeld, CancellationToken leaseLost)
    {
        lock (gate)
        {
            using var delivery = runGate.EnterScope();

            // After the lock, because the value may have waited there for the observer.
            if (!isHeld() || leaseLost.IsCancellationRequested || isClosed) return;

            var wasForwarding = isForwarding;
            isForwarding = true;
            callingObserver.Value = observer;
            target.OnNext(value);
            isForwarding = wasForwarding;
            if (!wasForwarding) callingObserver.Value = null;
            if (deferredEnd is { } end) DeliverEnd(end);
        }
    }

    /// <remarks>In virtual time, an observer that stops the node ends its own stream within <c>OnNext</c>. The end then waits.</remarks>
    private void DeliverEnd(Action end)
    {
        lock (gate)
        {
            deferredEnd = isForwarding ? end : null;
            if (!isForwarding) end();
        }
    }
}
