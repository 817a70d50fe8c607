using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>What all leader work of a node shares.</summary>
/// <param name="Leases">The node's lease.</param>
/// <param name="Timers">Ends the backoffs before restarts. It must not run code of the application.</param>
/// <param name="Now">The node's application clock.</param>
/// <param name="Cancel">Cancels the token of the work at once. Its callbacks may run later.</param>
/// <param name="CreateLog">Gets the name of the work with its term.</param>
internal sealed record LeaderWorkServices(
    LeaseTracker Leases, IScheduler Timers, Func<MonotonicTime> Now, Action<CancellationTokenSource> Cancel,
    Func<string, ExecutionLog> CreateLog, Func<ClusterIdentity> GetCluster);

/// <summary>Runs the work that a node does only while it is the leader. The work is a task or an observable.</summary>
/// <param name="scheduler">Starts tasks.</param>
/// <param name="observers">Subscribes to observables, and unsubscribes.</param>
/// <param name="report">Submits an input to the node.</param>
internal sealed class LeaderWorkRunner(
    LeaderWorkServices services, IScheduler scheduler, ObserverScheduler observers, Action<Input> report, WorkTracker tracker)
{
    private readonly Lock gate = new(), alarmGate = new();
    private Seq<LeaderWorkItem> workItems = [];
    private string? failingAlarm, stuckAlarm;
    private bool isStopped;
    private Exception? haltReason;

    /// <summary>Whether the calling code is part of this work.</summary>
    public bool IsCaller => WorkItems.Exists(workItem => workItem.IsCaller);

    /// <inheritdoc cref="Supervisor.GetStoppingTime"/>
    public TimeSpan LongestStoppingTime =>
        WorkItems.Fold(TimeSpan.Zero, (longest, item) => Durations.Max(longest, item.Supervisor.GetStoppingTime(services.Now())));

    private Seq<LeaderWorkItem> WorkItems
    {
        get
        {
            lock (gate) return workItems;
        }
    }

    /// <summary>Runs work in every lease, until the node stops or the token is cancelled.</summary>
    /// <param name="name">Names the work in alarms and logs.</param>
    /// <param name="progressTimeout">See <see cref="LeaderWork.ProgressTimeout"/>.</param>
    public async Task Run(
        string name, Func<WorkContext, CancellationToken, Task> work, TimeSpan? progressTimeout, CancellationToken cancellationToken)
    {
        var task = new LeaderWork(name, work, run => scheduler.Schedule(run), static () => false) { ProgressTimeout = progressTimeout };
        var workItem = Add(task, _ => { }, cancellationToken);
        using var cancellation = cancellationToken.Register(() => workItem.Stop(error: null));
        await workItem.Completion.ConfigureAwait(false);
    }

    /// <summary>Subscribes to work in every lease, and forwards its values, until the node stops.</summary>
    /// <remarks>The observers of the result must not throw: see <see cref="ObserverGuard"/>.</remarks>
    public IObservable<T> Observe<T>(Func<WorkContext, IObservable<T>> work) => Observable.Create<T>(observer =>
    {
        var forwarder = new WorkForwarder<T>("WhileLeader", observer, observers);
        var workItem = Add(new("WhileLeader", Run, observers.Run, () => forwarder.IsObserverCalling), forwarder.End, default);
        return () =>
        {
            forwarder.Close();
            using var scope = observers.EnterNode();
            workItem.Stop(error: null);
        };

        Task Run(WorkContext context, CancellationToken leaseLost)
        {
            var term = Term.FromFencingToken(context.FencingToken);
            return forwarder.Run(() => work(context), context, () => services.Leases.IsHeld(term), leaseLost);
        }
    });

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

    private LeaderWorkItem Add(LeaderWork work, Action<Exception?> onEnded, CancellationToken cancellationToken)
    {
        var watch = new SingleAssignmentDisposable();
        LeaderWorkItem? workItem = null;
        var id = WorkId.OfLeader(work.Name);
        workItem = new(work with { Run = (context, lost) => tracker.RunAsync(id, () => work.Run(context, lost)) }, services)
        {
            // On another thread, because this one may be ending the lease, and must not run a step of the node within that.
            OnHealthChanged = () => services.Timers.Schedule(UpdateAlarms),
            OnEnded = error =>
            {
                watch.Dispose();
                lock (gate) workItems = workItems.Filter(other => other != workItem).Strict();
                onEnded(error);
            },
        };

        bool isTooLate;
        lock (gate)
        {
            workItems = workItems.Add(workItem);
            isTooLate = isStopped;
        }

        if (isTooLate) workItem.Stop(haltReason);
        else if (!cancellationToken.IsCancellationRequested) watch.Disposable = services.Leases.Watch(workItem.OnLeaseChanged);
        return workItem;
    }

    private void UpdateAlarms()
    {
        // Reported within the lock, so that the node gets the changes in their order.
        lock (alarmGate)
        {
            UpdateAlarm(AlarmKind.LeaderWorkFailing, item => item.Failing, ref failingAlarm);
            UpdateAlarm(AlarmKind.LeaderWorkStuck, item => item.Stuck, ref stuckAlarm);
        }
    }

    private void UpdateAlarm(AlarmKind kind, Func<LeaderWorkItem, string?> getProblem, ref string? reported)
    {
        var problems = WorkItems.AsEnumerable().Select(getProblem).OfType<string>().Distinct().ToList();
        var text = problems is [] ? null : string.Join(". ", problems);
        if (text == reported) return;

        reported = text;
        report(new Input.AlarmChanged(kind, Optional(text)));
    }
}
