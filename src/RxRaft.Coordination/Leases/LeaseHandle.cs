using System.Diagnostics.CodeAnalysis;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>One lease of a <see cref="LeaseKeeper"/>. Thread-safe. Calls after its end do nothing.</summary>
[Experimental("RXRAFT002")]
public sealed class LeaseHandle : IDisposable
{
    private readonly LeaseKeeper keeper;

    internal LeaseHandle(LeaseKeeper keeper, LeaseId id, Action<long> onHeld, Action<string> onLost) =>
        (this.keeper, Id, OnHeld, OnLost) = (keeper, id, onHeld, onLost);

    /// <summary>The id for the command that calls <see cref="LeaseTable.Grant"/>.</summary>
    public LeaseId Id { get; }

    /// <summary>Cancelled when the lease is lost. If it is held, that happens before the cluster lets it expire.</summary>
    /// <remarks>
    /// Reading this property checks the clock, because after a pause of the process its caller may run before the timer does. Callbacks
    /// run on a thread of their own. Keep them short: after 20 ms, those of other leases move to the thread pool, which may be late.
    /// </remarks>
    public CancellationToken Lost
    {
        get
        {
            keeper.EndIfOverdue(this);
            return LostSource.Token;
        }
    }

    internal CancellationTokenSource LostSource { get; } = new();

    /// <summary>What it protects; null if its owner has not said so.</summary>
    internal string? Resource { get; init; }

    /// <summary>See <see cref="WorkTracker.Hold"/>.</summary>
    internal IDisposable? Tracking { get; set; }

    internal Action<long> OnHeld { get; }

    internal Action<string> OnLost { get; }

    /// <summary>Set within a step of the keeper, a moment before the token is cancelled.</summary>
    internal bool IsLost { get; set; }

    internal bool IsAbandoned { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>Begins the renewals. Call it when the cluster has answered that it has granted the lease.</summary>
    public void Confirm() => keeper.Step(new LeaseInput.Confirmed(Id.Number));

    /// <summary>Asks for the call of <c>onHeld</c>, which follows once the lease is confirmed and has half of its time left.</summary>
    /// <param name="fencingToken">The lease's latest token, or 0. Call this method for each new token, or the lease expires.</param>
    /// <remarks>Until it is held, a lease is lost only when the cluster says so. That lets a waiter keep its place in an outage.</remarks>
    public void Hold(long fencingToken) => keeper.Step(new LeaseInput.Wanted(Id.Number, fencingToken));

    /// <summary>Renews a confirmed lease now, for a caller that cannot wait for the next regular renewal.</summary>
    /// <exception cref="RaftRequestException">The cluster has not answered in time.</exception>
    /// <exception cref="OperationCanceledException">The wait was cancelled.</exception>
    public Task RenewAsync(CancellationToken cancellationToken) => keeper.RenewAsync(Id.Number, cancellationToken);

    /// <summary>Loses the lease at the next renewal. For finalizers: it only sets a flag.</summary>
    public void Abandon() => IsAbandoned = true;

    /// <summary>Ends the renewals, without cancelling <see cref="Lost"/>. The lease expires, unless a command removes it before.</summary>
    public void Dispose() => keeper.Remove(this);
}
