using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Text.Json;

namespace RxRaft.Coordination;

/// <summary>A state machine in which something lasts only while a process lives. Add it with <c>AddLeaseStateMachine</c>.</summary>
/// <typeparam name="TState">Contains a <see cref="LeaseTable"/>.</typeparam>
/// <param name="options">See <see cref="RaftStateMachine{TState}"/>.</param>
/// <param name="commandTypes">One of the commands carries a <see cref="LeaseCommand"/> to <see cref="LeaseTable.Apply"/>.</param>
[Experimental("RXRAFT002")]
public abstract class LeaseStateMachine<TState>(JsonSerializerOptions? options = null, IEnumerable<Type>? commandTypes = null)
    : RaftStateMachine<TState>(options, commandTypes), IHostedStateMachine
{
    /// <summary>How often holders renew per lifetime, from 3 to 100. With more renewals, they survive longer outages. Default: 3.</summary>
    public virtual int RenewalsPerLifetime => 3;

    internal sealed override CommandAdmission<TState> Admit => (command, client) =>
        IsAllowed(command, client.Owns) ? Right(command) : client.RefuseForeignLease();

    internal sealed override bool GrantsLeases => true;

    /// <summary>Returns the leases of a state.</summary>
    public abstract LeaseTable GetLeases(TState state);

    /// <summary>Wraps a <see cref="LeaseCommand"/> in a command of this state machine.</summary>
    public abstract ICommand<TState, LeaseResult> Wrap(LeaseCommand command);

    /// <summary>Returns whether a remote client may propose a command. It must not act on the lease of another holder.</summary>
    /// <param name="command">For a command that <c>Wrap</c> has created, call <see cref="LeaseCommand.IsAllowed"/>.</param>
    /// <param name="isOwn">Says whether a <see cref="LeaseId.Holder"/> belongs to that client.</param>
    /// <remarks>Runs at the node that receives the command, on any thread. The process of a node may propose all commands.</remarks>
    public abstract bool IsAllowed(ICommand<TState> command, Func<Guid, bool> isOwn);

    /// <summary>Names what a process holds, such as <c>lock invoices</c>, for the warning that its lease has expired.</summary>
    /// <param name="state">A state from just before the expiry.</param>
    /// <param name="lease">The lease of the process.</param>
    /// <param name="claims">The claims that are attached to it.</param>
    /// <returns>The names; by default the ids of the claims. If there are no names, nothing is logged.</returns>
    /// <remarks>Runs at the leader, on any thread. If it throws, the warning has the exception instead of the names.</remarks>
    public virtual IEnumerable<string> DescribeResources(TState state, LeaseId lease, IEnumerable<LeaseId> claims) =>
        claims.Select(claim => $"claim {claim}");

    internal override bool HoldsLease(TState state, Fence fence) =>
        LeaseId.TryParse(fence.Resource, out var claim) && GetLeases(state).IsHeld(claim, fence.Token);

    /// <remarks>This also creates the monitor, before its node starts.</remarks>
    string? IHostedStateMachine.FindMissingService(IServiceProvider services) =>
        services.GetService(typeof(LeaseMonitor<TState>)) is null
            ? "its leases would never expire, so add it with AddLeaseStateMachine"
            : null;
}
