using System.Collections.Concurrent;
using System.Diagnostics;
using System.Reactive.Concurrency;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Decides which thread runs each piece of a node's work, and what happens if that work takes long.</summary>
/// <remarks>
/// Waking a thread takes longer than a step. So work runs on a thread that is awake anyway, until it stalls that thread: until
/// <see cref="CheckForStalls"/> finds it there twice, after 5 to 30 ms. A <i>reader</i> is a thread that reads a connection.
/// <code>
/// work                           runs on                                   if it takes long
/// a step                         the thread that brings the input          after 200 µs the node's thread continues
/// requests of a single client    the client's thread, as a step
/// requests of many clients       the continuation thread, as one step      the next check takes them
/// the state machine              the reader that caused the work,          a new thread reads the connection,
///                                otherwise the state machine's thread      and no reader is borrowed for 100 ms
/// clients after await            the continuation thread                   the other clients move to the thread pool
/// RxRaft's own requests          the reply thread, which runs no code of a caller
/// timers; snapshots              a thread each
/// the leader's work              the thread pool
/// callbacks of its token         a new thread
/// observers; timers in advance   the observer threads of the process       another thread runs the other observers
/// </code>
/// The benchmark <c>ablation</c> measures what each of these rules gains.
/// </remarks>
internal sealed class ThreadPolicy : INodeThreads, IReaderBorrower, IAsyncDisposable
{
    /// <summary>No reader is borrowed for this many checks after one has stalled.</summary>
    private const int ReaderPauseChecks = 20;

    /// <summary>This many checks follow a stall of the clients, because code that blocks tends to do so again.</summary>
    private const int QuickChecks = 20;

    private static readonly TimeSpan ReaderTimeSlice = TimeSpan.FromMilliseconds(1);

    private readonly RequestQueue requests;
    private readonly Action flushRequests;
    private readonly StateMachineQueue stateMachine;
    private readonly ConcurrentQueue<IThreadPoolWorkItem> continuations = new(), replies = new();
    private readonly EventLoop nodeThread, timerThread, snapshotThread;
    private readonly WorkerThread stateMachineThread, continuationThread, replyThread;
    private readonly StallWatch watch;
    private readonly StallDetector readerStall = new(), continuationStall = new();

    private ReaderThread? borrowedReader;
    private volatile int remainingReaderPause;
    private int remainingQuickChecks;
    private volatile bool isStopped;
    private bool isFlushInPool;
    private int poolHelpers;        // work items that wait in the thread pool, each to run one continuation

    /// <param name="id">For the names of the threads.</param>
    /// <param name="requests">The requests that wait for a step.</param>
    /// <param name="stepScheduler">The user's scheduler for steps, if there is one.</param>
    /// <param name="watchScheduler">Lets tests run the checks in virtual time.</param>
    public ThreadPolicy(NodeId id, RequestQueue requests, IScheduler? stepScheduler = null, IScheduler? watchScheduler = null)
    {
        (this.requests, flushRequests) = (requests, requests.Flush);
        nodeThread = new($"raft {id}", BootTimeTimer.TryCreate());      // other threads can set that timer without waking this one
        snapshotThread = new($"raft {id} snapshots");
        timerThread = new($"raft {id} timers", BootTimeTimer.TryCreate());
        stateMachineThread = new($"raft {id} state machine", RunOnStateMachineThread);
        continuationThread = new($"raft {id} continuations", RunOnContinuationThread);
        replyThread = new($"raft {id} replies", RunOnReplyThread);
        Internal = new InternalThreads(this);
        stateMachine = new(OnStateMachineWorkQueued);
        watch = new(watchScheduler ?? nodeThread, CheckForStalls);
        Node = stepScheduler ?? nodeThread;
        InputQueue = new(Node) { IsInline = stepScheduler is null };
    }

    public InputQueue InputQueue { get; }

    public IScheduler Node { get; }

    public IScheduler Timers => timerThread;

    public IScheduler StateMachine => stateMachine;

    public IScheduler LeaderWork => TaskPoolScheduler.Default;

    public ObserverScheduler Observers => ObserverThreads.Instance;

    public IScheduler Snapshots => snapshotThread;

    public TimeSpan MaxBackupDelay => TimeSpan.FromSeconds(1);

    public IRequestThreads Internal { get; }

    private bool HasSingleClient => requests.WaitingClients.Value <= 1;

    private bool IsContinuationThreadBlocked => isStopped || continuationStall.IsStalled;

    public void OnRequestQueued()
    {
        if (HasSingleClient) FlushRequests();
        else if (!IsContinuationThreadBlocked) continuationThread.Wake();
        else if (!Interlocked.Exchange(ref isFlushInPool, true)) ThreadPool.UnsafeQueueUserWorkItem(FlushInPool, null);
        watch.Start();
    }

    public void RunContinuation(IThreadPoolWorkItem continuation) => QueueContinuation(continuation);

    public void QueueContinuation(IThreadPoolWorkItem continuation) => Enqueue(continuations, continuation);

    public void CancelLeaderWork(CancellationTokenSource source) => LostTokens.Cancel([source]);

    public void StartHandler(Action handler) => new HandlerContext(Observers.Handlers).Post(_ => handler(), state: null);

    public void StartLookahead(Action search) => Observers.Run(search);

    /// <summary>Runs the state machine on a reader that is no longer within a step.</summary>
    /// <returns>False if another thread has taken over its connection.</returns>
    public bool RunOnReader(ReaderThread reader)
    {
        if (Interlocked.CompareExchange(ref borrowedReader, reader, null) is not null)
        {
            WakeThreads();
            return true;
        }

        watch.Start();
        var startedAt = Stopwatch.GetTimestamp();
        do stateMachine.RunNext(); while (stateMachine.NeedsThread && Stopwatch.GetElapsedTime(startedAt) < ReaderTimeSlice);
        WakeThreads();

        readerStall.OnProgress();
        return Interlocked.CompareExchange(ref borrowedReader, null, reader) == reader;
    }

    /// <inheritdoc/>
    /// <remarks>Does not wait for the code of a client: that code may itself wait until the node has stopped.</remarks>
    public async Task StopAsync()
    {
        isStopped = true;
        Interlocked.Exchange(ref borrowedReader, null)?.Replace();
        WakeThreads();

        // The current step, command and snapshot end first, because they may need the other threads.
        snapshotThread.Dispose();
        var steps = InputQueue.IsInline ? InputQueue.Close() : Task.CompletedTask;      // a user's scheduler may stand still
        await Task.WhenAll(steps, stateMachine.Close(), snapshotThread.Completion).ConfigureAwait(false);

        stateMachineThread.Dispose();
        continuationThread.Dispose();
        replyThread.Dispose();
        nodeThread.Dispose();
        timerThread.Dispose();
        await Task.WhenAll(nodeThread.Completion, timerThread.Completion).ConfigureAwait(false);
    }

    public ValueTask DisposeAsync() => new(StopAsync());

    private void Enqueue(ConcurrentQueue<IThreadPoolWorkItem> queue, IThreadPoolWorkItem continuation)
    {
        queue.Enqueue(continuation);
        watch.Start();
        if (!stateMachine.IsRunningOnCurrentThread || isStopped) WakeThreads();        // otherwise once, for all answers of the work item
    }

    /// <remarks>From within the input queue, so that the step starts only after the flush has released its lock.</remarks>
    private void FlushRequests() => InputQueue.RunExclusively(flushRequests);

    private void FlushInPool(object? state)
    {
        Interlocked.Exchange(ref isFlushInPool, false);
        FlushRequests();
    }

    private void OnStateMachineWorkQueued()
    {
        if (remainingReaderPause == 0 && ReaderThread.Current?.TryReserve(this) == true) watch.Start();
        else if (stateMachine.NeedsThread) stateMachineThread.Wake();
    }

    private void RunOnStateMachineThread()
    {
        stateMachine.RunNext();
        WakeThreads();
    }

    private void RunOnContinuationThread()
    {
        while (continuations.TryDequeue(out var continuation))
        {
            continuation.Execute();
            continuationStall.OnProgress();
        }

        if (!requests.IsEmpty) FlushRequests();
        continuationStall.OnProgress();
        if (!continuations.IsEmpty) continuationThread.Wake();
    }

    private void RunOnReplyThread()
    {
        while (replies.TryDequeue(out var reply)) reply.Execute();
        if (!requests.IsEmpty) FlushRequests();
    }

    /// <summary>Wakes each thread that has waiting work. Lets the thread pool help with blocked continuations.</summary>
    /// <remarks>They stay in their queue, because the continuation thread may only be late, and the pool may be blocked.</remarks>
    private void WakeThreads()
    {
        if (stateMachine.NeedsThread) stateMachineThread.Wake();
        if (!replies.IsEmpty) replyThread.Wake();
        if (!continuations.IsEmpty) continuationThread.Wake();
        while (isStopped && replies.TryDequeue(out var reply)) ThreadPool.UnsafeQueueUserWorkItem(reply, preferLocal: false);
        if (!IsContinuationThreadBlocked) return;

        for (var missing = continuations.Count - Volatile.Read(ref poolHelpers); missing > 0; missing--)
        {
            Interlocked.Increment(ref poolHelpers);
            ThreadPool.UnsafeQueueUserWorkItem(static policy => policy.ContinueInPool(), this, preferLocal: false);
        }
    }

    private void ContinueInPool()
    {
        // In this order, WakeThreads may queue too many helpers, but never too few.
        Interlocked.Decrement(ref poolHelpers);
        if (continuations.TryDequeue(out var continuation)) continuation.Execute();
    }

    /// <returns>Whether something is left to watch.</returns>
    private bool CheckForStalls()
    {
        var isReaderBorrowed = Volatile.Read(ref borrowedReader) is not null;
        var areClientsWaiting = !continuations.IsEmpty;

        if (remainingReaderPause > 0) remainingReaderPause--;
        if (readerStall.Check(hasWork: isReaderBorrowed)) ReplaceStalledReader();
        if (remainingQuickChecks > 0) remainingQuickChecks--;
        if (continuationStall.Check(hasWork: areClientsWaiting)) OnContinuationsStalled();

        WakeThreads();
        if (!requests.IsEmpty) FlushRequests();
        return isReaderBorrowed || areClientsWaiting || remainingReaderPause > 0 || remainingQuickChecks > 0;
    }

    private void OnContinuationsStalled()
    {
        remainingQuickChecks = QuickChecks;
        continuationThread.Wake();      // ends the stall if it was only late
    }

    private void ReplaceStalledReader()
    {
        remainingReaderPause = ReaderPauseChecks;
        Interlocked.Exchange(ref borrowedReader, null)?.Replace();
        readerStall.OnProgress();
    }

    private sealed class InternalThreads(ThreadPolicy policy) : IRequestThreads
    {
        public IScheduler Timers => policy.Timers;

        public void OnRequestQueued()
        {
            if (policy.HasSingleClient) policy.FlushRequests();
            else policy.replyThread.Wake();
            policy.watch.Start();
        }

        public void RunContinuation(IThreadPoolWorkItem continuation) => QueueContinuation(continuation);

        public void QueueContinuation(IThreadPoolWorkItem continuation) => policy.Enqueue(policy.replies, continuation);
    }
}
