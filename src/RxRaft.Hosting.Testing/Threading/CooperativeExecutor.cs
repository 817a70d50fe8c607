using System.Collections.Concurrent;
using System.Diagnostics;

namespace RxRaft.Testing;

/// <summary>Runs the code of all processes of one cluster one piece at a time, in an order that depends only on that code.</summary>
/// <remarks>
/// A <i>turn</i> is one such piece: an action of the virtual scheduler, or a work item of the thread pool. The worker that takes an item
/// of a process is held back. When the action has ended, the thread of the simulation releases these items in the order in which they were
/// queued, and waits for each. So they run at the same virtual instant. Real timers and other threads cannot be ordered: they are failures.
/// </remarks>
internal sealed class CooperativeExecutor : IDisposable
{
    /// <summary>The name of the property that is violated by code that leaves virtual time.</summary>
    public const string VirtualTime = "Virtual Time";

    private const int MaxItemsPerInstant = 100_000;

    /// <summary>An item may never reach a worker: its thread takes a task back if it cancels it, or waits for it.</summary>
    private static readonly TimeSpan TakenBackLimit = TimeSpan.FromSeconds(2);

    /// <summary>Flows with all asynchronous code, and so tells which process, or the test of which cluster, it belongs to.</summary>
    private static readonly AsyncLocal<Owner?> CurrentOwner = new(OnOwnerChanged);

    [ThreadStatic] private static Turn? turnOfThread;
    [ThreadStatic] private static PoolWorkItem? testItemOfThread;       // until it shows whether it wakes a process

    private readonly ConcurrentQueue<PoolWorkItem> items = new();
    private readonly Func<string, string, Exception?, Exception> createFailure;
    private readonly Owner test;
    private volatile Turn? activeTurn;
    private volatile Thread testThread = Thread.CurrentThread;
    private volatile bool hasEnded;
    private volatile int finishedItems;
    private Exception? failure;
    private bool isFailureThrown;
    private bool isDisposed;

    /// <param name="createFailure">Creates the exception for a property, a description and a cause. Called on any thread.</param>
    public CooperativeExecutor(Func<string, string, Exception?, Exception> createFailure)
    {
        RuntimeEvents.Acquire();
        this.createFailure = createFailure;
        test = new(this, Process: null);
    }

    /// <summary>The real time after which a turn counts as blocked.</summary>
    public TimeSpan BlockingLimit { get; init; } = TimeSpan.FromSeconds(20);

    /// <remarks>
    /// A worker's turn ends with its item, before the simulation notices. A worker that retires then queues its local items a second time.
    /// </remarks>
    private static Turn? CurrentTurn =>
        turnOfThread is { Item: not { IsFinished: true } } turn && turn.Process.Executor.activeTurn == turn ? turn : null;

    private bool IsInTurn => CurrentTurn?.Process.Executor == this;

    /// <summary>Runs code of a process, and then all that it has queued to the thread pool.</summary>
    /// <exception cref="PropertyViolationException">There is a failure that was not thrown before.</exception>
    public void Run(VirtualProcess process, Action action)
    {
        Settle();
        var (outerTurn, outerActiveTurn, outerOwner) = (turnOfThread, activeTurn, CurrentOwner.Value);
        var outerContext = SynchronizationContext.Current;
        turnOfThread = activeTurn = new(process);
        CurrentOwner.Value = new(this, process);
        SynchronizationContext.SetSynchronizationContext(process.Context);
        try
        {
            action();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(outerContext);
            CurrentOwner.Value = outerOwner;
            (turnOfThread, activeTurn) = (outerTurn, outerActiveTurn);
            Settle();
        }
    }

    /// <summary>Runs code as part of the test, so that the threads that it starts belong to no process.</summary>
    public T RunAsTest<T>(Func<T> function)
    {
        var outerOwner = CurrentOwner.Value;
        CurrentOwner.Value = test;
        try
        {
            return function();
        }
        finally
        {
            CurrentOwner.Value = outerOwner;
        }
    }

    /// <summary>Runs the queued work items, and throws a new failure. Within a turn it does nothing: the end of the turn does it.</summary>
    public void Settle()
    {
        if (IsInTurn) return;

        IgnoreTestItemOfThread();
        testThread = Thread.CurrentThread;
        CurrentOwner.Value = test;
        for (var count = 1; items.TryDequeue(out var item); count++)
        {
            RunItem(item);
            if (count == MaxItemsPerInstant && item.Process is { } process)
                End($"{process.Node} queues work to the thread pool without end, so virtual time stands still. Let its loop wait");
        }

        if (isFailureThrown || Volatile.Read(ref failure) is not { } first) return;

        isFailureThrown = true;
        throw first;
    }

    /// <summary>Records a failure, unless there is an earlier one. For any thread.</summary>
    public void Fail(string property, string detail, Exception? cause = null) =>
        Interlocked.CompareExchange(ref failure, createFailure(property, detail, cause), null);

    /// <summary>Returns whether the calling thread may give work to a process. If not, that is a failure.</summary>
    public bool Admit(VirtualProcess process) => Admit(process, CurrentOwner.Value);

    public void Dispose()
    {
        if (isDisposed) return;

        isDisposed = true;
        ReleaseAll();
        RuntimeEvents.Release();
    }

    /// <summary>Called on the thread that queues a work item, for every item of the whole process.</summary>
    public static void OnWorkItemQueued(long id)
    {
        var process = CurrentTurn?.Process;
        if ((process?.Executor ?? CurrentOwner.Value?.Executor) is not { hasEnded: false } executor) return;

        var item = new PoolWorkItem(id, executor, process);
        executor.items.Enqueue(item);
        if (executor.hasEnded) item.Ignore();
    }

    /// <summary>Called on the worker that has taken a work item, before the item runs.</summary>
    public static void OnWorkItemStarting(long id)
    {
        var item = PoolWorkItem.Take(id);
        turnOfThread = null;
        testItemOfThread = item is { Process: null } ? item : null;
        if (item?.Process is { } process) item.Executor.WaitForTurn(item, process);
    }

    /// <summary>Called on the thread that starts a timer of the system.</summary>
    public static void OnRealTimerStarted()
    {
        if ((CurrentOwner.Value is { } owner ? owner.Process : CurrentTurn?.Process) is not { Executor.hasEnded: false } process) return;

        process.Executor.Fail(VirtualTime, $"{process.Node} has started a timer in real time. Inject TimeProvider or IScheduler and "
            + "pass it on, as in Task.Delay(delay, time), new CancellationTokenSource(delay, time) or "
            + $"Observable.Interval(period, scheduler). It was started{DescribeCaller()}");
    }

    /// <summary>Called whenever a thread begins or resumes code that belongs to another owner than the code before.</summary>
    private static void OnOwnerChanged(AsyncLocalValueChangedArgs<Owner?> change)
    {
        if (!change.ThreadContextChanged || change.CurrentValue is not { } owner) return;

        if (owner.Process is not { Executor: { hasEnded: false } executor } process)
        {
            IgnoreTestItemOfThread();
            return;
        }

        if (process != CurrentTurn?.Process && !process.IsRunnable)
        {
            executor.Fail(VirtualTime, $"code of {process.Node} was resumed although the node is dead or paused. It has waited with "
                + "ConfigureAwait(false), or with a callback, for an object that it shares with the test or with other nodes. "
                + $"Await such an object directly, or give each start of a node its own. It was resumed{DescribeCaller()}");
        }

        if (executor.Admit(process, change.PreviousValue)) SynchronizationContext.SetSynchronizationContext(process.Context);
    }

    private static void IgnoreTestItemOfThread()
    {
        testItemOfThread?.Ignore();
        testItemOfThread = null;
    }

    private static string DescribeCaller() => string.Concat(new StackTrace(fNeedFileInfo: true).ToString().Split(Environment.NewLine)
        .Where(line => line.Length > 0 && !line.Contains("at System.Diagnostics.", StringComparison.Ordinal))
        .Where(line => !line.Contains("at System.Reactive.", StringComparison.Ordinal))
        .SkipWhile(line => line.Contains("RxRaft.Testing.", StringComparison.Ordinal))
        .Take(12).Select(line => Environment.NewLine + line));

    /// <param name="caller">The owner of the code that wakes the process.</param>
    private bool Admit(VirtualProcess process, Owner? caller)
    {
        if (testItemOfThread is { } item && item.Executor == this)
        {
            testItemOfThread = null;
            item.Process = process;
            WaitForTurn(item, process);
        }

        if (IsInTurn || (activeTurn is null && (caller?.Executor == this || Thread.CurrentThread == testThread))) return true;

        Fail(VirtualTime, $"code of {process.Node} was started or woken by a thread outside the simulation. Replace real I/O by a fake, "
            + "use Task.Run instead of a thread of its own, and give Rx the injected IScheduler. If the test itself has woken it, do "
            + $"that within cluster.Invoke. It was woken{DescribeCaller()}");
        return false;
    }

    /// <summary>Holds back the calling worker, and then makes it part of the turn.</summary>
    private void WaitForTurn(PoolWorkItem item, VirtualProcess process)
    {
        for (var before = finishedItems; !item.Hold(BlockingLimit); before = finishedItems)
            if (before == finishedItems && !Debugger.IsAttached) EndBlocked(activeTurn?.Process ?? process);
        if (hasEnded || item.IsFinished) return;

        turnOfThread = activeTurn;
        SynchronizationContext.SetSynchronizationContext(process.Context);
    }

    private void RunItem(PoolWorkItem item)
    {
        var queuedBy = item.Process;
        var hasPoolBeenEmpty = false;
        var hasArrived = PoolWaits.WaitForWorker(HasArrived, TakenBackLimit);
        if (!hasArrived && queuedBy is not null)
        {
            // If the pool has been empty, the item is either gone or in the hands of a slow worker.
            hasArrived = PoolWaits.WaitForWorker(() => HasArrived() || (hasPoolBeenEmpty && !item.IsTaken), BlockingLimit);
            if (!hasArrived) EndBlocked(queuedBy);
        }

        if (!item.IsHeld || hasEnded)
        {
            item.Ignore();
            return;
        }

        activeTurn = new(item.Process!, item);
        item.Release();
        if (!PoolWaits.Wait(() => item.IsFinished, BlockingLimit)) EndBlocked(item.Process!);
        activeTurn = null;
        finishedItems++;

        bool HasArrived()
        {
            hasPoolBeenEmpty = hasPoolBeenEmpty || ThreadPool.PendingWorkItemCount == 0;
            return item.IsHeld || item.IsFinished;
        }
    }

    private void EndBlocked(VirtualProcess process) =>
        End($"{process.Node} blocks a thread, and nothing else can run meanwhile. Use await instead of Wait, Result or Parallel.For");

    /// <summary>Gives up the order after a failure, so that no worker is held back for ever.</summary>
    private void End(string detail)
    {
        Fail(VirtualTime, detail);
        ReleaseAll();
    }

    private void ReleaseAll()
    {
        hasEnded = true;
        while (items.TryDequeue(out var item)) item.Ignore();
    }

    /// <param name="Process">Null for the code of the test.</param>
    private sealed record Owner(CooperativeExecutor Executor, VirtualProcess? Process);

    private sealed class Turn(VirtualProcess process, PoolWorkItem? item = null)
    {
        /// <summary>Null for an action of the scheduler.</summary>
        public PoolWorkItem? Item => item;

        public VirtualProcess Process => process;
    }
}
