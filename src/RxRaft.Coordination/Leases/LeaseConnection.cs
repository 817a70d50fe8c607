using System.Reactive.Concurrency;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>The two ways in which a <see cref="LeaseKeeper"/> renews. Their tasks complete without the thread pool.</summary>
/// <param name="RenewInMemory">Asks the leader, once. It waits for no command. Returns the numbers of the leases that were renewed.</param>
/// <param name="RenewInLog">Returns the leases that were not renewed.</param>
internal sealed record LeaseConnection(
    Func<LeaseCommand.Renew, CancellationToken, Task<long[]>> RenewInMemory,
    Func<LeaseCommand.Renew, CancellationToken, Task<LeaseResult>> RenewInLog)
{
    public static LeaseConnection ForRemote<TState, TCommand, TResult>(
        RaftClient<TState, TCommand, TResult> client, ILeaseStateMachine<TState, TCommand, TResult> machine, IScheduler scheduler)
    {
        return Create(RenewInMemoryAsync, client.ProposeAsync, machine, scheduler);

        async Task<long[]> RenewInMemoryAsync(LeaseCommand.Renew renew, CancellationToken cancellationToken)
        {
            var outcome = await client.TryRenewAsync(RenewalFormat.WriteRequest(renew), cancellationToken).ContinueInline();
            return outcome.HasResult ? RenewalFormat.ReadReply(outcome.GetResult()) : [];
        }
    }

    public static LeaseConnection Create<TState, TCommand, TResult>(
        Func<LeaseCommand.Renew, CancellationToken, Task<long[]>> renewInMemory, Func<TCommand, CancellationToken, Task<TResult>> propose,
        ILeaseStateMachine<TState, TCommand, TResult> machine, IScheduler scheduler) =>
        new(renewInMemory, async (renew, cancellationToken) =>
            machine.Unwrap(await propose(machine.Wrap(renew), cancellationToken).CompleteOn(scheduler).ContinueInline()));
}
