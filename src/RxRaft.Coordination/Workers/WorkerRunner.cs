using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Linq;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Coordination;

/// <summary>Work that runs on each partition of a member.</summary>
/// <param name="Run">Gets the context of the execution, and a token that stops it.</param>
/// <param name="OnEnded">Called once, after the last execution: with the reason if the member's node has halted, or with null.</param>
/// <param name="ReportsProgress">See <see cref="Supervisor.ReportsProgress"/>.</param>
internal sealed record PartitionWork(Func<PartitionContext, CancellationToken, Task> Run, Action<Exception?> OnEnded, bool ReportsProgress);

/// <summary>Carries out what the <see cref="WorkerSchedule"/> of a process decides. Thread-safe.</summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage("Design", "CA1001", Justification = "Runs may end after the host, and need the runner")]
internal sealed class WorkerRunner
{
    private readonly ConcurrentDictionary<Guid, AsyncSubject<Unit>> departures = [];
    private readonly ConcurrentDictionary<int, PartitionWork> works = [];
    private readonly ConcurrentDictionary<ExecutionKey, WorkExecution> runs = [];
    private readonly ReducerRunner<WorkerSchedule, WorkerInput, WorkerEffect> runner;
    private readonly WorkerServices services;
    private readonly IObservable<int> epochs;
    private volatile LeaseHandle? lease;
    private volatile Exception? failure;
    private int lastWork;

    public WorkerRunner(WorkerServices services)
    {
        this.services = services;
        runner = new(services.Scheduler, () => services.Now, new(), static () => new WorkerInput.Tick(), Perform);

        // On another thread, because the end of a lease or an observation takes other locks.
        var latest = new BehaviorSubject<int>(State.Epoch);
        runner.States.Select(state => state.Epoch).DistinctUntilChanged().Subscribe(latest);
        epochs = latest.DeliverLatestOn(services.Threads);
    }

    public WorkerSchedule State => runner.State;

    /// <param name="healthCheck">See <see cref="WorkOptions.HealthCheck"/>.</param>
    /// <returns>Emits when the member has left. Fails if its node has halted.</returns>
    public IObservable<Unit> Join(string group, int partitions, GroupMember member, string? healthCheck = null, bool startsOnce = false)
    {
        var left = departures[member.Id] = new();
        runner.Step(new WorkerInput.Joined(member.Id, group, member.Value, partitions, healthCheck, startsOnce));
        return left;
    }

    /// <returns>Cancels the work.</returns>
    public IDisposable Add(Guid member, PartitionWork work)
    {
        var number = Interlocked.Increment(ref lastWork);
        works[number] = work;
        runner.Step(new WorkerInput.WorkAdded(member, number, work.ReportsProgress));
        return Disposable.Create(() => runner.Step(new WorkerInput.WorkRemoved(member, number)));
    }

    public void Leave(Guid member) => runner.Step(new WorkerInput.LeaveRequested(member));

    /// <summary>Stops all work, and waits for nothing. The timers of the process end next.</summary>
    public void Stop()
    {
        runner.Step(new WorkerInput.Ended());
        foreach (var member in departures.Keys) EndMember(member);
    }

    private static Obstacle ToObstacle(Exception cause) =>
        new(cause.Message, IsRefusal: cause is LeaseRefusedException or RaftRequestException { Cause: RejectionCause.NotAllowed });

    private IObservable<WorkerInput> Perform(WorkerEffect effect) => effect switch
    {
        WorkerEffect.HoldLease when OpenApiBuild.IsRunning => Effects<WorkerInput>.None,      // without a lease, no work runs
        WorkerEffect.HoldLease(var epoch) => HoldLease(epoch).TakeUntil(EndOf(epoch)).Catch<WorkerInput, Exception>(End),
        WorkerEffect.Observe(var epoch, var id) => Observe(epoch, id, lease!).TakeUntil(EndOf(epoch)).Catch<WorkerInput, Exception>(End),
        WorkerEffect.WatchHealth(var member, var check) => WatchHealth(member, check),
        WorkerEffect.Report report => Report(report),
        WorkerEffect.Start(var run, var supervisor) => Start(run, supervisor, lease!),
        WorkerEffect.Cancel(var run, var reason) => Cancel(run, reason),
        WorkerEffect.EndWork(var work) => RunElsewhere(() => EndWork(work)),
        WorkerEffect.EndMember(var member, var delay) => delay == TimeSpan.Zero
            ? Effects<WorkerInput>.Run(() => EndMember(member))
            : Observable.Timer(delay, services.Scheduler).SelectMany(Effects<WorkerInput>.Run(() => EndMember(member))),
        WorkerEffect.Log line => RunElsewhere(() => services.Logger.Write(line)),
    };

    private IObservable<int> EndOf(int epoch) => epochs.Where(current => current != epoch);

    private IObservable<WorkerInput> RunElsewhere(Action action) => Effects<WorkerInput>.Run(() => services.Threads.Run(action));

    /// <summary>A node or client that was disposed only ends the members. One that has halted fails them.</summary>
    private IObservable<WorkerInput> End(Exception reason)
    {
        if (reason is not ObjectDisposedException { InnerException: null }) failure ??= reason;
        return Observable.Return(new WorkerInput.Ended());
    }

    private IObservable<WorkerInput> HoldLease(int epoch) => services.Leases.Hold().Select(WorkerInput (change) =>
    {
        if (change.LossReason is not { } reason) return new WorkerInput.LeaseHeld(epoch, (lease = change.Handle).Lease);

        return change.Handle.Failure switch
        {
            null => new WorkerInput.LeaseLost(epoch, reason),
            var cause when cause is LeaseRefusedException || RequestRetries.IsTemporary(cause) =>
                new WorkerInput.LeaseFailed(epoch, ToObstacle(cause)),
            var halt => throw halt,
        };
    });

    private IObservable<WorkerInput> Observe(int epoch, LeaseId id, LeaseHandle held) => Observable.Create<WorkerInput>(observer => services
        .Observe(WorkerQueries.Assignments, id, cause => observer.OnNext(new WorkerInput.ObservationFailed(epoch, ToObstacle(cause))))
        .Do(view =>
        {
            if (view.IsRevoked) services.Leases.Step(new LeaseInput.Ended(id.Number, LeaseTable.EndedText));
            else held.Acknowledge(view.Token);
        })
        .Where(view => !view.IsRevoked)
        .Select(WorkerInput (view) => new WorkerInput.Assigned(epoch, view.Members))
        .Concat(Observable.Defer(() => End(new ObjectDisposedException(nameof(RaftWorkers)))))
        .Subscribe(observer));

    private IObservable<WorkerInput> WatchHealth(Guid member, string check) => departures.TryGetValue(member, out var left)
        ? services.HealthChecks.Observe(check)
            .TakeUntil(left.Materialize())
            .Select(isHealthy => new WorkerInput.HealthChanged(member, isHealthy))
        : Effects<WorkerInput>.None;

    private IObservable<WorkerInput> Report(WorkerEffect.Report report)
    {
        var node = services.Host?.Running?.Node.Id.Value ?? 0;
        return services.Cluster.Propose(new WorkerCommand.Report(report.Lease, report.Sequence, node, report.Members, report.Partitions))
            .Select(WorkerInput (result) => result.Problem.Case is string problem
                ? new WorkerInput.ReportFailed(report.Sequence, new(problem, IsRefusal: true))
                : new WorkerInput.ReportApplied(report.Sequence, result.Refusals))
            .Catch((Exception cause) => RequestRetries.IsTemporary(cause)
                ? Observable.Return(new WorkerInput.ReportFailed(report.Sequence, ToObstacle(cause)))
                : End(cause));
    }

    private IObservable<WorkerInput> Start(ExecutionKey key, Supervisor supervisor, LeaseHandle held)
    {
        var (member, work) = (State.Members[key.Member], works[key.Work]);
        var name = member.Partitions == 1 ? $"'{member.Key.Group}'" : $"partition {key.Partition} in the group '{member.Key.Group}'";
        var log = services.CreateExecutionLog(member.Key.Group, name, "the cluster has assigned it here");
        var resource = PartitionFence.GetResource(member.Key.Group, key.Partition);
        var runLease = new ExecutionLease(() => !held.Lost.IsCancellationRequested, held.LostSource.Token)
        {
            ForCommands = services.Leases.CreateHeldLease(resource, (long)supervisor.Token),
        };
        var run = runs[key] = new(supervisor, (context, stop) => work.Run(new(key.Partition, context), stop), runLease, log);

        // The work may block for ever, so it must not take the threads that its cancellation needs.
        return run.Start(services.Threads.Handlers.Run)
            .Finally(() => runs.TryRemove(KeyValuePair.Create(key, run)))
            .Select(input => new WorkerInput.RunChanged(key, input));
    }

    private IObservable<WorkerInput> Cancel(ExecutionKey key, string reason)
    {
        runs.GetValueOrDefault(key)?.Cancel(reason, stop => services.Threads.Run(() => LostTokens.CancelAndIgnoreFailures(stop)));
        return Effects<WorkerInput>.None;
    }

    private void EndWork(int number)
    {
        if (works.TryRemove(number, out var work)) work.OnEnded(failure);
    }

    private void EndMember(Guid id)
    {
        if (!departures.TryRemove(id, out var left)) return;

        services.Threads.Run(() =>
        {
            left.OnNext(Unit.Default);
            left.OnEnded(failure);
        });
    }
}
