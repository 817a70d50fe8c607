using RxRaft.Coordination;

namespace RxRaft.DistributedLock;

/// <summary>A holder or a waiter, as its own process knows it. Thread-safe.</summary>
internal sealed class LocalRequest
{
    private readonly TaskCompletionSource heldOrLost;

    /// <param name="onLost">Gets the fencing token and the reason, if the request has held its lock.</param>
    public LocalRequest(LeaseKeeper keeper, string name, TaskCreationOptions continuations, Action<long, string> onLost)
    {
        heldOrLost = new(continuations);
        Lease = keeper.Add(OnHeld, reason =>
        {
            heldOrLost.TrySetResult();
            if (Token > 0) onLost(Token, reason);
        }, resource: name);
    }

    public LeaseHandle Lease { get; }

    /// <summary>The fencing token; 0 until the lock is held.</summary>
    public long Token { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    public Task HeldOrLost => heldOrLost.Task;

    private void OnHeld(long token)
    {
        Token = token;
        heldOrLost.TrySetResult();
    }
}
