using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Carries out what the <see cref="Supervisor"/> of one piece of leader work decides. Thread-safe.</summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage("Design", "CA1001", Justification = "It disposes of its runner when the work has ended")]
internal sealed class LeaderWorkItem
{
    private static readonly AsyncLocal<LeaderWorkItem?> Current = new();

    private readonly Lock gate = new();
    private readonly TaskCompletionSource completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ReducerRunner<Supervisor, SupervisorInput, SupervisorEffect> runner;
    private readonly LeaderWorkServices services;
    private readonly LeaderWork work;
    private WorkExecution? run;
    private volatile CancellationTokenSource? leaseLost;
    private (string?, string?) reportedProblems;
    private Exception? error;
    private volatile Thread? startingThread;
    private volatile bool isStopped;

    public LeaderWorkItem(LeaderWork work, LeaderWorkServices services)
    {
        (this.work, this.services) = (work, services);
        var start = new Supervisor(ReportsProgress: work.ProgressTimeout is not null);
        runner = new(services.Timers, services.Now, start, static () => new SupervisorInput.Tick(), Perform);
        runner.States.Subscribe(OnState);
    }

    /// <summary>Called on any thread when <see cref="Failing"/> or <see cref="Stuck"/> has changed.</summary>
    public required Action OnHealthChanged { get; init; }

    /// <summary>Called once, on any thread, with the exception of <see cref="Completion"/> or null.</summary>
    public required Action<Exception?> OnEnded { get; init; }

    /// <summary>Whether this work has called for the end of its node, and so may be waiting for other work.</summary>
    public bool IsStoppingNode { get; set; }

    /// <summary>Completes after <see cref="Stop"/>, when the last execution has returned.</summary>
    public Task Completion => completion.Task;

    /// <summary>Whether the calling code is part of this work. It must then not wait for <see cref="Completion"/>.</summary>
    /// <remarks>The code of a user who awaits a value of the work has a context of its own, so the thread counts, too.</remarks>
    public bool IsCaller => Current.Value == this || startingThread == Thread.CurrentThread || work.IsObserverCalling();

    public Supervisor Supervisor => runner.State;

    /// <summary>The text for <see cref="AlarmKind.LeaderWorkFailing"/>; null if there is no reason for it.</summary>
    public string? Failing => runner.State is { Token.IsSome: true, Failures.Case: FailureStreak streak }
        && FailureStreak.NeedsAlarm(streak.Count, streak.Last - streak.Since)
            ? $"The work of {work.Name} keeps failing with {streak.Error}: the log has its exceptions"
            : null;

    /// <summary>The text for <see cref="AlarmKind.LeaderWorkStuck"/>; null if there is no reason for it.</summary>
    public string? Stuck => runner.State.IsStuck
        ? $"The work of {work.Name} still runs 10 s after its cancellation, and this node cannot start it again: "
            + "pass its token to every call, and restart the process"
        : null;

    /// <summary>
    /// Called when a lease begins, and with null when it ends. The token of the execution is cancelled when this returns.
    /// </summary>
    public void OnLeaseChanged(Lease? lease)
    {
        lock (gate)
        {
            if (lease is null) runner.Step(new SupervisorInput.Withdrawn());
            else if (!isStopped) runner.Step(new SupervisorInput.Granted(lease.Term.ToFencingToken()));
            if (lease is null && Interlocked.Exchange(ref leaseLost, null) is { } lost) services.Cancel(lost);
        }
    }

    /// <summary>
    /// Cancels the current execution. When it has returned, <see cref="Completion"/> completes, or fails with the first error, if any.
    /// </summary>
    public void Stop(Exception? error)
    {
        lock (gate) (this.error, isStopped) = (this.error ?? error, true);
        runner.Step(new SupervisorInput.Withdrawn());
    }

    private IObservable<SupervisorInput> Perform(SupervisorEffect effect) => effect switch
    {
        SupervisorEffect.Start => StartRun(),
        SupervisorEffect.Cancel => CancelRun(),
    };

    private IObservable<SupervisorInput> CancelRun()
    {
        run!.Cancel(isStopped ? "it was stopped, or its node stops" : "this node has lost the leader's lease", services.Cancel);
        return Effects<SupervisorInput>.None;
    }

    private IObservable<SupervisorInput> StartRun()
    {
        var term = Term.FromFencingToken((long)runner.State.Token);
        var held = new HeldLease(Fence.ForLeader(term), services.GetCluster);
        var lost = leaseLost = new LeaseTokenSource(held);
        var lease = new ExecutionLease(() => services.Leases.IsHeld(term), lost.Token) { ForCommands = held };
        run = new(runner.State, RunAsync, lease, services.CreateLog($"{work.Name} in {term}"));
        return run.Start(work.Start);
    }

    private void OnState(Supervisor state)
    {
        if ((Failing, Stuck) != reportedProblems) runner.Defer(OnHealthChanged);
        reportedProblems = (Failing, Stuck);
        if (!isStopped || state is not { Phase: WorkPhase.Idle, Token.IsNone: true }) return;

        runner.Dispose();
        runner.Defer(End);
    }

    private void End()
    {
        Exception? reason;
        lock (gate) reason = error;
        OnEnded(reason);
        if (reason is null) completion.SetResult();
        else completion.SetException(reason);
    }

    private async Task RunAsync(WorkContext context, CancellationToken stop)
    {
        using var deadline = context.RequireProgress(work.ProgressTimeout, services.Timers);
        Task task;
        Current.Value = this;
        startingThread = Thread.CurrentThread;
        try
        {
            task = work.Run(context, stop);
        }
        finally
        {
            startingThread = null;
        }

        await task.ContinueInline();
        await context.KeepTimeoutAfterReturnAsync(stop).ContinueInline();
    }
}

/// <summary>Work that runs while a node holds its lease.</summary>
/// <param name="Name">Names it in alarms and logs.</param>
/// <param name="Run">Gets the context, and a token that is cancelled when the lease ends.</param>
/// <param name="Start">Starts each execution, outside the node.</param>
/// <param name="IsObserverCalling">For work that is an observable: whether the caller is its observer.</param>
internal sealed record LeaderWork(
    string Name, Func<WorkContext, CancellationToken, Task> Run, Action<Action> Start, Func<bool> IsObserverCalling)
{
    /// <summary>An execution that reports no progress for this time counts as failed; null for no limit.</summary>
    public TimeSpan? ProgressTimeout { get; init; }
}
