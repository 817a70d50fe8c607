namespace RxRaft.Testing;

/// <summary>The right to run code in a simulation. One thread has it at a time.</summary>
internal closed record Turn
{
    private Turn(Thread thread) => Thread = thread;

    public Thread Thread { get; }

    /// <summary>The test runs, and all processes wait.</summary>
    /// <param name="Thread">The last thread that has called the simulation. An asynchronous test may have left it since.</param>
    public sealed record OfTest(Thread Thread) : Turn(Thread);

    /// <summary>A process runs an action of the virtual scheduler, or a call of the test.</summary>
    public sealed record OfAction(VirtualProcess Process, Thread Thread) : Turn(Thread);

    /// <summary>A process runs a work item, on the worker of the thread pool that has taken it.</summary>
    public sealed record OfWorkItem(VirtualProcess Process, PoolWorkItem Item) : Turn(Item.Worker);
}
