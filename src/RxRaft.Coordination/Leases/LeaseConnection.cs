using System.Reactive.Concurrency;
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
    /// <summary>The name of the state machine in the protocol.</summary>
    public string Machine { get; init; } = "";

    /// <summary>Returns the cluster to which these ways lead at the moment.</summary>
    public Func<ClusterIdentity> GetCluster { get; init; } = static () => ClusterIdentity.None;

    public static LeaseConnection ForRemote<TState>(IRaftClient<TState> client, LeaseStateMachine<TState> machine, IScheduler scheduler)
    {
        var channel = RemoteStateChannel<TState>.Find(client)!;
        var connection = Create(RenewInMemoryAsync, client.ProposeAsync, machine, scheduler);
        return connection with { GetCluster = () => channel.Sender.Pool.State.Cluster.Own };

        async Task<LeaseResult?> RenewInMemoryAsync(LeaseCommand.Renew renew, CancellationToken cancellationToken)
        {
            var outcome = await channel.TryRenewAsync(RenewalFormat.WriteRequest(renew), cancellationToken).ContinueInline();
            return outcome.HasResult ? RenewalFormat.ReadReply(outcome.GetResult()) : null;
        }
    }

    public static LeaseConnection Create<TState>(
        Func<LeaseCommand.Renew, CancellationToken, Task<LeaseResult?>> renewInMemory,
        Func<ICommand<TState, LeaseResult>, CancellationToken, Task<LeaseResult>> propose, LeaseStateMachine<TState> machine,
        IScheduler scheduler) => new(
        (renew, cancellationToken) => RequestRetries.Request(() => renewInMemory(renew, cancellationToken), scheduler),
        (command, cancellationToken) => RequestRetries.Request(() => propose(machine.Wrap(command), cancellationToken), scheduler))
        {
            Machine = machine.ProtocolName,
        };
}
