using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>Returns the function that revokes a lease in a part; null if the part has no leases.</summary>
internal sealed class LeaseRevoker(RaftNode node, LeaseId lease) : IPartVisitor<Func<CancellationToken, Task<LeaseResult>>?>
{
    public Func<CancellationToken, Task<LeaseResult>>? Visit<TState, TCommand, TResult>(RaftPart<TState, TCommand, TResult> part)
    {
        if (part.StateMachine is not ILeaseStateMachine<TState, TCommand, TResult> machine) return null;

        var command = machine.Wrap(new LeaseCommand.Revoke(lease));
        return async token => machine.Unwrap(await node.GetPart(part).ProposeAsync(command, token).ConfigureAwait(false));
    }
}
