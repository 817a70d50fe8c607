using System.Reactive.Concurrency;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>The schedulers and threads that run the parts of a node.</summary>
/// <param name="InputQueue">Runs the node's steps, one at a time.</param>
/// <param name="Node">The node's clock, and the timer that wakes it at its next deadline.</param>
/// <param name="Timers">Runs the timers for the end of the lease, request timeouts, and the pauses between attempts.</param>
/// <param name="StateMachine">Applies commands.</param>
/// <param name="LeaderWork">Runs the leader's work, and other code of the application that may never return.</param>
/// <param name="Snapshots">Writes and verifies snapshots, and computes state digests.</param>
/// <param name="RunContinuation">Runs the code of a caller that got its answer: at once, or on another thread.</param>
/// <param name="PauseTaskOptions">Decides where a client continues after a pause: at once on the timer's thread, or on another.</param>
/// <param name="CancelLeaderWork">
/// Cancels the leader's work. The token is cancelled at once. Its callbacks run on the thread pool; in virtual time they run at once, too.
/// </param>
/// <param name="StopThreads">
/// Ends the node's own threads, each after its current work. Completes when they have ended, and no other thread runs a step, applies
/// commands or writes a snapshot.
/// </param>
internal sealed record RaftNodeThreads(
    IInputQueue InputQueue, IScheduler Node, IScheduler Timers, IScheduler StateMachine, IScheduler LeaderWork,
    IScheduler Snapshots, Action<IThreadPoolWorkItem> RunContinuation, TaskCreationOptions PauseTaskOptions,
    Action<CancellationTokenSource> CancelLeaderWork, Func<Task> StopThreads)
{
    /// <summary>Creates the threads of a node in production. See <see cref="DedicatedNodeThreads"/> for what runs where.</summary>
    /// <param name="nodeId">The node's id, for the names of its threads.</param>
    /// <param name="requests">Returns the node's pending requests. Called only while the node runs.</param>
    /// <param name="clock">Measures how fast the state machine is; by default the system's clock.</param>
    /// <param name="hasRequestTimeout">See <see cref="DedicatedNodeThreads.HasRequestTimeout"/>.</param>
    public static RaftNodeThreads CreateDedicated(
        NodeId nodeId, Func<PendingRequests> requests, TimeProvider? clock = null, bool hasRequestTimeout = false)
    {
        var threads = new DedicatedNodeThreads(nodeId, requests, clock ?? TimeProvider.System) { HasRequestTimeout = hasRequestTimeout };
        return CreateWithRealTime(
            $"raft {nodeId}", threads.InputQueue, threads.Node, threads.StateMachine, Seq(threads.Node, threads.StateMachineThread),
            threads.RunContinuation, () => threads.DisposeAsync().AsTask());
    }

    /// <summary>Runs the steps on a given scheduler. If that is a virtual-time scheduler, everything else runs on it, too.</summary>
    /// <remarks>
    /// With a real scheduler, all other work gets its own threads: work that blocks the scheduler could otherwise keep the node from
    /// noticing that its lease has ended. All real schedulers of Rx derive from <see cref="LocalScheduler"/>. Its virtual-time schedulers,
    /// and wrappers around them, do not.
    /// </remarks>
    public static RaftNodeThreads ForScheduler(IScheduler scheduler)
    {
        if (scheduler is not LocalScheduler) return ForSingleScheduler(scheduler);

        var stateMachineThread = new DedicatedThreadScheduler("raft state machine");
        return CreateWithRealTime(
            "raft", new SchedulerInputQueue(scheduler), scheduler, stateMachineThread, Seq1(stateMachineThread), QueueToThreadPool,
            () => Task.CompletedTask);
    }

    /// <summary>Runs everything on one scheduler, which the node does not stop.</summary>
    public static RaftNodeThreads ForSingleScheduler(IScheduler scheduler) =>
        new(new SchedulerInputQueue(scheduler), scheduler, scheduler, scheduler, scheduler, scheduler,
            RunSynchronously, TaskCreationOptions.None, source => source.Cancel(), () => Task.CompletedTask);

    /// <summary>
    /// Returns the same threads; if allowed, callers' code runs synchronously on the thread that completes their request.
    /// </summary>
    public RaftNodeThreads WithSynchronousContinuations(bool allowed) => allowed ? this with { RunContinuation = RunSynchronously } : this;

    /// <summary>Queues a work item to the thread pool.</summary>
    public static void QueueToThreadPool(IThreadPoolWorkItem workItem) =>
        ThreadPool.UnsafeQueueUserWorkItem(workItem, preferLocal: false);

    private static void RunSynchronously(IThreadPoolWorkItem workItem) => workItem.Execute();

    private static RaftNodeThreads CreateWithRealTime(
        string name, IInputQueue inputQueue, IScheduler node, IScheduler stateMachine, Seq<DedicatedThreadScheduler> ownThreads,
        Action<IThreadPoolWorkItem> runContinuation, Func<Task> close)
    {
        var timers = new DedicatedThreadScheduler($"{name} timers");
        var snapshots = new DedicatedThreadScheduler($"{name} snapshots");      // threads of the pool would spin after each snapshot
        var threadsToStop = ownThreads.Add(timers);
        return new(
            inputQueue, node, timers, stateMachine, TaskPoolScheduler.Default, snapshots, runContinuation,
            TaskCreationOptions.RunContinuationsAsynchronously, source => _ = source.CancelAsync(), async () =>
            {
                // The current step and snapshot must end first, because they may need the other threads.
                snapshots.Dispose();
                await Task.WhenAll(close(), snapshots.Completion).ConfigureAwait(false);
                foreach (var thread in threadsToStop) thread.Dispose();
                await Task.WhenAll(threadsToStop.Map(thread => thread.Completion)).ConfigureAwait(false);
            });
    }
}
