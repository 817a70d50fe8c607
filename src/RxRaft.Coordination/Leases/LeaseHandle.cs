using System.Diagnostics.CodeAnalysis;
using System.Runtime.ExceptionServices;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Coordination;

/// <summary>One claim on the lease of a <see cref="LeaseKeeper"/>. Thread-safe. Calls after the claim has ended do nothing.</summary>
[Experimental("RXRAFT002")]
public sealed class LeaseHandle : IDisposable
{
    private readonly LeaseKeeper keeper;
    private readonly TaskCompletionSource<bool> attached;

    internal LeaseHandle(LeaseKeeper keeper, LeaseId id, Action<long> onHeld, Action<string> onLost)
    {
        (this.keeper, Id, OnHeld, OnLost) = (keeper, id, onHeld, onLost);
        attached = new(keeper.CanBlock ? TaskCreationOptions.RunContinuationsAsynchronously : TaskCreationOptions.None);
    }

    /// <summary>The id for the command that calls <see cref="LeaseTable.Attach"/>.</summary>
    public LeaseId Id { get; }

    /// <summary>Cancelled when the claim is lost, which happens before the cluster gives the claim to another process.</summary>
    /// <remarks>
    /// Reading this property checks the clock, because after a process pause the caller may run before the timer does. Callbacks run on
    /// their own thread. A blocking callback delays the other callbacks of this token. It delays other claims only if 256 block at once.
    /// Once the claim is held, a command with this token is applied only while it lasts, except in a state machine that has leases itself.
    /// </remarks>
    public CancellationToken Lost
    {
        get
        {
            keeper.EndIfOverdue(this);
            return LostSource.Token;
        }
    }

    /// <summary>How long the claim lasts without another renewal. Zero once the claim is lost or disposed.</summary>
    /// <remarks>A cleanup should wait for the cluster no longer than this.</remarks>
    public TimeSpan RemainingTime => keeper.Schedule.GetRemainingTime(Id.Number, keeper.Now);

    internal LeaseTokenSource LostSource { get; } = new(lease: null);

    /// <summary>The id of its lease, once that is open.</summary>
    internal LeaseId Lease { get; set; }

    /// <summary>Why its lease could not be opened; null unless that has happened.</summary>
    internal Exception? Failure { get; set; }

    /// <summary>What it protects; null if its owner has not said so.</summary>
    internal string? Resource { get; init; }

    /// <summary>See <see cref="WorkTracker.Hold"/>.</summary>
    internal IDisposable? Tracking { get; set; }

    internal Action<long> OnHeld { get; }

    internal Action<string> OnLost { get; }

    /// <summary>Set within a step of the keeper, a moment before the token is cancelled.</summary>
    internal bool IsLost { get; set; }

    /// <summary>Returns the id of the lease for <see cref="LeaseTable.Attach"/>. Waits only if the process has had no lease.</summary>
    /// <exception cref="RaftRequestException">The cluster has not opened the lease, or the claim is lost already.</exception>
    /// <exception cref="InvalidOperationException">The cluster refuses a lease to this process. The message says what to do.</exception>
    /// <exception cref="ObjectDisposedException">The node or the client has ended.</exception>
    /// <exception cref="OperationCanceledException">The wait was cancelled.</exception>
    public async Task<LeaseId> WaitForLeaseAsync(CancellationToken cancellationToken)
    {
        if (await attached.Task.WaitAsync(cancellationToken).ConfigureAwait(false)) return Lease;

        if (Failure is not null) ExceptionDispatchInfo.Throw(Failure);
        throw new RaftRequestException(RequestFailure.Unavailable, "The cluster has not opened the lease of this process in time");
    }

    /// <summary>Requests the call of <c>onHeld</c>. The call follows as soon as the lease has at least half of its time left.</summary>
    /// <param name="fencingToken">The token that the cluster has issued to this claim.</param>
    /// <remarks>Without this call, the keeper learns of the token with its next renewal.</remarks>
    public void Hold(long fencingToken) => keeper.Step(new LeaseInput.Wanted(Id.Number, fencingToken));

    /// <summary>Gives up the claim without cancelling <see cref="Lost"/>. The next renewal ends the claim, if it still exists.</summary>
    public void Dispose() => keeper.Remove(this);

    /// <summary>Reports, after disposal, that the cluster does not have the claim. The next renewal then omits the claim.</summary>
    public void ConfirmRelease() => keeper.Step(new LeaseInput.Forgotten(Id.Number));

    internal void EndWait(bool isOpen) => attached.TrySetResult(isOpen);

    /// <summary>Says that the process has seen all grants to its lease up to a token: see <see cref="LeaseTable.Notify"/>.</summary>
    internal void Acknowledge(long token) => keeper.Step(new LeaseInput.Acknowledged(Id.Number, token));
}

/// <summary>The cluster refuses a lease to this process.</summary>
internal sealed class LeaseRefusedException(string message) : InvalidOperationException(message);
