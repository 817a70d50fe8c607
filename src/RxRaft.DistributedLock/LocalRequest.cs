using RxRaft.Hosting;

namespace RxRaft.DistributedLock;

/// <summary>A holder or a waiter, as its own process knows it. Thread-safe.</summary>
internal sealed class LocalRequest
{
    /// <param name="onLost">Gets the fencing token and the reason, if the request has held its lock.</param>
    public LocalRequest(LeaseKeeper keeper, string name, TaskCreationOptions continuations, Action<long, string> onLost)
    {
        WaitEnded = new(continuations);
        Lease = keeper.Add(OnHeld, reason =>
        {
            WaitEnded.TrySetResult(false);
            if (Token > 0) onLost(Token, reason);
        }, resource: name);
    }

    public LeaseHandle Lease { get; }

    /// <summary>The fencing token; 0 until the lock is held.</summary>
    public long Token { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>True when the lock is held; false when the wait has ended for any other reason.</summary>
    public TaskCompletionSource<bool> WaitEnded { get; }

    private void OnHeld(long token)
    {
        Token = token;
        WaitEnded.TrySetResult(true);
    }
}
