using RxRaft.Coordination;

namespace RxRaft.DistributedLock;

internal enum LockMode { Exclusive, Shared, Semaphore }

/// <summary>What a request asks for.</summary>
/// <param name="MaxCount">The number of tickets of a semaphore; otherwise 1.</param>
internal sealed record LockTarget(string Name, LockMode Mode, int MaxCount = 1)
{
    public const int MaxNameLength = 256;

    /// <summary>Targets with the same queue are equal. A semaphore and a lock with the same name have different queues.</summary>
    /// <remarks>The default order of strings would depend on the culture of the node.</remarks>
    public static readonly Comparer<LockTarget> QueueOrder = Comparer<LockTarget>.Create((one, other) =>
        one.IsSemaphore == other.IsSemaphore ? string.CompareOrdinal(one.Name, other.Name) : one.IsSemaphore.CompareTo(other.IsSemaphore));

    private bool IsSemaphore => Mode == LockMode.Semaphore;

    /// <summary>Returns the kind and the name, for messages.</summary>
    public string GetQueueName() => (IsSemaphore ? "semaphore " : "lock ") + Name;

    public bool IsValid() => Name is { Length: > 0 and <= MaxNameLength } && Enum.IsDefined(Mode) && MaxCount > 0;
}

/// <summary>A holder or a waiter, as the cluster knows it.</summary>
/// <param name="Arrival">Orders the waiters.</param>
/// <param name="Token">The fencing token; 0 unless the request holds its lock.</param>
/// <param name="HasWaited">Whether its client learns the token from the state or from a release, and not from its own command.</param>
internal sealed record LockRequest(LeaseId Key, LockTarget Target, long Arrival, long Token = 0, bool HasWaited = false);
