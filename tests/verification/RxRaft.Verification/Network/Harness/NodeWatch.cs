using System.Reactive.Concurrency;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Verification.Network;

/// <summary>The threads and the metrics of a node. As on real threads, callers continue after the step that has answered them.</summary>
internal sealed class NodeWatch(World world) : INodeThreads, INodeTelemetry
{
    private bool isInContinuation;

    public VirtualThreads Inner { get; set; } = null!;

    public int StartedAttempts { get; private set; }

    public int OpenAttempts { get; private set; }

    public InputQueue InputQueue => Inner.InputQueue;
    public IScheduler Node => Inner.Node;
    public IScheduler StateMachine => Inner.StateMachine;
    public ObserverScheduler Observers => Inner.Observers;
    public IScheduler Timers => Inner.Timers;
    public IScheduler LeaderWork => Inner.LeaderWork;
    public IScheduler Snapshots => Inner.Snapshots;
    public IRequestThreads Internal => this;
    public LatencySampler ProposalLatency { get; } = new();
    public LatencySampler ReadLatency { get; } = new();
    public bool MeasuresProposals => true;

    public void OnRequestQueued() => Inner.OnRequestQueued();

    public void RunContinuation(IThreadPoolWorkItem continuation) => Node.Schedule(() =>
    {
        isInContinuation = true;
        continuation.Execute();
        isInContinuation = false;
    });

    public void QueueContinuation(IThreadPoolWorkItem continuation) => RunContinuation(continuation);

    public void CancelLeaderWork(CancellationTokenSource source) => Inner.CancelLeaderWork(source);

    public Task StopAsync() => Inner.StopAsync();

    public Task<T> MeasureReads<T>(int count, Func<Task<T>> read, Func<T, bool>? isConfirmed)
    {
        var sample = ReadLatency.Start(count);
        var result = read();
        sample?.StopAfter(result);
        return result;
    }

    public void OnTransition(Transition transition)
    {
    }

    public Task<TResult> MeasureProposal<TResult>(Func<Task<TResult>> propose) => propose();

    public Task<RequestOutcome<TResult>> MeasureProposalAttempt<TResult>(Func<Task<RequestOutcome<TResult>>> propose)
    {
        (StartedAttempts, OpenAttempts) = (StartedAttempts + 1, OpenAttempts + 1);
        var attempt = propose();
        attempt.ContinueInline().OnCompleted(() =>
        {
            OpenAttempts--;
            var isApplied = attempt is { IsCompletedSuccessfully: true, Result.IsApplied: true };
            world.Check(isInContinuation || !isApplied, "Listeners of metrics run outside a step");
        });
        return attempt;
    }
}
