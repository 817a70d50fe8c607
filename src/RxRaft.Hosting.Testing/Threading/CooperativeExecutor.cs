using System.Collections.Concurrent;

namespace RxRaft.Testing;

/// <summary>Runs the code of all processes of one cluster one piece at a time, in an order that depends only on that code.</summary>
/// <remarks>
/// Only the owner of the <see cref="Turn"/> runs. The test lends it to an action of a process. A worker of the thread pool that takes an
/// item of that process is held back. When the action has ended, the test lends the turn to each of these items, in the order in which they
/// were queued. So they run at the same virtual instant. Real timers and other threads cannot be ordered: they are failures.
/// </remarks>
internal sealed class CooperativeExecutor : IDisposable
{
    /// <summary>The name of the property that is violated by code that leaves virtual time.</summary>
    public const string VirtualTime = "Virtual Time";

    private const int MaxItemsPerInstant = 100_000;
    private const int SamplesPerLimit = 20;

    /// <summary>The real time in which a work item of the test must show whether it wakes a process. It may run for ever.</summary>
    private static readonly TimeSpan TestItemLimit = TimeSpan.FromSeconds(2);

    private readonly ConcurrentQueue<PoolWorkItem> items = new();
    private readonly Func<string, string, Exception?, Exception> createFailure;
    private readonly CodeOrigin test;
    private volatile Turn turn = new Turn.OfTest(Thread.CurrentThread);
    private volatile bool hasEnded;
    private Exception? failure;
    private bool isFailureThrown;

    /// <param name="createFailure">Creates the exception for a property, a description and a cause. Called on any thread.</param>
    public CooperativeExecutor(Func<string, string, Exception?, Exception> createFailure)
    {
        this.createFailure = createFailure;
        test = new CodeOrigin.OfTest(this);
        RuntimeEvents.Add(this);
    }

    /// <summary>The real time for which the thread that has the turn may wait. After that it counts as blocked.</summary>
    public TimeSpan BlockingLimit { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>Whether it no longer keeps the order: it is disposed, or a process has blocked it.</summary>
    public bool HasEnded => hasEnded;

    /// <summary>The process for which the calling thread has the turn; null if there is none.</summary>
    public VirtualProcess? CallingProcess => turn switch
    {
        Turn.OfAction(var process, var thread) when thread == Thread.CurrentThread => process,
        Turn.OfWorkItem(var process, var item) when item == PoolWorkItem.Current => process,
        _ => null,
    };

    /// <summary>Runs code of a process, and then all that it has queued to the thread pool.</summary>
    /// <exception cref="PropertyViolationException">There is a failure that was not thrown before.</exception>
    public void Run(VirtualProcess process, Action action)
    {
        using (BeginTurn(process.HostedServices)) action();
    }

    /// <summary>Like <see cref="Run"/>, for the code up to the disposal of the result. That needs no closure.</summary>
    public TurnScope BeginTurn(TrackedWork work)
    {
        Settle();
        return new(this, work);
    }

    /// <summary>Runs code as part of the test, so that the threads that it starts belong to no process.</summary>
    public T RunAsTest<T>(Func<T> function)
    {
        var outerOrigin = CodeOrigin.Current;
        CodeOrigin.Current = test;
        try
        {
            return function();
        }
        finally
        {
            CodeOrigin.Current = outerOrigin;
        }
    }

    /// <summary>Runs the queued work items, and throws a new failure. Within a turn it does nothing: the end of the turn does it.</summary>
    public void Settle()
    {
        if (CallingProcess is not null) return;

        PoolWorkItem.CurrentOfTest?.Ignore();       // else the test would wait for itself
        if (turn is not Turn.OfTest(var thread) || thread != Thread.CurrentThread) turn = new Turn.OfTest(Thread.CurrentThread);
        CodeOrigin.Current = test;
        for (var count = 1; items.TryDequeue(out var item); count++)
        {
            RunItem(item);
            if (count == MaxItemsPerInstant && item.Process is { } process)
                End($"{process.Name} queues work to the thread pool without end, so virtual time stands still. Let its loop wait");
        }

        if (isFailureThrown || Volatile.Read(ref failure) is not { } first) return;

        isFailureThrown = true;
        throw first;
    }

    /// <summary>Records a failure, unless there is an earlier one. For any thread.</summary>
    public void Fail(string property, string detail, Exception? cause = null) =>
        Interlocked.CompareExchange(ref failure, createFailure(property, detail, cause), null);

    /// <summary>Returns whether the calling thread may give work to a process. If not, that is a failure.</summary>
    public bool Admit(VirtualProcess process) => Admit(process, CodeOrigin.Current);

    public void Dispose()
    {
        ReleaseAll();
        RuntimeEvents.Remove(this);
    }

    /// <summary>Called on the thread that queues a work item for a process or for the test.</summary>
    /// <inheritdoc cref="PoolWorkItem(long, int?, CooperativeExecutor, VirtualProcess?)" path="/param"/>
    public void OnWorkItemQueued(long id, int? taskId)
    {
        if (hasEnded) return;

        var item = new PoolWorkItem(id, taskId, this, CallingProcess);
        items.Enqueue(item);
        if (hasEnded) item.Ignore();
    }

    /// <summary>Holds back the calling worker until its item has the turn.</summary>
    public void WaitForTurn(PoolWorkItem item, VirtualProcess process)
    {
        for (var timer = new TurnTimer(turn, BlockingLimit); !item.Hold(BlockingLimit / SamplesPerLimit);)
        {
            if (!ReferenceEquals(timer.Turn, turn)) timer = new(turn, BlockingLimit);
            if (!timer.CheckExpired()) continue;

            EndBlocked(timer.Turn switch
            {
                Turn.OfAction action => action.Process,
                Turn.OfWorkItem work => work.Process,
                _ => process,
            });
        }

        if (CallingProcess == process) SynchronizationContext.SetSynchronizationContext(process.GetContext(process.CurrentWork));
    }

    /// <summary>Called on the thread on which a process starts a timer of the system.</summary>
    public void OnRealTimerStarted(VirtualProcess process) => FailAtCall(process, "a timer in real time",
        "Inject TimeProvider or IScheduler and pass it on, as in Task.Delay(delay, time), new CancellationTokenSource(delay, time) or "
        + "Observable.Interval(period, scheduler). Get an HttpClient from AddHttpClient, and set its Timeout only there");

    /// <summary>Called on the thread on which a process starts a long-running task.</summary>
    public void OnThreadStarted(VirtualProcess process) => FailAtCall(process, "a thread outside the simulation",
        "Use Task.Run instead of a long-running task, and give Rx the injected IScheduler");

    /// <summary>Called on a thread that begins or resumes code of a process, after code of another origin.</summary>
    public void OnResumed(TrackedWork work, CodeOrigin? caller)
    {
        var process = work.Process;
        if (process != CallingProcess && !process.IsRunnable)
        {
            Fail(VirtualTime, $"code of {process.Name} was resumed although its process is dead or paused. It has waited with "
                + "ConfigureAwait(false), or with a callback, for an object that it shares with the test or with other nodes. "
                + $"Await such an object directly, or give each start of a node its own. It was resumed{CallSite.Capture(process)}");
        }

        if (Admit(process, caller)) SynchronizationContext.SetSynchronizationContext(process.GetContext(work));
    }

    /// <param name="advice">For code of the application. That of a library cannot be changed.</param>
    private void FailAtCall(VirtualProcess process, string started, string advice)
    {
        if (hasEnded || Volatile.Read(ref failure) is not null) return;

        var site = CallSite.Capture(process);
        if (site.Library is { } library)
            advice = $"That happens within {library}: in the test, replace what calls it by a fake, unless it has an option for its clock";
        Fail(VirtualTime, $"{process.Name} has started {started}. {advice}. It was started{site}");
    }

    /// <param name="caller">The origin of the code that wakes the process.</param>
    private bool Admit(VirtualProcess process, CodeOrigin? caller)
    {
        if (PoolWorkItem.CurrentOfTest is { } item && item.Executor == this)
        {
            item.Process = process;
            WaitForTurn(item, process);
        }

        if (CallingProcess is not null) return true;
        if (turn is Turn.OfTest(var thread) && (thread == Thread.CurrentThread || caller?.Executor == this)) return true;

        Fail(VirtualTime, $"code of {process.Name} was started or woken by a thread outside the simulation. Replace real I/O by a fake, "
            + "use Task.Run instead of a thread of its own, and give Rx the injected IScheduler. If the test itself has woken it, do "
            + $"that within cluster.Invoke. It was woken{CallSite.Capture(process)}");
        return false;
    }

    /// <summary>Lends the turn to a work item, if it runs code of a process.</summary>
    private void RunItem(PoolWorkItem item)
    {
        var queuedBy = item.Process;
        var hasArrived = PoolWaits.WaitForWorker(() => item.IsHeld || item.IsFinished, queuedBy is null ? TestItemLimit : BlockingLimit);
        if (!hasArrived && queuedBy is not null) EndBlocked(queuedBy);
        if (hasEnded || !item.IsHeld || item.Process is not { } process)
        {
            item.Ignore();
            return;
        }

        turn = new Turn.OfWorkItem(process, item);
        item.Release();
        if (!PoolWaits.Wait(() => item.IsFinished, turn, BlockingLimit)) EndBlocked(process);
        turn = new Turn.OfTest(Thread.CurrentThread);
    }

    private void EndBlocked(VirtualProcess process) =>
        End($"{process.Name} blocks a thread, and nothing else can run meanwhile. Use await instead of Wait, Result or Parallel.For");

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

    /// <summary>The turn of an action, with what it has replaced.</summary>
    public readonly struct TurnScope : IDisposable
    {
        private readonly CooperativeExecutor executor;
        private readonly Turn outerTurn;
        private readonly CodeOrigin? outerOrigin = CodeOrigin.Current;
        private readonly SynchronizationContext? outerContext = SynchronizationContext.Current;
        private readonly ExecutionContext? outerValues = ExecutionContext.Capture(), ownValues;

        public TurnScope(CooperativeExecutor executor, TrackedWork work)
        {
            var process = work.Process;
            (this.executor, outerTurn) = (executor, executor.turn);
            executor.turn = new Turn.OfAction(process, Thread.CurrentThread);
            CodeOrigin.Current = new CodeOrigin.OfProcess(process) { Work = work };
            SynchronizationContext.SetSynchronizationContext(process.GetContext(work));
            ownValues = ExecutionContext.Capture();
        }

        public void Dispose()
        {
            SynchronizationContext.SetSynchronizationContext(outerContext);

            // Setting the origin copies the execution context. Usually the test can get its old one back instead.
            if (outerTurn is Turn.OfTest && outerValues is not null && ExecutionContext.Capture() == ownValues)
                ExecutionContext.Restore(outerValues);
            else CodeOrigin.Current = outerOrigin;
            executor.turn = outerTurn;
            executor.Settle();
        }
    }
}
