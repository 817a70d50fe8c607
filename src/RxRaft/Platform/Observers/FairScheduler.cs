using System.Collections.Concurrent;
using System.Reactive.Concurrency;
using System.Threading;

namespace RxRaft;

/// <summary>Queues its actions on the shared threads one at a time, so that a burst cannot starve other work.</summary>
/// <remarks>The actions still run in parallel, and may block. Thread-safe.</remarks>
internal sealed class FairScheduler(ObserverScheduler threads) : ObserverScheduler
{
    private readonly ConcurrentQueue<Action> actions = new();
    private int actionCount;

    public override bool IsConcurrent => true;

    public override IScheduler Timer => threads.Timer;

    public override void Run(Action action)
    {
        actions.Enqueue(action);
        if (Interlocked.Increment(ref actionCount) == 1) threads.Run(RunNext);
    }

    public override void RunAfterPause(Action action) => threads.RunAfterPause(() => Run(action));

    private void RunNext()
    {
        actions.TryDequeue(out var action);
        if (Interlocked.Decrement(ref actionCount) > 0) threads.Run(RunNext);
        action!();
    }
}
