using System.Reactive.Concurrency;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>
/// Runs the work of a node: <see cref="ThreadPolicy"/> on real threads, <see cref="VirtualThreads"/> in virtual time and in a browser.
/// </summary>
internal interface INodeThreads
{
    /// <summary>Runs the node's steps, one at a time.</summary>
    IInputQueue InputQueue { get; }

    /// <summary>The node's clock, and the timer that wakes it at its next deadline.</summary>
    IScheduler Node { get; }

    /// <summary>Runs the timers for the end of the lease, request timeouts, and the pauses between attempts.</summary>
    IScheduler Timers { get; }

    /// <summary>Applies commands, one work item at a time.</summary>
    IScheduler StateMachine { get; }

    /// <summary>Runs the leader's work, and other code of the application that may never return.</summary>
    IScheduler LeaderWork { get; }

    /// <summary>Writes and verifies snapshots, and computes state digests.</summary>
    IScheduler Snapshots { get; }

    /// <summary>Decides where a client continues after a pause: at once on the timer's thread, or on another.</summary>
    TaskCreationOptions PauseTaskOptions { get; }

    /// <summary>Flushes the <see cref="RequestQueue"/>, now or soon. Called after each new request.</summary>
    void OnRequestQueued();

    /// <summary>Runs the code of a client that got its answer.</summary>
    void RunContinuation(IThreadPoolWorkItem continuation);

    /// <summary>Cancels the token of the leader's work at once. Its callbacks may run later.</summary>
    void CancelLeaderWork(CancellationTokenSource source);

    /// <summary>Completes when no thread runs a step, applies commands or writes a snapshot any more. Can be repeated.</summary>
    Task StopAsync();
}
