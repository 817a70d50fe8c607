using System.Runtime.CompilerServices;

namespace RxRaft;

/// <summary>The threads for many observers of one kind, such as those of one query. Thread-safe.</summary>
internal sealed class ObserverShare(ObserverScheduler threads)
{
    /// <summary>More than one, because operators before the lock, and the deserialization, can run in parallel.</summary>
    private const int ThreadsPerCombiner = 4;

    private static readonly ConditionalWeakTable<object, ObserverScheduler> ByCombiner = [];

    private readonly ObserverScheduler fairShare = threads.CreateFairShare();

    /// <summary>Returns the scheduler for a new observer.</summary>
    /// <remarks>
    /// An operator such as <c>CombineLatest</c> holds a lock while its subscriber runs. All its sources would wait for that lock, each on
    /// a thread. So they wait in a queue of their own instead, where they delay no other observer.
    /// </remarks>
    public ObserverScheduler GetScheduler<T>(IObserver<T> observer) =>
        fairShare.IsConcurrent && RxPipeline.FindCombiner(observer) is { } combiner
            ? ByCombiner.GetValue(combiner, _ => new LimitedScheduler(fairShare, ThreadsPerCombiner))
            : fairShare;
}
