using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Coordination;

/// <summary>The two ways from a <see cref="LeaseKeeper"/> to the cluster. Their results arrive without the thread pool.</summary>
/// <param name="RenewInMemory">Asks the leader, once. It waits for no command. Emits null if the renewal needs the log.</param>
/// <param name="Propose">Applies a command at most once.</param>
internal sealed record LeaseConnection(
    Func<LeaseCommand.Renew, CancellationToken, IObservable<LeaseResult?>> RenewInMemory,
    Func<LeaseCommand, CancellationToken, IObservable<LeaseResult>> Propose)
{
    public static LeaseConnection ForRemote<TState, TCommand, TResult>(
        RaftClient<TState, TCommand, TResult> client, ILeaseStateMachine<TState, TCommand, TResult> machine, IScheduler scheduler)
    {
        return Create(RenewInMemoryAsync, client.ProposeAsync, machine, scheduler);

        async Task<LeaseResult?> RenewInMemoryAsync(LeaseCommand.Renew renew, CancellationToken cancellationToken)
        {
            var outcome = await client.TryRenewAsync(RenewalFormat.WriteRequest(renew), cancellationToken).ContinueInline();
            return outcome.HasResult ? RenewalFormat.ReadReply(outcome.GetResult()) : null;
        }
    }

    public static LeaseConnection Create<TState, TCommand, TResult>(
        Func<LeaseCommand.Renew, CancellationToken, Task<LeaseResult?>> renewInMemory,
        Func<TCommand, CancellationToken, Task<TResult>> propose, ILeaseStateMachine<TState, TCommand, TResult> machine,
        IScheduler scheduler) => new(
        (renew, cancellationToken) => PartClient.Request(() => renewInMemory(renew, cancellationToken), scheduler),
        (command, cancellationToken) =>
            PartClient.Request(() => propose(machine.Wrap(command), cancellationToken), scheduler).Select(machine.Unwrap));
}
