using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>Work that runs on each partition of a member.</summary>
/// <param name="Run">Gets the partition, a function that says whether the lease is still held, and a token that stops it.</param>
/// <param name="OnEnded">Called once, after the last run: with the reason if the member's node has halted, otherwise with null.</param>
internal sealed record PartitionWork(Func<OwnedPartition, Func<bool>, CancellationToken, Task> Run, Action<Exception?> OnEnded)
{
    /// <summary>Asked after a run has failed: see <see cref="SupervisorInput.Failed"/>.</summary>
    public Func<Option<bool>> HasMadeProgress { get; init; } = () => None;
}

/// <summary>Carries out what the <see cref="WorkerSchedule"/> of one member decides. Thread-safe.</summary>
internal sealed class WorkerRunner : IDisposable
{
    private const string UnhealthyText = "this process gets fewer partitions, because work has failed here and runs elsewhere";

    /// <summary>Enough for a fail-over. Without a cluster, a longer wait would only delay the end of the process.</summary>
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<int, PartitionWork> works = [];
    private readonly ConcurrentDictionary<RunKey, WorkRun> runs = [];
    private readonly SerialDisposable observation = new();
    private readonly AsyncSubject<Unit> left = new();
    private readonly ReducerRunner<WorkerSchedule, WorkerInput, WorkerEffect> runner;
    private readonly WorkerServices services;
    private readonly GroupMember self;
    private readonly MemberKey key;
    private readonly int partitions;
    private LeaseHandle? lease;
    private volatile Exception? failure;
    private volatile string? memberProblem = "this process has not joined yet";
    private int lastWork;
    private bool? wasRefused;       // null unless the last join has failed

    public WorkerRunner(WorkerServices services, string group, int partitions, GroupMember self)
    {
        (this.services, this.partitions, this.self, key) = (services, partitions, self, new(group, self.Id));
        runner = new(services.Scheduler, () => services.Leases.Now, new(), static () => new WorkerInput.Tick(), Execute);
        runner.Step(new WorkerInput.Tick());
    }

    /// <summary>Emits when the member has left. Fails if its node has halted.</summary>
    public IObservable<Unit> Left => left;

    /// <summary>Says why this member does not do all its work at the moment; null if it does.</summary>
    public string? Problem => (FindRunProblem() ?? memberProblem) is { } problem ? $"In the group '{key.Group}', {problem}" : null;

    /// <inheritdoc cref="Supervisor.GetStoppingTime"/>
    public TimeSpan LongestStoppingTime => runner.State.GetSupervisors()
        .Fold(TimeSpan.Zero, (longest, one) => Durations.Max(longest, one.Supervisor.GetStoppingTime(services.Leases.Now)));

    /// <returns>Cancels the work.</returns>
    public IDisposable Add(PartitionWork work)
    {
        var number = Interlocked.Increment(ref lastWork);
        works[number] = work;
        runner.Step(new WorkerInput.WorkAdded(number));
        return Disposable.Create(() => runner.Step(new WorkerInput.WorkRemoved(number)));
    }

    public void Leave() => runner.Step(new WorkerInput.LeaveRequested());

    /// <summary>Stops all work, and waits for nothing. The timers of the process end next.</summary>
    public void Dispose()
    {
        Leave();
        observation.Dispose();
        ReportLeft();
    }

    private string? FindRunProblem() => runner.State.GetSupervisors().AsEnumerable()
        .OrderByDescending(one => one.Supervisor.Health)
        .Select(one => one.Supervisor switch
        {
            { Health: WorkHealth.Stuck } => $"the work on partition {one.Partition} does not end although its token is cancelled",
            { Health: not WorkHealth.Working, Failures.Case: FailureStreak failures } =>
                $"the work on partition {one.Partition} has failed with {failures.Error}",
            _ => null,
        })
        .FirstOrDefault(problem => problem is not null);

    /// <remarks>Requests are deferred, because the thread that submits one may have to run a step of its node.</remarks>
    private void Execute(WorkerEffect effect)
    {
        switch (effect)
        {
            case WorkerEffect.Join join: BeginJoin(join); break;
            case WorkerEffect.Observe(var epoch): Observe(epoch, lease!); break;
            case WorkerEffect.Report report: runner.Defer(() => _ = ReportAsync(report)); break;
            case WorkerEffect.Start(var run, var token): Start(run, new(run.Partition, token, self), lease!); break;
            case WorkerEffect.Cancel(var run): runs.GetValueOrDefault(run)?.Cancel(CancelOnOtherThread); break;
            case WorkerEffect.WarnOfStuckRun(var run): services.Log(logger => logger.PartitionWorkStuck(run.Partition, key.Group)); break;
            case WorkerEffect.EndWork(var work): EndWork(work); break;
            case WorkerEffect.Leave: runner.Defer(() => _ = LeaveAsync()); break;
            default: throw Unreachable.Case(effect);
        }
    }

    private void BeginJoin(WorkerEffect.Join join)
    {
        observation.Disposable = null;
        lease?.Dispose();
        try
        {
            var epoch = join.Epoch;
            var added = lease = services.Leases.Add(_ => runner.Step(new WorkerInput.LeaseHeld(epoch)), reason => OnLost(epoch, reason));
            runner.Defer(() => _ = JoinAsync(join, added));
        }
        catch (ObjectDisposedException)
        {
            Leave();
        }
    }

    private async Task JoinAsync(WorkerEffect.Join join, LeaseHandle added)
    {
        try
        {
            var keeper = services.Leases;
            var command = new WorkerCommand.Join(key, self.Value, partitions, added.Id, keeper.Lifetime, keeper.SeenToken)
            {
                Process = keeper.Process,
                Running = new(join.Running.AsEnumerable()),
            };
            var result = await ProposeAsync(command).ContinueInline();
            if (result.Problem.Case is string problem)
            {
                OnJoinFailed(join.Epoch, problem, isRefused: true);
                return;
            }

            wasRefused = null;
            added.Confirm();
            added.Hold(fencingToken: 0);
        }
        catch (Exception delay) when (delay is RaftRequestException or ResultLostException)
        {
            OnJoinFailed(join.Epoch, delay.Message, isRefused: delay is RaftRequestException { Cause: RejectionCause.NotAllowed });
        }
        catch (ObjectDisposedException stopped) when (stopped.InnerException is null)
        {
            Leave();
        }
        catch (Exception halt)
        {
            Fail(halt);
        }
    }

    /// <remarks>The member also retries after a refusal. An exception would stop the host, and with it perhaps a needed voter.</remarks>
    private void OnJoinFailed(int epoch, string problem, bool isRefused)
    {
        memberProblem = $"this process cannot join: {problem}";
        if (wasRefused != isRefused)
            services.Log(isRefused ? logger => logger.JoinRefused(key.Group, problem) : logger => logger.JoinDelayed(key.Group, problem));
        wasRefused = isRefused;
        runner.Step(new WorkerInput.JoinFailed(epoch, isRefused));
    }

    private void OnLost(int epoch, string reason)
    {
        memberProblem = $"the lease is lost: {reason}";
        runner.Step(new WorkerInput.LeaseLost(epoch));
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
        var standing = MemberStanding.Ready;
        var subscription = new SingleAssignmentDisposable();
        observation.Disposable = subscription;
        var views = services.Observe(WorkersPart.Assignments, key, isTemporary: _ => true);
        runner.Defer(() => subscription.Disposable = views.Subscribe(OnView, Fail, Leave));

        void OnView(MemberView view)
        {
            if (!held.Lost.IsCancellationRequested) memberProblem = view.Standing == MemberStanding.Unhealthy ? UnhealthyText : null;
            if (view.Standing != standing && Explain(view.Standing) is { } text)
                services.Log(logger => logger.ShareWithheld(key.Group, text));
            standing = view.Standing;
            held.Hold(view.Token);
            runner.Step(new WorkerInput.Assigned(epoch, toSeq(view.Assignments).Strict()));
        }
    }

    private string? Explain(MemberStanding standing) => standing switch
    {
        MemberStanding.Unhealthy => UnhealthyText,
        MemberStanding.OtherNumber => TextFormat.Invariant($"this process waits until most members ask for its {partitions} partitions"),
        MemberStanding.Waiting => "this process waits, because members have died soon after their start, or its node is leaving",
        _ => null,
    };

    private async Task ReportAsync(WorkerEffect.Report report)
    {
        if (report.Health.Filter(change => change.Health == WorkHealth.Failing).Count is > 0 and var count)
            services.Log(logger => logger.PartitionsKeepFailing(count, key.Group));

        var command = new WorkerCommand.Report(key, report.Sequence, report.HasWork, new(report.Released.AsEnumerable()))
        {
            Health = new(report.Health.AsEnumerable()),
            Node = services.Host?.Running?.Node.Id.Value ?? 0,
        };
        runner.Step(new WorkerInput.ReportEnded(report.Sequence, IsApplied: await TryProposeAsync(command).ContinueInline()));
    }

    private void Start(RunKey runKey, OwnedPartition partition, LeaseHandle held)
    {
        var work = works[runKey.Work];
        var run = runs[runKey] = new(stop => work.Run(partition, IsHeld, stop), IsHeld, LogFailure, OnEnded);
        services.WorkThreads.Run(run.Begin);

        bool IsHeld() => !held.Lost.IsCancellationRequested;

        void LogFailure(Exception error, bool isStopping) => services.Log(logger =>
        {
            logger.WorkFailed(error, TextFormat.Invariant($"partition {partition.Number} in the group '{key.Group}'"), isStopping);
            if (!isStopping) services.CountFailure(key.Group);
        });

        void OnEnded(SupervisorInput outcome)
        {
            if (outcome is SupervisorInput.Failed failed) outcome = failed with { HasMadeProgress = work.HasMadeProgress() };
            runs.TryRemove(runKey, out _);
            runner.Step(new WorkerInput.RunEnded(runKey, outcome));
        }
    }

    private void CancelOnOtherThread(CancellationTokenSource stop) => services.Threads.Run(() => LostTokens.CancelAndIgnoreFailures(stop));

    private void EndWork(int number)
    {
        if (works.TryRemove(number, out var work)) services.Threads.Run(() => work.OnEnded(failure));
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

    private Task<WorkerResult> ProposeAsync(WorkerCommand command) =>
        services.Client.ProposeInternalAsync(command).CompleteOn(services.Scheduler);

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
