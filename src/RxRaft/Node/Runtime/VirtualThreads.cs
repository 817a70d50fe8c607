using System.Reactive.Concurrency;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Runs all work of a node on one scheduler, which the node does not stop: in virtual time, or in a browser.</summary>
internal sealed class VirtualThreads(IScheduler scheduler, RequestQueue requests) : INodeThreads
{
    private readonly ObserverTrampoline observers = new(scheduler);
    private bool isFlushScheduled;

    public InputQueue InputQueue => field ??= new(observers.MarkAsNode(Node)) { PlanBatch = PlanBatch };

    /// <inheritdoc cref="InputQueue.PlanBatch"/>
    public Func<BatchPlan> PlanBatch { get; init; } = static () => BatchPlan.Immediate;

    public IScheduler Node { get; } = scheduler;

    public IScheduler StateMachine { get => observers.MarkAsNode(field); init; } = scheduler;

    public ObserverScheduler Observers => observers;

    public IScheduler Timers => Node;

    public IScheduler ApplicationTimers { get; init; } = scheduler;

    public IScheduler LeaderWork => Node;

    public IScheduler Snapshots => Node;

    public IRequestThreads Internal => this;

    /// <remarks>As in real time, a first request starts at once, and those that directly follow it become one input.</remarks>
    public void OnRequestQueued()
    {
        if (isFlushScheduled) return;

        isFlushScheduled = true;
        requests.Flush();
        Node.Schedule(() =>
        {
            isFlushScheduled = false;
            requests.Flush();
        });
    }

    public void RunContinuation(IThreadPoolWorkItem continuation) => continuation.Execute();

    public void QueueContinuation(IThreadPoolWorkItem continuation) => Node.Schedule(continuation.Execute);

    public void CancelLeaderWork(CancellationTokenSource source) => source.Cancel();

    public Task StopAsync() => Task.CompletedTask;
}
