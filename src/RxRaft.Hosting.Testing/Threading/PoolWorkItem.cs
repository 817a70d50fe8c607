namespace RxRaft.Testing;

/// <summary>A work item that a simulation, or its test, has queued to the thread pool. Its worker can be held back.</summary>
internal sealed class PoolWorkItem
{
    /// <summary>The items of all simulations that no worker has taken yet, oldest first.</summary>
    private static readonly List<PoolWorkItem> Queued = [];

    private static volatile int queuedCount;

    [ThreadStatic] private static PoolWorkItem? lastTaken;

    private readonly long id;
    private readonly int? taskId;
    private readonly object gate = new();
    private readonly string workerName;
    private volatile Thread? worker;
    private volatile bool isHeld;
    private volatile bool isIgnored;
    private bool isReleased;

    /// <param name="id">The runtime's id: a hash code, so two items have the same one with a chance of 1 in 67 million.</param>
    /// <param name="taskId">The <see cref="Task.Id"/>, if the item is a task.</param>
    /// <param name="executor">The simulation.</param>
    /// <param name="process">The process that has queued it; null if the test has.</param>
    public PoolWorkItem(long id, int? taskId, CooperativeExecutor executor, VirtualProcess? process)
    {
        (this.id, this.taskId, Executor, Process) = (id, taskId, executor, process);
        workerName = $"Simulated {process?.Name ?? "test"}";
        lock (Queued)
        {
            Queued.Add(this);
            queuedCount = Queued.Count;
        }
    }

    /// <summary>The item that the calling thread runs; null if it runs none of a simulation.</summary>
    /// <remarks>Null as soon as the item has ended, because a worker that retires then queues its local items a second time.</remarks>
    public static PoolWorkItem? Current => lastTaken is { IsFinished: false } item ? item : null;

    /// <summary>The <see cref="Current"/> item, if the test has queued it and it has not woken a process so far.</summary>
    public static PoolWorkItem? CurrentOfTest => Current is { Process: null } item ? item : null;

    public CooperativeExecutor Executor { get; }

    /// <summary>The process whose code it runs. For an item of the test it is null, until the item turns out to wake a process.</summary>
    public VirtualProcess? Process { get; set; }

    /// <summary>The thread that runs it. Only for an item that has been taken.</summary>
    public Thread Worker => worker!;

    /// <summary>Whether its worker has come to <see cref="Hold"/>.</summary>
    public bool IsHeld => isHeld;

    /// <summary>Whether it has run, or is of no concern to the simulation.</summary>
    /// <remarks>The runtime has no event for the end of an item, but the pool then resets the name of the worker.</remarks>
    public bool IsFinished => isIgnored || (worker is { } thread && !ReferenceEquals(thread.Name, workerName));

    /// <summary>Returns the item that the calling worker is about to run; null if it belongs to no simulation.</summary>
    public static PoolWorkItem? Take(long id)
    {
        lastTaken = null;
        if (queuedCount == 0 || Remove(item => item.id == id) is not { } taken) return null;

        Thread.CurrentThread.Name = taken.workerName;
        taken.worker = Thread.CurrentThread;
        lastTaken = taken;
        return taken;
    }

    /// <summary>Ends the wait for the item of a task that has ended, if no worker has taken it.</summary>
    /// <remarks>A worker takes a task back from its own queue if it cancels it, or waits for it. The pool has no event for that.</remarks>
    public static void OnTaskEnded(int taskId)
    {
        if (queuedCount > 0) Remove(item => item.taskId == taskId)?.Ignore();
    }

    /// <summary>Blocks the calling worker until <see cref="Release"/>.</summary>
    /// <returns>False after the timeout.</returns>
    public bool Hold(TimeSpan timeout)
    {
        isHeld = true;
        lock (gate) return isReleased || Monitor.Wait(gate, timeout);
    }

    public void Release()
    {
        lock (gate)
        {
            isReleased = true;
            Monitor.Pulse(gate);
        }
    }

    /// <summary>Lets the item run without a turn.</summary>
    public void Ignore()
    {
        isIgnored = true;
        Remove(item => item == this);
        Release();
    }

    private static PoolWorkItem? Remove(Predicate<PoolWorkItem> match)
    {
        lock (Queued)
        {
            if (Queued.Find(match) is not { } item) return null;

            Queued.Remove(item);
            queuedCount = Queued.Count;
            return item;
        }
    }
}
