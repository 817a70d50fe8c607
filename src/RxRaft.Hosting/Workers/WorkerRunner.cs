using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Reactive;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>Carries out what the <see cref="WorkerSchedule"/> of one member decides. Thread-safe.</summary>
/// <remarks>Steps and effects run one at a time, on a thread that has brought an input. They never block.</remarks>
internal sealed class WorkerRunner : IDisposable
{
    /// <summary>Enough for a fail-over. Without a cluster, a longer wait would only delay the end of the process.</summary>
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan FirstRestartPause = TimeSpan.FromSeconds(1), MaxRestartPause = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<RunKey, string> runProblems = [];
    private readonly ConcurrentDictionary<int, PartitionWork> works = [];
    private readonly Dictionary<RunKey, Action> stops = [];
    private readonly SerialDisposable observation = new();
    private readonly AsyncSubject<Unit> left = new();
    private readonly IObserver<WorkerInput> inputs;
    private readonly WorkerServices services;
    private readonly GroupMember self;
    private readonly MemberKey key;
    private readonly int partitions;
    private LeaseHandle? lease;
    private volatile Exception? failure;
    private volatile string? memberProblem = "this process has not joined yet";
    private int lastWork;
    private bool isDelayLogged;

    public WorkerRunner(WorkerServices services, string group, int partitions, GroupMember self)
    {
        (this.services, this.partitions, this.self, key) = (services, partitions, self, new(group, self.Id));
        var steps = new Subject<WorkerInput>();
        steps.Scan(new WorkerSchedule(), (schedule, input) => schedule.Step(input)).Subscribe(step => step.Effects.ForEach(Execute));
        inputs = Observer.Synchronize(steps, preventReentrancy: true);
        inputs.OnNext(new WorkerInput.Started());
    }

    /// <summary>Emits when the member has left. Fails if the cluster has refused it, or its node has halted.</summary>
    public IObservable<Unit> Left => left;

    /// <summary>Says why this member does not do all its work at the moment; null if it does.</summary>
    public string? Problem => (runProblems.Values.Min(StringComparer.Ordinal) ?? memberProblem) is { } problem
        ? $"In the group '{key.Group}', {problem}"
        : null;

    /// <returns>Cancels the work.</returns>
    public IDisposable Add(PartitionWork work)
    {
        var number = Interlocked.Increment(ref lastWork);
        works[number] = work;
        inputs.OnNext(new WorkerInput.WorkAdded(number));
        return Disposable.Create(() => inputs.OnNext(new WorkerInput.WorkRemoved(number)));
    }

    public void Leave() => inputs.OnNext(new WorkerInput.LeaveRequested());

    /// <summary>Stops all work, and waits for nothing. The timers of the process end next.</summary>
    public void Dispose()
    {
        Leave();
        observation.Dispose();
        ReportLeft();
    }

    private void Execute(WorkerEffect effect)
    {
        switch (effect)
        {
            case WorkerEffect.Join(var epoch): _ = JoinAsync(epoch); break;
            case WorkerEffect.Observe(var epoch): Observe(epoch, lease!); break;
            case WorkerEffect.Report report: _ = ReportAsync(report); break;
            case WorkerEffect.Start(var run, var partition): Start(run, new(partition, run.Token, self), lease!); break;
            case WorkerEffect.Stop(var run): Stop(run); break;
            case WorkerEffect.EndWork(var work): EndWork(work); break;
            case WorkerEffect.Leave: _ = LeaveAsync(); break;
            default: throw Unreachable.Case(effect);
        }
    }

    private async Task JoinAsync(int epoch)
    {
        observation.Disposable = null;
        lease?.Dispose();
        try
        {
            var keeper = services.Leases;
            var added = lease = keeper.Add(_ => inputs.OnNext(new WorkerInput.LeaseHeld(epoch)), reason => OnLost(epoch, reason));
            var join = new WorkerCommand.Join(key, self.Value, partitions, added.Id, keeper.Lifetime, keeper.SeenToken);
            var result = await ProposeAsync(join).ContinueInline();
            if (result.Problem.Case is string problem) throw new InvalidOperationException(problem);

            isDelayLogged = false;
            added.Confirm();
            added.Hold(fencingToken: 0);
        }
        catch (Exception delay) when (delay is RaftRequestException or ResultLostException)
        {
            if (!isDelayLogged) services.Log(logger => logger.JoinDelayed(key.Group, delay.Message));
            memberProblem = $"this process cannot join: {delay.Message}";
            isDelayLogged = true;
            PostAfterPause(new WorkerInput.EpochEnded(epoch));
        }
        catch (ObjectDisposedException stopped) when (stopped.InnerException is null)
        {
            Leave();
        }
        catch (Exception refusal)
        {
            services.Log(logger => logger.JoinFailed(key.Group, refusal.Message));
            Fail(refusal);
        }
    }

    private void OnLost(int epoch, string reason)
    {
        memberProblem = $"the lease is lost: {reason}";
        inputs.OnNext(new WorkerInput.EpochEnded(epoch));
        services.Log(logger => logger.MemberLeaseLost(key.Group, reason));
    }

    private void Fail(Exception reason)
    {
        failure = reason;
        Leave();
    }

    /// <remarks>The first value is read after the join, so it has nothing from an earlier epoch.</remarks>
    private void Observe(int epoch, LeaseHandle held)
    {
        services.Log(logger => logger.GroupJoined(key.Group, key.Id));
        observation.Disposable = services.Observe(WorkersPart.Assignments, key, isTemporary: _ => true).Subscribe(OnAssigned, Fail, Leave);

        void OnAssigned(ImmutableList<Assignment> assignments)
        {
            if (!held.Lost.IsCancellationRequested) memberProblem = null;
            if (assignments is [.., var newest]) held.Hold(newest.Token);
            inputs.OnNext(new WorkerInput.Assigned(epoch, assignments));
        }
    }

    private async Task ReportAsync(WorkerEffect.Report report)
    {
        var command = new WorkerCommand.Report(key, report.Sequence, report.HasWork, new(report.Released.AsEnumerable()));
        if (await TryProposeAsync(command).ContinueInline()) inputs.OnNext(new WorkerInput.ReportEnded(report.Sequence, IsApplied: true));
        else PostAfterPause(new WorkerInput.ReportEnded(report.Sequence, IsApplied: false));
    }

    private void Start(RunKey run, OwnedPartition partition, LeaseHandle held)
    {
        var (work, stop, warning) = (works[run.Work], new CancellationTokenSource(), new SingleAssignmentDisposable());
        stops[run] = () =>
        {
            services.Threads.Run(() => LostTokens.CancelAndIgnoreFailures(stop));
            warning.Disposable = services.Scheduler.Schedule(services.Leases.Lifetime, ReportStuck);
        };
        services.WorkThreads.Run(() => _ = RunAsync(FirstRestartPause));

        async Task RunAsync(TimeSpan restartPause)
        {
            runProblems.TryRemove(run, out _);
            var outcome = await work.RunAsync(partition, held, stop.Token).ContinueInline();
            if (outcome.Case is not Exception error)
            {
                End();
                return;
            }

            // Work that is being stopped may fail in any way, such as with the cancellation of its database or a refused token.
            var isStopping = stop.IsCancellationRequested || held.Lost.IsCancellationRequested;
            var next = isStopping ? "while it was being stopped" : work.Restarts ? "and starts again" : "and stops on all partitions";
            services.Log(logger => logger.PartitionWorkFailed(error, partition.Number, key.Group, next));
            if (isStopping) End();
            else if (work.Restarts) RestartAfter(restartPause, error);
            else EndWith(error);
        }

        // A stop ends the pause. The next run then returns at once.
        void RestartAfter(TimeSpan pause, Exception error)
        {
            runProblems[run] = $"the work on partition {partition.Number} has failed with {error.GetType().Name}";
            Observable.Timer(pause, services.Scheduler).TakeUntil(stop.Token).Subscribe(
                _ => { }, onCompleted: () => services.WorkThreads.Run(() => _ = RunAsync(Durations.Min(2 * pause, MaxRestartPause))));
        }

        void EndWith(Exception error)
        {
            work.RecordFailure(error);
            inputs.OnNext(new WorkerInput.WorkRemoved(run.Work));
            End();
        }

        void End()
        {
            warning.Dispose();
            runProblems.TryRemove(run, out _);
            inputs.OnNext(new WorkerInput.RunEnded(run));
        }

        void ReportStuck()
        {
            runProblems[run] = $"the work on partition {partition.Number} does not end although its token is cancelled";
            if (warning.IsDisposed) runProblems.TryRemove(run, out _);      // it has ended just now
            else services.Log(logger => logger.PartitionWorkStuck(partition.Number, key.Group));
        }
    }

    private void Stop(RunKey run)
    {
        if (stops.Remove(run, out var stop)) stop();
    }

    private void EndWork(int number)
    {
        if (works.TryRemove(number, out var work)) services.Threads.Run(() => work.End(failure));
    }

    /// <remarks>If the command does not arrive, the lease expires.</remarks>
    private async Task LeaveAsync()
    {
        observation.Dispose();
        lease?.Dispose();
        using (services.Scheduler.Schedule(LeaveTimeout, ReportLeft))
            await TryProposeAsync(new WorkerCommand.Leave(key)).ContinueInline();
        ReportLeft();
    }

    private void ReportLeft() => services.Threads.Run(() =>
    {
        left.OnNext(Unit.Default);
        if (failure is null) left.OnCompleted();
        else left.OnError(failure);
    });

    private void PostAfterPause(WorkerInput input) => services.Scheduler.Schedule(WorkerServices.RetryPause, () => inputs.OnNext(input));

    private Task<WorkerResult> ProposeAsync(WorkerCommand command) => services.Client.ProposeAsync(command).CompleteOn(services.Scheduler);

    private async Task<bool> TryProposeAsync(WorkerCommand command)
    {
        try
        {
            await ProposeAsync(command).ContinueInline();
            return true;
        }
        catch (Exception)
        {
            return false;
        }
    }
}
