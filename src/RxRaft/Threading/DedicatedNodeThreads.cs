using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>The threads of a node in production, and the rules that decide which thread runs which work.</summary>
/// <remarks>
/// Waking a thread takes longer than a step. So work runs on threads that are awake anyway; if it takes long, another thread takes over
/// what they were doing.
/// <list type="table">
/// <listheader><term>Work</term><description>Thread, and what happens if the work takes long</description></listheader>
/// <item><term>Steps</term><description>
/// The thread that delivers the input: of a connection, the storage, the timer or a client. After 200 µs another thread continues.
/// </description></item>
/// <item><term>Proposals of many clients</term><description>
/// Together on the continuation thread, or on the thread pool if that thread is stalled or the client runs on the pool. If that is late,
/// the node's own thread processes them after 5 ms.
/// </description></item>
/// <item><term>State machine</term><description>
/// Its own thread. After it has proved to be fast, the thread that has just run a step: of a connection or, without a request timeout, of a
/// client. After 5 ms another thread reads the connection, and the remaining commands go to the state machine's own thread.
/// </description></item>
/// <item><term>Code of many clients after their <c>await</c></term><description>
/// The continuation thread. After 5 ms the waiting clients continue on the thread pool.
/// </description></item>
/// <item><term>Code of a single client after its <c>await</c></term><description>
/// The thread of the connection that received the message which led to the answer. After 5 ms another thread reads the connection.
/// </description></item>
/// <item><term>Timers, snapshots, leader's work</term><description>
/// A thread for the timers of leases, retries and request timeouts, a thread for snapshots, and the thread pool for the leader's work. None
/// of them delays the others. <see cref="RaftNodeThreads"/> creates them.
/// </description></item>
/// </list>
/// </remarks>
internal sealed class DedicatedNodeThreads : IAsyncDisposable
{
    private readonly Func<PendingRequests> requests;
    private readonly ContinuationThread continuationThread;
    private readonly ReaderContinuations readerContinuations;
    private readonly ReaderStallWatch stateMachineWatch;            // watches a reader thread while it runs the state machine
    private readonly Action runStateMachine;                        // created once, not for each call

    /// <param name="nodeId">The node's id, for the names of its threads.</param>
    /// <param name="requests">Returns the node's pending requests. Called only while the node runs.</param>
    /// <param name="clock">Measures how fast the state machine is.</param>
    public DedicatedNodeThreads(NodeId nodeId, Func<PendingRequests> requests, TimeProvider clock)
    {
        this.requests = requests;
        Node = new DedicatedThreadScheduler($"raft {nodeId}");
        StateMachineThread = new DedicatedThreadScheduler($"raft {nodeId} state machine");
        StateMachine = new StateMachineScheduler(StateMachineThread, clock, GC.GetTotalPauseDuration);
        continuationThread = new ContinuationThread($"raft {nodeId} continuations", RaftNodeThreads.QueueToThreadPool, Node);
        readerContinuations = new ReaderContinuations(Node);
        stateMachineWatch = new ReaderStallWatch(Node, () => { });

        Action runQueuedWork = StateMachine.RunQueuedWork;
        runStateMachine = () => continuationThread.RunWithSingleWake(runQueuedWork);

        var batchingPolicy = new ProposalBatchingPolicy(() => requests().ProposalCount, continuationThread.RunBeforeSleep);
        InputQueue = new InputQueue(HasSingleClient, InputQueue.DefaultTimeSlice, QueueDrain, Node, OnDrainEnded, batchingPolicy);
    }

    /// <summary>Whether requests time out. A client then never runs the state machine: if that hung, its call would not return.</summary>
    public bool HasRequestTimeout { get; init; }

    /// <summary>Runs the steps, on the threads that deliver the inputs.</summary>
    public InputQueue InputQueue { get; }

    /// <summary>The node's own thread, for its clock and wake-up timer. Never runs code of clients or of the state machine.</summary>
    public DedicatedThreadScheduler Node { get; }

    /// <summary>Runs the state machine, on whichever thread is the cheapest.</summary>
    public StateMachineScheduler StateMachine { get; }

    /// <summary>The state machine's own thread.</summary>
    public DedicatedThreadScheduler StateMachineThread { get; }

    /// <summary>Runs the code of a client that got its answer.</summary>
    public void RunContinuation(IThreadPoolWorkItem continuation)
    {
        var hasManyClients = requests().Count > 2;      // the answered client still counts, and one other may wait
        if (hasManyClients || !readerContinuations.TryEnqueue(continuation)) continuationThread.Enqueue(continuation);
    }

    /// <summary>Stops accepting inputs and work for the state machine, and ends the continuation thread.</summary>
    /// <remarks>
    /// Waits until no thread runs a step, and no thread but <see cref="StateMachineThread"/> runs the state machine. The caller then ends
    /// <see cref="Node"/> and <see cref="StateMachineThread"/>.
    /// </remarks>
    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(InputQueue.Close(), StateMachine.Close()).ConfigureAwait(false);
        continuationThread.Dispose();
        readerContinuations.Dispose();
    }

    private bool HasSingleClient() => requests().Count <= 1;

    /// <summary>Runs the state machine on a thread that has just run steps, or leaves that to the state machine's own thread.</summary>
    /// <remarks>A client without a timeout can wait for the state machine. The storage, the timer and messages must not.</remarks>
    private void OnDrainEnded(bool canRunStateMachine)
    {
        if (!StateMachine.HasUnclaimedWork) return;

        var reader = ReaderThread.Current is { IsReading: true } current ? current : null;
        if (!canRunStateMachine || Node.IsCurrentThread || (reader is null ? HasRequestTimeout : !stateMachineWatch.TryWatch(reader)))
            StateMachine.ScheduleOnOwnThread();
        else if (reader is null) runStateMachine();
        else
        {
            reader.RunOtherWork(runStateMachine);
            stateMachineWatch.StopWatching(reader);
        }
    }

    /// <summary>Lets another thread process the proposals: the one on which other clients are about to propose, too.</summary>
    private void QueueDrain(IThreadPoolWorkItem inputQueue)
    {
        if (Thread.CurrentThread.IsThreadPoolThread || continuationThread.IsStalled) RaftNodeThreads.QueueToThreadPool(inputQueue);
        else continuationThread.RunAfterContinuations(inputQueue);
    }
}
