using System.Reactive.Subjects;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>
/// Carries out one execution that a <see cref="Supervisor"/> has started. All work under a lease is called here. Thread-safe.
/// </summary>
/// <param name="supervisor">The state that has started it.</param>
/// <param name="work">The code of the application. Gets the token that stops it.</param>
[System.Diagnostics.CodeAnalysis.SuppressMessage("Design", "CA1001", Justification = "The work may use its token for ever")]
internal sealed class WorkExecution(
    Supervisor supervisor, Func<WorkContext, CancellationToken, Task> work, ExecutionLease lease, ExecutionLog log)
{
    private readonly LeaseTokenSource stop = new(lease.ForCommands);

    /// <summary>Replays, because an execution can be cancelled before its runner has subscribed.</summary>
    private readonly ReplaySubject<SupervisorInput> inputs = new();

    private volatile string? stopReason;
    private volatile Exception? loggedFailure;
    private bool hasBegun;

    private bool IsStopping => !lease.IsHeld() || stopReason is not null;

    /// <summary>Returns what the supervisor must learn of the execution. Subscribe once: that starts the execution.</summary>
    /// <returns>Completes when the execution has ended, and nothing is left to cancel.</returns>
    /// <param name="start">Chooses the thread for the work.</param>
    public IObservable<SupervisorInput> Start(Action<Action> start) => new Starter(this, start);

    /// <summary>Cancels the token. An execution that has not begun ends at once, because no thread may become free for it.</summary>
    /// <param name="reason">For the log.</param>
    /// <param name="cancel">Chooses the thread for the callbacks of the token.</param>
    public void Cancel(string reason, Action<CancellationTokenSource> cancel)
    {
        stopReason ??= reason;
        if (Interlocked.Exchange(ref hasBegun, true)) cancel(stop);
        else End(new SupervisorInput.Interrupted());
    }

    private void Begin()
    {
        if (!Interlocked.Exchange(ref hasBegun, true)) _ = RunAsync();
    }

    private void End(SupervisorInput outcome)
    {
        inputs.OnNext(outcome);
        inputs.OnCompleted();
    }

    private void Abort(string error, Exception failure)
    {
        if (IsStopping) return;

        stopReason = $"it has failed with {error}";
        loggedFailure = failure;
        log.Failed(failure, false);
        inputs.OnNext(new SupervisorInput.Aborted(error));
    }

    private async Task RunAsync()
    {
        var outcome = await GetOutcomeAsync().ContinueInline();
        inputs.OnNext(outcome);

        // What the work has left running must end: after a return with the ownership, and otherwise before the restart.
        stop.Token.Register(inputs.OnCompleted);
        if (outcome is not SupervisorInput.Returned) LostTokens.CancelAndIgnoreFailures(stop);
    }

    private void ReportProgress()
    {
        if (stopReason is null) inputs.OnNext(new SupervisorInput.Progressed());
    }

    private async Task<SupervisorInput> GetOutcomeAsync()
    {
        // The start may have waited in a queue, or through a pause of the process.
        if (IsStopping) return new SupervisorInput.Interrupted();

        var context = new WorkContext((long)supervisor.Token, ReportProgress, Abort) { Lease = lease, GetStopReason = () => stopReason };
        log.Started(context.FencingToken, supervisor.FailureCount);
        try
        {
            using (new LeaseScope(lease.ForCommands)) await work(context, stop.Token).ContinueInline();
            log.Ended(stopReason ?? "it has returned");
            return new SupervisorInput.Returned();
        }
        catch (Exception failure)
        {
            var isStopping = IsStopping;
            var isInterrupted = isStopping
                && failure is OperationCanceledException or RaftRequestException { Cause: RejectionCause.LeaseEnded };
            if (!isInterrupted && failure != loggedFailure) log.Failed(failure, isStopping);
            if (isStopping) log.Ended(stopReason ?? "its lease has ended");
            return isInterrupted ? new SupervisorInput.Interrupted() : new SupervisorInput.Failed(failure.GetType().Name);
        }
    }

    private sealed class Starter(WorkExecution run, Action<Action> start) : IObservable<SupervisorInput>
    {
        public IDisposable Subscribe(IObserver<SupervisorInput> observer)
        {
            var subscription = run.inputs.Subscribe(observer);
            start(run.Begin);
            return subscription;
        }
    }
}

/// <summary>Writes the log of one piece of work. The functions must not throw.</summary>
/// <param name="Started">Gets the fencing token, and the number of failures since the latest progress.</param>
/// <param name="Ended">Gets the reason, in English. Not called for an execution that fails by itself.</param>
/// <param name="Failed">Gets the exception, and whether the work was already being stopped.</param>
internal sealed record ExecutionLog(Action<long, int> Started, Action<string> Ended, Action<Exception, bool> Failed);
