using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Work that runs while a node holds its lease: one run at a time, each cancelled when its lease ends.</summary>
/// <param name="work">The work. Gets the lease, and a token that is cancelled when the lease ends.</param>
/// <param name="start">Starts each run, outside the node.</param>
/// <param name="leases">Says whether a lease is still held when its run starts.</param>
/// <param name="cancelToken">Cancels the token of a run.</param>
/// <param name="onEnded">Called once, on any thread, with the exception of <see cref="Completion"/> or null.</param>
internal sealed class LeaderWorkItem(
    Func<Lease, CancellationToken, Task> work, Action<Action> start, LeaseTracker leases, Action<CancellationTokenSource> cancelToken,
    Action<Exception?> onEnded)
{
    private static readonly AsyncLocal<LeaderWorkItem?> Current = new();

    private readonly Lock gate = new();
    private readonly TaskCompletionSource completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Action? cancelRun;
    private Option<Term> finishedTerm;              // work that returned without cancellation is not started again in its term
    private Task lastRun = Task.CompletedTask;
    private volatile Task cancelledRun = Task.CompletedTask;
    private Exception? error;
    private volatile Thread? startingThread;
    private bool isStopped;

    /// <summary>Names the work in alarms.</summary>
    public required string Name { get; init; }

    /// <summary>For work that catches its own failures: whether they have lasted too long.</summary>
    public required Func<bool> KeepsFailing { get; init; }

    /// <summary>For work that is an observable: whether the caller is its observer.</summary>
    public required Func<bool> IsObserverCalling { get; init; }

    /// <summary>Whether this work has called for the end of its node, and so may be waiting for other work.</summary>
    public bool IsStoppingNode { get; set; }

    /// <summary>The oldest run that is cancelled and has not returned; null if there is none. Later runs wait for it.</summary>
    public Task? CancelledRun => cancelledRun is { IsCompleted: false } run ? run : null;

    /// <summary>Completes after <see cref="Stop"/> or a failure of the work, when the last run has returned.</summary>
    public Task Completion => completion.Task;

    /// <summary>Whether the calling code is part of this work. It must then not wait for <see cref="Completion"/>.</summary>
    /// <remarks>The code of a user who awaits a value of the work has a context of its own, so the thread counts, too.</remarks>
    public bool IsCaller => Current.Value == this || startingThread == Thread.CurrentThread || IsObserverCalling();

    /// <summary>Called when a lease begins, and with null when it ends.</summary>
    public void OnLeaseChanged(Lease? lease)
    {
        lock (gate)
        {
            CancelRun();
            if (isStopped || lease is null) return;

            var leaseLost = new CancellationTokenSource();
            cancelRun = () => cancelToken(leaseLost);
            lastRun = RunAfter(lastRun, lease, leaseLost.Token);
        }
    }

    /// <summary>
    /// Cancels the current run. When it has returned, <see cref="Completion"/> completes, or fails with the first error if there is one.
    /// </summary>
    public void Stop(Exception? error)
    {
        Task currentRun;
        lock (gate)
        {
            this.error ??= error;
            if (isStopped) return;

            isStopped = true;
            CancelRun();
            currentRun = lastRun;
        }

        _ = currentRun.ContinueWith(
            _ => End(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
    }

    private void End()
    {
        Exception? reason;
        lock (gate) reason = error;
        onEnded(reason);
        if (reason is null) completion.SetResult();
        else completion.SetException(reason);
    }

    private void CancelRun()
    {
        if (cancelledRun.IsCompleted) cancelledRun = lastRun;
        var cancel = cancelRun;
        cancelRun = null;
        cancel?.Invoke();
    }

    private async Task RunAfter(Task previousRun, Lease lease, CancellationToken leaseLost)
    {
        await previousRun.ContinueInline();
        if (leaseLost.IsCancellationRequested || finishedTerm.Is(lease.Term)) return;

        try
        {
            var run = await Start(lease, leaseLost).ContinueInline();
            await run.ContinueInline();
            if (!leaseLost.IsCancellationRequested) finishedTerm = lease.Term;
        }
        catch (OperationCanceledException) when (leaseLost.IsCancellationRequested)
        {
            // The work obeyed its cancellation.
        }
        catch (Exception failure)
        {
            Stop(failure);
        }
    }

    /// <summary>Starts a run outside the node, and returns its task. A run that is cancelled before it starts is not waited for.</summary>
    private Task<Task> Start(Lease lease, CancellationToken leaseLost)
    {
        var started = new TaskCompletionSource<Task>();
        var isDecided = false;
        leaseLost.Register(() => Decide(() => Task.CompletedTask));
        start(() => Decide(() => RunWork(lease, leaseLost)));
        return started.Task;

        void Decide(Func<Task> run)
        {
            if (!Interlocked.Exchange(ref isDecided, true)) started.SetResult(run());
        }
    }

    // An async method, so that an exception of the work fails the task and does not reach the scheduler.
    private async Task RunWork(Lease lease, CancellationToken leaseLost)
    {
        if (!leases.IsHeld(lease) || leaseLost.IsCancellationRequested) return;     // the start has waited in a queue

        Task run;
        Current.Value = this;
        startingThread = Thread.CurrentThread;
        try
        {
            run = work(lease, leaseLost);
        }
        finally
        {
            startingThread = null;
        }

        await run.ContinueInline();
    }
}
