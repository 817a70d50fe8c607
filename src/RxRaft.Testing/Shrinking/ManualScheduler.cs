using System.Collections.Generic;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;

namespace RxRaft.Testing;

/// <summary>A scheduler that runs its actions only in <see cref="RunAll"/>.</summary>
/// <remarks>Its time never advances, so it ignores delayed actions.</remarks>
internal sealed class ManualScheduler : IVirtualScheduler
{
    private readonly Queue<Action> pendingActions = new();

    public DateTimeOffset Now => DateTimeOffset.UnixEpoch;

    /// <summary>Runs all pending actions, including those that they schedule.</summary>
    public void RunAll()
    {
        while (pendingActions.TryDequeue(out var action)) action();
    }

    public IDisposable Schedule<TState>(TState state, Func<IScheduler, TState, IDisposable> action)
    {
        var subscription = new SingleAssignmentDisposable();
        pendingActions.Enqueue(() =>
        {
            if (!subscription.IsDisposed) subscription.Disposable = action(this, state);
        });
        return subscription;
    }

    public IDisposable Schedule<TState>(TState state, TimeSpan dueTime, Func<IScheduler, TState, IDisposable> action) =>
        Disposable.Empty;

    public IDisposable Schedule<TState>(
        TState state, DateTimeOffset dueTime, Func<IScheduler, TState, IDisposable> action) => Disposable.Empty;
}
