using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Coordination;

/// <summary>Runs the <see cref="LeaseWatch"/> of a state machine while its node leads. Thread-safe. It needs no thread pool.</summary>
internal sealed class LeaseMonitor<TState>(LeaseStateMachine<TState> machine, IScheduler scheduler) : ILeaseRenewer
{
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(100), PausePerLease = TimeSpan.FromMicroseconds(20);

    /// <summary>If two checks are further apart, the leader itself has stalled. The longest regular pause is 300 ms.</summary>
    private static readonly TimeSpan MaxCheckInterval = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private readonly IStopwatch clock = scheduler.StartStopwatch();
    private volatile StateMachineNode<TState>? node;
    private IPeerRequests? peers;
    private LeaseWatch watch = new(default, machine.RenewalsPerLifetime);
    private Task[] proposals = [];
    private TimeSpan lastCheck;

    /// <summary>None until the node has started.</summary>
    public ClusterIdentity Cluster => node?.State.Configuration.Metadata.Identity ?? ClusterIdentity.None;

    /// <summary>Gets an earlier state, and the leases that have expired since then. It may block, but must not throw.</summary>
    public Action<TState, List<LeaseId>> OnExpired { get; init; } = (_, _) => { };

    /// <summary>The number of leases in the node's latest state.</summary>
    public int LeaseCount => node is null ? 0 : Table.Entries.Count;

    /// <remarks>Read it within the lock, so that the watch never gets an older table than before.</remarks>
    private LeaseTable Table => machine.GetLeases(node!.LatestState.State);

    /// <summary>Begins the work, which ends with the node.</summary>
    /// <param name="started">The node.</param>
    /// <param name="peerRequests">Carries renewals to the leader. Without it, a follower renews nothing in memory.</param>
    public void Start(StateMachineNode<TState> started, IPeerRequests? peerRequests = null)
    {
        peers = peerRequests;
        node = started;
        started.LeaseRenewer = this;
        var ticks = Observable.Generate(0L, _ => true, tick => tick + 1, tick => tick, GetPause, scheduler);
        var checks = ticks.StartWith(0L).Select(_ => started.LatestState.State).Buffer(count: 2, skip: 1);
        started.Role
            .Select(role => role == NodeRole.Leader ? checks : Observable.Empty<IList<TState>>())
            .Switch()
            .Subscribe(states => Check(started, states[0], states[^1]), onError: _ => { });
    }

    /// <summary>Renews a lease here if this node leads, and otherwise asks its leader.</summary>
    /// <returns>Null if the renewal needs the log.</returns>
    public async Task<LeaseResult?> RenewAtLeaderAsync(LeaseCommand.Renew renew, CancellationToken cancellationToken)
    {
        if (node is not { State: var state } follower || peers is null) return Renew(renew);
        if (state.LeaderId.Case is not NodeId leader || leader == state.Self) return Renew(renew);

        // After this timeout a silent leader is being replaced, and the next one needs a renewal in the log.
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var request = peers.RenewAsync(leader, follower.MachineName, RenewalFormat.WriteRequest(renew), timeout.Token);
        var expired = new TaskCompletionSource();
        using (scheduler.Schedule(state.WriteRoundTimeout, expired.SetResult))
            await Task.WhenAny(request, expired.Task).ContinueInline();
        if (request.IsCompleted) return RenewalFormat.ReadReply(await request.ContinueInline());

        timeout.Cancel();
        return null;
    }

    async Task<byte[]?> ILeaseRenewer.RenewAtLeaderAsync(
        ReadOnlyMemory<byte> request, Func<Guid, bool> isOwn, CancellationToken cancellationToken)
    {
        var renew = RenewalFormat.ReadRequest(request);
        if (!isOwn(renew.Lease.Holder)) return null;

        return RenewalFormat.WriteReply(await RenewAtLeaderAsync(renew, cancellationToken).ContinueInline());
    }

    byte[] ILeaseRenewer.Renew(ReadOnlyMemory<byte> request) => RenewalFormat.WriteReply(Renew(RenewalFormat.ReadRequest(request)));

    /// <returns>Null if the renewal needs the log.</returns>
    public LeaseResult? Renew(LeaseCommand.Renew renew)
    {
        if (node is not { State.CurrentTerm: var term } current || !current.Runtime.Observers.Leases.IsHeld(term)) return null;

        LeaseResult? result = null;
        lock (gate)
            if (term == watch.Term) (watch, result) = watch.Renew(Table, renew, clock.Elapsed);

        // The holder may be unable to propose anything. It repeats these numbers until they are gone.
        if (result?.Gone.Count < renew.Released.Count)
            scheduler.Schedule(() => _ = TryProposeAsync(current, new LeaseCommand.Release(renew.Lease, renew.Released)));
        return result;
    }

    private async Task TryProposeAsync(StateMachineNode<TState> leader, LeaseCommand command)
    {
        try
        {
            await leader.ProposeInternalAsync(machine.Wrap(command), CancellationToken.None).ContinueInline();
        }
        catch (Exception)
        {
            // The next renewal, or the next look at the leases, leads to the same command again.
        }
    }

    private TimeSpan GetPause(long tick) => tick == 0 ? TimeSpan.Zero : MinPause + Table.Entries.Count * PausePerLease;

    private void Check(StateMachineNode<TState> leader, TState before, TState after)
    {
        SetDeadlines(leader);
        var expired = ExpiryLog.FindExpired(machine.GetLeases(before), machine.GetLeases(after));
        if (expired.Count > 0) leader.Runtime.Threads.Observers.Run(() => OnExpired(before, expired));
    }

    private void SetDeadlines(StateMachineNode<TState> leader)
    {
        if (leader.State is not { LeaseEnd.IsSome: true, CurrentTerm: var term }) return;

        SilentLease[] silent;
        lock (gate)
        {
            if (term != watch.Term) watch = new(term, machine.RenewalsPerLifetime);

            // The clock is read after the table, because a version counts from the time at which it is first seen.
            var table = Table;
            var now = clock.Elapsed;

            // The allowed interval still counts, so that a dead holder expires even if every check is late.
            var stall = now - lastCheck - MaxCheckInterval;
            if (stall > TimeSpan.Zero) watch = watch.ExcludeStall(stall, now);
            lastCheck = now;
            (watch, silent) = watch.FindSilent(table, now);
        }

        if (silent is [] || !proposals.All(proposal => proposal.IsCompleted)) return;

        var commands = silent.Chunk(LeaseTable.ItemsPerCommand).Select(leases => new LeaseCommand.SetDeadlines(new(leases)));
        proposals = [.. commands.Select(command => TryProposeAsync(leader, command))];
    }
}
