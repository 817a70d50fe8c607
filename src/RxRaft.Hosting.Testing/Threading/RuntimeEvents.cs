using System.Diagnostics.Tracing;

namespace RxRaft.Testing;

/// <summary>Tells <see cref="CooperativeExecutor"/> about work items of the thread pool and real timers, in the whole process.</summary>
/// <remarks>
/// .NET has no way to replace its thread pool. But it raises an event when a work item is queued, and another one just before a worker runs
/// it, and a listener in the same process gets each of them on the thread that raises it. That slows down every work item and every
/// <c>await</c> a little, so there is a listener only while a cluster with services exists.
/// </remarks>
internal sealed class RuntimeEvents : EventListener
{
    // From System.Diagnostics.Tracing.FrameworkEventSource.
    private const string PoolSource = "System.Diagnostics.Eventing.FrameworkEventSource";
    private const EventKeywords ThreadPoolAndThreadTransfer = (EventKeywords)0x12;
    private const int ThreadPoolEnqueueWork = 30, ThreadPoolDequeueWork = 31, ThreadTransferSend = 150, TimerTransfer = 1;

    // From System.Threading.Tasks.TplEventSource.
    private const string TaskSource = "System.Threading.Tasks.TplEventSource";
    private const EventKeywords TasksAndOperations = (EventKeywords)0xA;
    private const int TaskScheduled = 7, TraceOperationEnd = 15;

    private static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(30);
    private static readonly Lock Gate = new();
    private static RuntimeEvents? listener;
    private static volatile CooperativeExecutor[] executors = [];

    /// <summary>The task of the thread's last event, if that has announced it for the pool. The pool's own event names no task.</summary>
    [ThreadStatic] private static int? announcedTask;

    private volatile bool hasSeenWorkItem;

    /// <summary>Tells an executor about its events, until <see cref="Remove"/>.</summary>
    /// <exception cref="NotSupportedException">The runtime raises no events.</exception>
    public static void Add(CooperativeExecutor executor)
    {
        lock (Gate)
        {
            listener ??= Start();
            executors = [.. executors, executor];
        }
    }

    public static void Remove(CooperativeExecutor executor)
    {
        lock (Gate)
        {
            executors = Array.FindAll(executors, other => other != executor);
            if (executors.Length > 0) return;

            listener?.Dispose();
            listener = null;
        }
    }

    protected override void OnEventSourceCreated(EventSource eventSource)
    {
        if (eventSource.Name == PoolSource) EnableEvents(eventSource, EventLevel.Verbose, ThreadPoolAndThreadTransfer);
        if (eventSource.Name == TaskSource) EnableEvents(eventSource, EventLevel.Informational, TasksAndOperations);
    }

    protected override void OnEventWritten(EventWrittenEventArgs eventData)
    {
        var taskId = announcedTask;
        announcedTask = null;
        switch (eventData.EventSource.Name, eventData.EventId, eventData.Payload)
        {
            case (TaskSource, TaskScheduled, [int scheduler, _, int task, _, int options, ..]):
                var hasOwnThread = ((TaskCreationOptions)options).HasFlag(TaskCreationOptions.LongRunning);
                if (scheduler == TaskScheduler.Default.Id && !hasOwnThread) announcedTask = task;
                if (scheduler == TaskScheduler.Default.Id && hasOwnThread) OnThreadStarted();
                break;
            case (TaskSource, TraceOperationEnd, [int task, ..]):
                PoolWorkItem.OnTaskEnded(task);
                break;
            case (PoolSource, ThreadPoolEnqueueWork, [long id]) when !PoolWaits.IsWakingWorker:
                var executor = FindCallingProcess()?.Executor ?? CodeOrigin.Current?.Executor;
                executor?.OnWorkItemQueued(id, taskId);
                break;
            case (PoolSource, ThreadPoolDequeueWork, [long id]):
                if (!hasSeenWorkItem) hasSeenWorkItem = true;
                if (PoolWorkItem.Take(id) is { Process: { } process } item) item.Executor.WaitForTurn(item, process);
                break;
            case (PoolSource, ThreadTransferSend, [_, TimerTransfer, ..]) when CodeOrigin.Current is not CodeOrigin.OfTest:
                var starter = (CodeOrigin.Current as CodeOrigin.OfProcess)?.Process ?? FindCallingProcess();
                starter?.Executor.OnRealTimerStarted(starter);
                break;
        }
    }

    /// <remarks>A thread that takes no execution context along belongs to no process, and does no harm until it wakes one.</remarks>
    private static void OnThreadStarted()
    {
        if (CodeOrigin.Current is CodeOrigin.OfProcess(var process) && !ExecutionContext.IsFlowSuppressed())
            process.Executor.OnThreadStarted(process);
    }

    private static VirtualProcess? FindCallingProcess() =>
        Array.FindLast(executors, executor => executor.CallingProcess is not null)?.CallingProcess;

    /// <remarks>The pool notices a new listener only when one of its workers looks for work.</remarks>
    private static RuntimeEvents Start()
    {
        var started = new RuntimeEvents();
        var isSupported = !AppContext.TryGetSwitch("System.Diagnostics.Tracing.EventSource.IsSupported", out var isOn) || isOn;
        if (isSupported && PoolWaits.WaitForWorker(() => started.hasSeenWorkItem, StartLimit)) return started;

        started.Dispose();
        throw new NotSupportedException(
            "Services in virtual time need the events of the thread pool, but the runtime raises none: set EventSourceSupport to true");
    }
}
