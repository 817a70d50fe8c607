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
    private WorkRun? run;
    private WorkHealth reportedHealth;
    private Exception? error;
    private volatile Thread? startingThread;
    private volatile bool isStopped;

    public LeaderWorkItem(LeaderWork work, LeaderWorkServices services)
    {
        (this.work, this.services) = (work, services);
        runner = new(services.Timers, services.Now, new(), static () => new SupervisorInput.Tick(), Execute);
        runner.States.Subscribe(OnState);
    }

    /// <summary>Called on any thread when <see cref="Problem"/> may have changed.</summary>
    public required Action OnHealthChanged { get; init; }

    /// <summary>Called once, on any thread, with the exception of <see cref="Completion"/> or null.</summary>
    public required Action<Exception?> OnEnded { get; init; }

    /// <summary>Whether this work has called for the end of its node, and so may be waiting for other work.</summary>
    public bool IsStoppingNode { get; set; }

    /// <summary>Completes after <see cref="Stop"/>, when the last run has returned.</summary>
    public Task Completion => completion.Task;

    /// <summary>Whether the calling code is part of this work. It must then not wait for <see cref="Completion"/>.</summary>
    /// <remarks>The code of a user who awaits a value of the work has a context of its own, so the thread counts, too.</remarks>
    public bool IsCaller => Current.Value == this || startingThread == Thread.CurrentThread || work.IsObserverCalling();

    public Supervisor Supervisor => runner.State;

    /// <summary>The text for the alarm; null if there is no reason for one.</summary>
    public string? Problem => runner.State switch
    {
        { Health: WorkHealth.Stuck } => $"The work of {work.Name} still runs 10 s after its cancellation, and this node cannot start it "
            + "again: pass its token to every call, and restart the process",
        { Health: WorkHealth.Failing, Failures.Case: FailureStreak failures } =>
            $"The work of {work.Name} keeps failing with {failures.Error}: the log has its exceptions",
        _ => null,
    };

    /// <summary>Called when a lease begins, and with null when it ends. The token of the run is cancelled when this returns.</summary>
    public void OnLeaseChanged(Lease? lease)
    {
        lock (gate)
        {
            if (lease is null) runner.Step(new SupervisorInput.Withdrawn());
            else if (!isStopped) runner.Step(new SupervisorInput.Granted(lease.Term.ToFencingToken()));
        }
    }

    /// <summary>
    /// Cancels the current run. When it has returned, <see cref="Completion"/> completes, or fails with the first error if there is one.
    /// </summary>
    public void Stop(Exception? error)
    {
        lock (gate) (this.error, isStopped) = (this.error ?? error, true);
        runner.Step(new SupervisorInput.Withdrawn());
    }

    private void Execute(SupervisorEffect effect)
    {
        if (effect == SupervisorEffect.Cancel)
        {
            run!.Cancel(services.Cancel);
            return;
        }

        var term = Term.FromFencingToken((long)runner.State.Token);
        var started = run = new(stop => RunAsync(term, stop), () => services.Leases.IsHeld(term), LogFailure, runner.Step);
        runner.Defer(() => work.Start(started.Begin));

        void LogFailure(Exception failure, bool isStopping) => services.LogFailure(work.Name, term, failure, isStopping);
    }

    private void OnState(Supervisor state)
    {
        if (state.Health != reportedHealth) runner.Defer(OnHealthChanged);
        reportedHealth = state.Health;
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

    private async Task RunAsync(Term term, CancellationToken stop)
    {
        Task task;
        Current.Value = this;
        startingThread = Thread.CurrentThread;
        try
        {
            task = work.Run(term, stop);
        }
        finally
        {
            startingThread = null;
        }

        await task.ContinueInline();
    }
}

/// <summary>Work that runs while a node holds its lease.</summary>
/// <param name="Name">Names it in alarms and logs.</param>
/// <param name="Run">Gets the term, and a token that is cancelled when the lease ends.</param>
/// <param name="Start">Starts each run, outside the node.</param>
/// <param name="IsObserverCalling">For work that is an observable: whether the caller is its observer.</param>
internal sealed record LeaderWork(
    string Name, Func<Term, CancellationToken, Task> Run, Action<Action> Start, Func<bool> IsObserverCalling);
