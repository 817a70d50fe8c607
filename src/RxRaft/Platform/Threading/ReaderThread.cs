using System.Threading;

namespace RxRaft;

/// <summary>A thread that reads a connection. Between two reads, a node may borrow it for other work.</summary>
/// <param name="startReplacement">Starts a thread that reads the connection in place of this one.</param>
internal sealed class ReaderThread(Action startReplacement)
{
    /// <summary>How many reads may wait in the node's input queue before the thread pauses.</summary>
    private const int MaxQueuedReads = 4;

    [ThreadStatic]
    private static ReaderThread? current;

    private IReaderBorrower? borrower;
    private int queuedReads;
    private Action? resume;

    /// <summary>The calling thread, if it is delivering the messages of a read; otherwise null.</summary>
    public static ReaderThread? Current => current;

    /// <summary>
    /// Whether to stop reading for now. A peer that sends more than the node can process is then slowed down by TCP, and does not fill this
    /// node's memory.
    /// </summary>
    public bool MustPauseReading => Volatile.Read(ref queuedReads) > MaxQueuedReads;

    /// <summary>Delivers the messages of a read, and then runs the work that they have caused.</summary>
    /// <returns>False if another thread has taken over the connection meanwhile.</returns>
    public bool Deliver<T>(Action<T> deliver, T messages)
    {
        (current, borrower) = (this, null);
        try
        {
            deliver(messages);
        }
        finally
        {
            current = null;
        }
        return borrower?.RunOnReader(this) ?? true;
    }

    /// <summary>Reserves this thread for the time after the current delivery. Fails if another node has done so.</summary>
    public bool TryReserve(IReaderBorrower candidate) => (borrower ??= candidate) == candidate;

    /// <summary>Lets a new thread read the connection.</summary>
    public void Replace() => startReplacement();

    /// <summary>Counts reads whose messages enter (1) or leave (-1) the node's input queue. Can be called from any thread.</summary>
    public void AddQueuedReads(int count)
    {
        if (Interlocked.Add(ref queuedReads, count) <= MaxQueuedReads) EndPause();
    }

    /// <summary>Calls an action once, on any thread: when the node has caught up, or at <see cref="EndPause"/>.</summary>
    /// <remarks>Polling would leave the node idle, because the shortest wait on Windows takes 15.6 ms.</remarks>
    public void Pause(Action onEnded)
    {
        Interlocked.Exchange(ref resume, onEnded);
        if (!MustPauseReading) EndPause();
    }

    public void EndPause() => Interlocked.Exchange(ref resume, null)?.Invoke();
}

/// <summary>Has work for a <see cref="ReaderThread"/> that it has reserved.</summary>
internal interface IReaderBorrower
{
    /// <summary>Runs that work on the calling thread, which is the reader, and is no longer within a step.</summary>
    /// <returns>False if another thread has taken over its connection.</returns>
    bool RunOnReader(ReaderThread reader);
}
