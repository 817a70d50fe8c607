using System.Diagnostics.Tracing;
using System.Threading;

namespace RxRaft.Verification.Network;

/// <summary>Fails a seed that gives work to the thread pool. .NET raises that event on the thread that does so.</summary>
internal sealed class PoolWatch : EventListener
{
    private const EventKeywords ThreadPoolKeyword = (EventKeywords)2;

    private static readonly Lazy<PoolWatch> Instance = new(Create);

    private volatile bool hasSeenWork;

    /// <summary>One watch serves all seeds of the process, which may run at the same time.</summary>
    public static void Start() => _ = Instance.Value;

    protected override void OnEventSourceCreated(EventSource eventSource)
    {
        if (eventSource.Name == "System.Diagnostics.Eventing.FrameworkEventSource")
            EnableEvents(eventSource, EventLevel.Verbose, ThreadPoolKeyword);
    }

    protected override void OnEventWritten(EventWrittenEventArgs eventData)
    {
        if (eventData.EventName != "ThreadPoolEnqueueWork") return;

        hasSeenWork = true;
        World.Current?.Fail("A seed uses no thread pool", Environment.StackTrace);
    }

    /// <remarks>The pool notices a new listener only when one of its workers looks for work.</remarks>
    private static PoolWatch Create()
    {
        var watch = new PoolWatch();
        while (!SpinWait.SpinUntil(() => watch.hasSeenWork, millisecondsTimeout: 10)) ThreadPool.QueueUserWorkItem(_ => { });
        return watch;
    }
}
