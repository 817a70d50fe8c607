using System.Reactive.Concurrency;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>
/// Runs the work of a node: <see cref="ThreadPolicy"/> on real threads, <see cref="VirtualThreads"/> in virtual time and in a browser.
/// </summary>
internal interface INodeThreads : IRequestThreads
{
    /// <summary>The threads of <see cref="ClientRequests.Internal"/>. They run no code of a caller, and need no thread pool.</summary>
    IRequestThreads Internal { get; }

    /// <summary>Runs the node's steps, one at a time.</summary>
    InputQueue InputQueue { get; }

    /// <summary>The node's clock, and the timer that wakes it at its next deadline.</summary>
    IScheduler Node { get; }

    /// <summary>Runs the timers that the application can observe, such as backoffs: see <see cref="NodeState.ApplicationTime"/>.</summary>
    IScheduler ApplicationTimers => Timers;

    /// <summary>Applies commands, one work item at a time.</summary>
    IScheduler StateMachine { get; }

    /// <summary>Runs the leader's work, and other code of the application that may never return.</summary>
    IScheduler LeaderWork { get; }

    /// <summary>Runs the observers of users, outside the steps and the state machine.</summary>
    ObserverScheduler Observers { get; }

    /// <summary>Writes and verifies snapshots, and computes state digests.</summary>
    IScheduler Snapshots { get; }

    /// <summary>How long a backup may wait for the node's own work. 0 in virtual time, which may stand still meanwhile.</summary>
    TimeSpan MaxBackupDelay => TimeSpan.Zero;

    /// <summary>Starts the handler of an outbox item. On real threads it may block, also after an <c>await</c>.</summary>
    void StartHandler(Action handler) => LeaderWork.Schedule(handler);

    /// <summary>Starts the search for due timers. It may block, and needs no thread pool, because leases expire by timers.</summary>
    void StartLookahead(Action search) => LeaderWork.Schedule(search);

    /// <summary>Cancels the token of the leader's work at once. Its callbacks may run later.</summary>
    void CancelLeaderWork(CancellationTokenSource source);

    /// <summary>Completes when no thread runs a step, applies commands or writes a snapshot any more. Can be repeated.</summary>
    Task StopAsync();
}
