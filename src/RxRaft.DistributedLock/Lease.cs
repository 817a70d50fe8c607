namespace RxRaft.DistributedLock;

/// <summary>A holder or a waiter, as its own process knows it. Its <see cref="LeaseKeeper"/> changes it, under a lock.</summary>
internal sealed class Lease(long number, LockTarget target, TaskCreationOptions continuations)
{
    public long Number => number;

    public LockTarget Target => target;

    /// <summary>The cluster keeps the request at least until this time of the local clock. Null until it has confirmed it.</summary>
    public TimeSpan? ValidUntil { get; set; }

    /// <summary>The fencing token; 0 until the lock is granted.</summary>
    public long Token { get; set; }

    /// <summary>Whether the lock was given to the caller. Before that, the lease can outlast <see cref="ValidUntil"/>.</summary>
    public bool IsHeld { get; set; }

    /// <summary>Set by the finalizer of the handle.</summary>
    public bool IsAbandoned { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>True when the lock is held; false when the wait has ended for any other reason.</summary>
    public TaskCompletionSource<bool> WaitEnded { get; } = new(continuations);

    public CancellationTokenSource Lost { get; } = new();
}
