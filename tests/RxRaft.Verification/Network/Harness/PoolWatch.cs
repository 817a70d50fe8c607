using System.Diagnostics.Tracing;

namespace RxRaft.Verification.Network;

/// <summary>Fails a seed that gives work to the thread pool. .NET raises that event on the thread that does so.</summary>
internal sealed class PoolWatch : EventListener
{
    private const EventKeywords ThreadPoolKeyword = (EventKeywords)2;

    private static readonly Lazy<PoolWatch> Instance = new(() => new());

    /// <summary>One watch serves all seeds of the process, which may run at the same time.</summary>
    public static void Start() => _ = Instance.Value;

    protected override void OnEventSourceCreated(EventSource eventSource)
    {
        if (eventSource.Name == "System.Diagnostics.Eventing.FrameworkEventSource")
            EnableEvents(eventSource, EventLevel.Verbose, ThreadPoolKeyword);
    }

    protected override void OnEventWritten(EventWrittenEventArgs eventData)
    {
        if (eventData.EventName == "ThreadPoolEnqueueWork") World.Current?.Fail("A seed uses no thread pool", Environment.StackTrace);
    }
}
