using System.Diagnostics.Tracing;

namespace RxRaft.Testing;

/// <summary>Tells <see cref="CooperativeExecutor"/> about work items of the thread pool and real timers, in the whole process.</summary>
/// <remarks>
/// .NET has no way to replace its thread pool. But it raises an event when a work item is queued, and another one just before a worker runs
/// it, and a listener in the same process gets each of them on the thread that raises it. That slows down every work item a little, so
/// there is a listener only while a cluster with services exists.
/// </remarks>
internal sealed class RuntimeEvents : EventListener
{
    // From System.Diagnostics.Tracing.FrameworkEventSource.
    private const string SourceName = "System.Diagnostics.Eventing.FrameworkEventSource";
    private const EventKeywords ThreadPoolAndThreadTransfer = (EventKeywords)0x12;
    private const int ThreadPoolEnqueueWork = 30, ThreadPoolDequeueWork = 31, ThreadTransferSend = 150, TimerTransfer = 1;

    private static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(30);
    private static readonly Lock Gate = new();
    private static RuntimeEvents? listener;
    private static int userCount;

    private volatile bool hasSeenWorkItem;

    /// <summary>Starts to listen, if no other cluster does. Each call needs a call of <see cref="Release"/>.</summary>
    /// <exception cref="NotSupportedException">The runtime raises no events.</exception>
    public static void Acquire()
    {
        lock (Gate)
        {
            listener ??= Start();
            userCount++;
        }
    }

    public static void Release()
    {
        lock (Gate)
        {
            if (--userCount > 0) return;

            listener!.Dispose();
            listener = null;
        }
    }

    protected override void OnEventSourceCreated(EventSource eventSource)
    {
        if (eventSource.Name == SourceName) EnableEvents(eventSource, EventLevel.Verbose, ThreadPoolAndThreadTransfer);
    }

    protected override void OnEventWritten(EventWrittenEventArgs eventData)
    {
        switch (eventData)
        {
            case { EventId: ThreadPoolEnqueueWork, Payload: [long id] }:
                if (!PoolWaits.IsWakingWorker) CooperativeExecutor.OnWorkItemQueued(id);
                break;
            case { EventId: ThreadPoolDequeueWork, Payload: [long id] }:
                if (!hasSeenWorkItem) hasSeenWorkItem = true;
                CooperativeExecutor.OnWorkItemStarting(id);
                break;
            case { EventId: ThreadTransferSend, Payload: [_, TimerTransfer, ..] }:
                CooperativeExecutor.OnRealTimerStarted();
                break;
        }
    }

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
