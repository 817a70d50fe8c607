using System.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Coordination;

/// <summary>What operators can do with leases and settings. Nothing here checks permissions: the caller must.</summary>
public static class CoordinationOperations
{
    /// <summary>Revokes one lock, or the lease of a worker's process, such as one that hangs. <c>rxraft tables</c> shows the ids.</summary>
    /// <param name="operations">The operations of any node.</param>
    /// <param name="stateMachine">The name of a state machine with leases, such as <c>locks</c> or <c>workers</c>.</param>
    /// <param name="lease">The id of the lock or the lease.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="RaftRequestException">The request has failed, or there is no such lease.</exception>
    /// <remarks>
    /// The holder loses the lease by its next renewal. The next holder starts only when the old holder has released the lease, or when the
    /// lease has expired: at most about one lifetime after this returns. Only the fencing token then stops work that ignores cancellation.
    /// A process that loses the lease of a singleton service with <see cref="OnLeaseLost.Exit"/> exits.
    /// </remarks>
    public static async Task RevokeLeaseAsync(
        this RaftOperations operations, string stateMachine, LeaseId lease, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(operations);
        ArgumentNullException.ThrowIfNull(stateMachine);
        var node = await operations.GetNodeAsync(cancellationToken).ConfigureAwait(false);
        var name = Handshake.SanitizeForLog(stateMachine);
        var revoker = new LeaseRevoker(operations, lease, cancellationToken);
        var revocation = node.Machines.All.FirstOrDefault(one => one.Name == stateMachine)?.Accept(revoker)
            ?? throw new RaftRequestException(
                RequestFailure.Rejected, $"{node.Id} has no state machine '{name}' with leases: name one such as locks or workers");
        if (!await revocation.ConfigureAwait(false))
            throw new RaftRequestException(
                RequestFailure.Rejected, $"'{name}' has no lease {lease}: it may have ended, so look at the tables again");
    }

    internal static async Task<SettingsState> ReadSettingsAsync(this RaftOperations operations, CancellationToken cancellationToken)
    {
        var settings = operations.Node.Machines.Find<SettingsState>() ?? throw CreateMissingSettings(operations);
        await operations.WaitUntilCurrentAsync(cancellationToken).ConfigureAwait(false);
        return settings.LatestState.State;
    }

    /// <param name="settings">Null if the node has none.</param>
    /// <returns>The revision that the command has created; 0 if no value has changed.</returns>
    internal static async Task<long> ChangeSettingsAsync(
        this RaftOperations operations, RaftSettings? settings, SettingsCommand command, CancellationToken cancellationToken)
    {
        if (settings is null) throw CreateMissingSettings(operations);

        var change = operations.ChangeAsync(token => settings.CheckAndProposeAsync(command, token), "Read the settings", cancellationToken);
        var (outcome, reason, revision) = await change.ConfigureAwait(false);
        if (outcome == SettingsOutcome.Invalid) throw new RaftRequestException(RejectionCause.InvalidValue, reason);
        if (outcome == SettingsOutcome.ConditionFailed) throw new RaftRequestException(RejectionCause.ConditionFailed, reason);

        return revision;
    }

    private static RaftRequestException CreateMissingSettings(RaftOperations operations) =>
        new(RequestFailure.Rejected, $"{operations.Node.Id} has no settings: call AddSettings at every node");

    /// <summary>Revokes a lease, and returns whether it has existed. Returns null if the state machine has no leases.</summary>
    private sealed class LeaseRevoker(RaftOperations operations, LeaseId lease, CancellationToken cancellationToken)
        : IStateMachineVisitor<Task<bool>?>
    {
        public Task<bool>? Visit<TState>(RaftStateMachine<TState> stateMachine)
        {
            return stateMachine is LeaseStateMachine<TState> found ? RevokeAsync(found) : null;

            async Task<bool> RevokeAsync(LeaseStateMachine<TState> machine)
            {
                var command = machine.Wrap(new LeaseCommand.Revoke(lease));
                return await operations.ProposeAsync(command, cancellationToken).ConfigureAwait(false) is { Refusal: null };
            }
        }
    }
}
