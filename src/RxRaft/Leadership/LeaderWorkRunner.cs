using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Reflection;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Runs the work that a node does only while it is the leader. The work is a task or an observable.</summary>
/// <param name="leases">The node's lease.</param>
/// <param name="scheduler">Starts tasks.</param>
/// <param name="observers">Subscribes to observables, and unsubscribes.</param>
/// <param name="cancel">Cancels the token of the work at once. Its callbacks may run later.</param>
internal sealed class LeaderWorkRunner(
    LeaseTracker leases, IScheduler scheduler, ObserverScheduler observers, Action<CancellationTokenSource> cancel)
{
    private readonly Lock gate = new();
    private readonly OrderedDictionary<MethodInfo, string> failures = [];       // by the application's code, until that is added again
    private Seq<LeaderWorkItem> workItems = [];
    private bool isStopped;
    private Exception? haltReason;

    /// <summary>Whether the calling code is part of this work.</summary>
    public bool IsCaller
    {
        get
        {
            lock (gate) return workItems.Exists(workItem => workItem.IsCaller);
        }
    }

    /// <summary>Runs work in every lease, until it fails, the node stops or the token is cancelled.</summary>
    /// <param name="name"><inheritdoc cref="LeaderWorkItem.Name" path="/summary"/></param>
    /// <param name="keepsFailing"><inheritdoc cref="LeaderWorkItem.KeepsFailing" path="/summary"/></param>
    public async Task Run(
        string name, Func<Term, CancellationToken, Task> work, Func<bool> keepsFailing, CancellationToken cancellationToken)
    {
        var workItem = Add(
            name, work.Method, keepsFailing, isObserverCalling: static () => false,
            (lease, leaseLost) => work(lease.Term, leaseLost), run => scheduler.Schedule(run), _ => { }, cancellationToken);
        using var cancellation = cancellationToken.Register(() => workItem.Stop(error: null));
        await workItem.Completion.ConfigureAwait(false);
    }

    /// <summary>Subscribes to work in every lease, and forwards its values, until it fails or the node stops.</summary>
    /// <remarks>The observers of the result must not throw: see <see cref="ObserverGuard"/>.</remarks>
    public IObservable<T> Observe<T>(Func<Term, IObservable<T>> work) => Observable.Create<T>(observer =>
    {
        var forwarder = new WorkForwarder<T>("WhileLeader", observer, observers);
        var workItem = Add(
            "WhileLeader", work.Method, keepsFailing: static () => false, () => forwarder.IsObserverCalling,
            (lease, leaseLost) => forwarder.Run(() => work(lease.Term), () => leases.IsHeld(lease), leaseLost),
            observers.Run, forwarder.End, CancellationToken.None);
        return () =>
        {
            forwarder.Close();
            using var scope = observers.EnterNode();
            workItem.Stop(error: null);
        };
    });

    /// <summary>Returns what the work is doing now.</summary>
    public LeaderWorkSample TakeSample()
    {
        lock (gate)
            return new(
                [.. workItems.Choose(item => Optional(item.CancelledRun).Map(run => new CancelledWork(item.Name, run)))],
                [.. workItems.Filter(item => item.KeepsFailing()).Map(item => item.Name)],
                failures.Values.LastOrDefault());
    }

    /// <summary>Cancels all work, also that which is added later.</summary>
    /// <returns>Completes when all work has returned, except for work that calls this method itself.</returns>
    public Task Stop(Exception? error)
    {
        Seq<LeaderWorkItem> all;
        lock (gate)
        {
            if (!isStopped) haltReason = error;
            isStopped = true;
            all = workItems;
            foreach (var workItem in all) workItem.IsStoppingNode |= workItem.IsCaller;
        }

        using (observers.EnterNode())
            foreach (var workItem in all) workItem.Stop(error);

        // Work that stops the node must wait neither for itself, nor for other work that does the same.
        var awaited = all.Exists(workItem => workItem.IsCaller) ? all.Filter(workItem => !workItem.IsStoppingNode) : all;
        return Task.WhenAll(awaited.Map(workItem => workItem.Completion).Strict());
    }

    private LeaderWorkItem Add(
        string name, MethodInfo code, Func<bool> keepsFailing, Func<bool> isObserverCalling,
        Func<Lease, CancellationToken, Task> work, Action<Action> start, Action<Exception?> onEnded, CancellationToken cancellationToken)
    {
        var watch = new SingleAssignmentDisposable();
        LeaderWorkItem? workItem = null;
        workItem = new(work, start, leases, cancel, error =>
        {
            watch.Dispose();
            lock (gate)
            {
                workItems = workItems.Filter(other => other != workItem).Strict();

                // Without the message, which could quote data: a health check shows this text.
                if (error is not null) failures[code] = $"The work of {name} has failed with {error.GetType().Name}";
            }

            onEnded(error);
        })
        {
            Name = name,
            KeepsFailing = keepsFailing,
            IsObserverCalling = isObserverCalling,
        };

        bool isTooLate;
        lock (gate)
        {
            workItems = workItems.Add(workItem);
            failures.Remove(code);
            isTooLate = isStopped;
        }

        if (isTooLate) workItem.Stop(haltReason);
        else if (!cancellationToken.IsCancellationRequested) watch.Disposable = leases.Watch(workItem.OnLeaseChanged);
        return workItem;
    }
}
