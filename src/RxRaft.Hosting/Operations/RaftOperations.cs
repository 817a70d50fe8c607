using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>Inspects and changes the cluster from any member. Inject it at any time; it is thread-safe.</summary>
/// <remarks>
/// A request starts the node if the host has not done that yet, and waits for that start up to <c>RequestTimeout</c>.
/// Requests for the leader travel over the Raft connection, and wait up to two maximum election timeouts for a leader. Nothing here
/// checks permissions: the caller must. A cancellation ends only the wait, so the request may still take effect.
/// </remarks>
public sealed class RaftOperations
{
    private readonly RaftHost host;
    private readonly HostedOperators operators;
    private readonly bool startsNode;

    internal RaftOperations(RaftHost host, HostedOperators operators, bool startsNode = true) =>
        (this.host, this.operators, this.startsNode) = (host, operators, startsNode);

    private OperatorRequestHandler Handler => operators.Handler;

    internal IBackupSource BackupSource => new LocalBackupSource(this, host);

    /// <exception cref="RaftRequestException">The node does not run.</exception>
    internal RaftNode Node => Handler.Node is { Completion.IsCompleted: false } node
        ? node
        : throw new RaftRequestException(RequestFailure.Unavailable, $"{host.Node.Id} has stopped: try another node");

    /// <summary>Describes this node and all members. Needs no leader, and waits at most a second for the other nodes.</summary>
    /// <exception cref="RaftRequestException">The node is still starting.</exception>
    public async Task<ClusterStatus> GetStatusAsync(CancellationToken cancellationToken = default)
    {
        await StartNodeAsync(cancellationToken).ConfigureAwait(false);
        return await Handler.Status.CollectAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Checks that the cluster would keep working if a node stopped now. Asks all members, and changes nothing.</summary>
    /// <param name="id">The node; null for this one.</param>
    /// <param name="cancellationToken">Ends the wait, which takes at most a second.</param>
    /// <exception cref="RaftRequestException">
    /// <see cref="RequestFailure.Rejected"/> if the other voters that are available would not form a quorum; the message names the missing
    /// voters. <see cref="RequestFailure.Unavailable"/> without a leader. The cause is <see cref="RejectionCause.UnknownMember"/> if
    /// another node is named that has never been a member.
    /// </exception>
    /// <remarks>It reserves nothing: two nodes that ask at the same time may both succeed, so stop one at a time.</remarks>
    public async Task EnsureCanStopAsync(NodeId? id = null, CancellationToken cancellationToken = default)
    {
        await StartNodeAsync(cancellationToken).ConfigureAwait(false);
        var node = id ?? Node.Id;
        var tolerance = await Handler.Status.CollectToleranceAsync(cancellationToken).ConfigureAwait(false)
            ?? throw new RaftRequestException(RequestFailure.Unavailable, $"There is no leader: {Node.DescribeDelay()}");
        if (tolerance.FindObstacleToStop(node) is { } obstacle) throw new RaftRequestException(RequestFailure.Rejected, obstacle);

        // A wrong id in a script must not count as permission.
        var members = Node.State.Configuration;
        if (node != Node.Id && !members.MemberSet.Contains(node) && !members.Metadata.Removed.Contains(node))
            throw new RaftRequestException(RejectionCause.UnknownMember, $"{node} is not a member: the members are {members}");
    }

    /// <summary>Adds a running node as a voter. It first catches up as a learner, for up to ten election timeouts (§4.2.1).</summary>
    /// <param name="id">The node.</param>
    /// <param name="address">Its Raft address as host:port; null if the leader knows it. For a member, it replaces the old one.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="RaftRequestException">The request has failed.</exception>
    public Task AddMemberAsync(NodeId id, string? address = null, CancellationToken cancellationToken = default) =>
        ExecuteAtLeaderAsync(new(OperatorRequest.Add, id.Value, address), cancellationToken);

    /// <summary>Adds a node that receives the log but counts in no quorum, or turns a voter into such a learner.</summary>
    /// <inheritdoc cref="AddMemberAsync"/>
    public Task AddLearnerAsync(NodeId id, string? address = null, CancellationToken cancellationToken = default) =>
        ExecuteAtLeaderAsync(new(OperatorRequest.AddLearner, id.Value, address), cancellationToken);

    /// <summary>Removes a member, which may be dead or the leader (§4.2.2). Succeeds if it was removed before.</summary>
    /// <remarks>State machines that have a drain first get up to 3 s to move work away from it.</remarks>
    /// <exception cref="RaftRequestException">The request has failed.</exception>
    public Task RemoveMemberAsync(NodeId id, CancellationToken cancellationToken = default) =>
        ExecuteAtLeaderAsync(new(OperatorRequest.Remove, id.Value), cancellationToken);

    /// <summary>Makes a voter the leader (§3.10). It stays the leader although other voters have a higher priority.</summary>
    /// <param name="target">Null for the best other voter: by its priority, and then by its log.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="RaftRequestException">The request has failed.</exception>
    public Task TransferLeadershipAsync(NodeId? target = null, CancellationToken cancellationToken = default) =>
        ExecuteAtLeaderAsync(new(OperatorRequest.Transfer, target?.Value), cancellationToken);

    /// <summary>Lets a restored or recovered cluster serve before a majority of its peers has joined. Does nothing if it serves.</summary>
    /// <remarks>
    /// First make sure that neither the old cluster nor another restore of it serves the same clients. Never call it at every start.
    /// Until the other nodes join, acknowledged writes are on fewer disks than usual.
    /// </remarks>
    /// <exception cref="RaftRequestException">The request has failed.</exception>
    public Task ConfirmRestoreAsync(CancellationToken cancellationToken = default) =>
        ExecuteAtLeaderAsync(new(OperatorRequest.ConfirmRestore), cancellationToken);

    /// <summary>
    /// Activates the feature levels and new state machines that <see cref="ProtocolOptions.HoldUpgrades"/> holds back, without a restart.
    /// <b>The previous release cannot run afterwards.</b> The option stays set, and also holds back the next release.
    /// </summary>
    /// <exception cref="RaftRequestException">
    /// The request has failed, for example because a member has an older program or is down, or because <c>UpgradeState</c> fails.
    /// </exception>
    public Task FinishUpgradeAsync(CancellationToken cancellationToken = default) =>
        ExecuteAtLeaderAsync(new(OperatorRequest.FinishUpgrade), cancellationToken);

    /// <summary>Starts the outboxes of a cluster that was restored under another name. Does nothing if they are not paused.</summary>
    /// <remarks>All waiting items are then handled, even if the original cluster has handled them since the backup.</remarks>
    /// <exception cref="RaftRequestException">The request has failed.</exception>
    public Task StartOutboxAsync(CancellationToken cancellationToken = default) =>
        ExecuteAtLeaderAsync(new(OperatorRequest.StartOutbox), cancellationToken);

    /// <inheritdoc cref="RaftNode.AdmitCommandsAsync" path="/*[not(self::exception)]"/>
    /// <exception cref="RaftRequestException">The request has failed.</exception>
    public Task AdmitCommandsAsync(TimeSpan duration, CancellationToken cancellationToken = default) =>
        ExecuteAtLeaderAsync(new(OperatorRequest.Admit) { Duration = duration }, cancellationToken);

    /// <summary>Takes a snapshot at this node, which shortens its log (§5.1). Needs no leader.</summary>
    /// <exception cref="RaftRequestException">The request has failed.</exception>
    public async Task TakeSnapshotAsync(CancellationToken cancellationToken = default) =>
        await (await GetNodeAsync(cancellationToken).ConfigureAwait(false)).TakeSnapshotAsync(cancellationToken).ConfigureAwait(false);

    /// <summary>Lets all members forget what is no longer in a state. First propose the command that removes the data.</summary>
    /// <returns>
    /// The report. It waits up to 10 minutes, but not for a member that is away or cannot take a snapshot: that one erases as soon
    /// as it can.
    /// </returns>
    /// <remarks>
    /// Each member takes a snapshot, and deletes its earlier entries and snapshots, the commands of its change feeds, its journal, and the
    /// results of idempotency keys. A repeated request is still not applied twice, but gets a <see cref="ResultLostException"/>. The
    /// cluster serves meanwhile. Backups do not change.
    /// </remarks>
    /// <exception cref="RaftRequestException">The request has failed. It is safe to repeat it.</exception>
    public async Task<ErasureReport> EraseAsync(CancellationToken cancellationToken = default)
    {
        var reply = await ExecuteAtLeaderAsync(new(OperatorRequest.Erase), cancellationToken).ConfigureAwait(false);
        return await ErasureProgress.WaitAsync(reply.ErasureIndex!.Value, Handler.Status, host.Time, cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>Takes a backup from this node, with every write that was acknowledged before the call.</summary>
    /// <param name="allowStale">Takes the node's whole log instead, without a leader: see <see cref="BackupInfo.MayBeStale"/>.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="RaftRequestException">The request has failed.</exception>
    public async Task<Backup> CreateBackupAsync(bool allowStale = false, CancellationToken cancellationToken = default)
    {
        var node = await GetNodeAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            return await node.CreateBackupAsync(new(Handler.Status.Cluster), allowStale, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is RaftRequestException or ObjectDisposedException)
        {
            throw new RaftRequestException(RequestFailure.Unavailable, $"{Node.Id} cannot take a backup: {Node.DescribeDelay()}"
                + (allowStale || Node.State.HasNeverJoined ? "" : ". A stale backup (--stale) needs no leader"));
        }
    }

    /// <summary>Creates an empty cluster of the listed nodes that answer: see <see cref="RaftNode.BootstrapAsync"/>.</summary>
    /// <exception cref="RaftRequestException">The request has failed.</exception>
    public async Task BootstrapAsync(CancellationToken cancellationToken = default) =>
        await (await GetNodeAsync(cancellationToken).ConfigureAwait(false)).BootstrapAsync(cancellationToken).ConfigureAwait(false);

    /// <summary>Proposes an operator's command. Extension methods call this to offer the operations of a state machine.</summary>
    /// <param name="command">It is applied at most once, and only after this node has confirmed that it is current.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="RaftRequestException">
    /// The request has failed, or this node has no such state machine. Only with <see cref="RequestFailure.Unknown"/> may the command have
    /// been applied.
    /// </exception>
    public Task<TResult> ProposeAsync<TState, TResult>(ICommand<TState, TResult> command, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(command);
        return ChangeAsync(token => GetStateMachine<TState>().Client.ProposeAsync(command, token), "Look at the state", cancellationToken);
    }

    /// <summary>Describes the current states of the state machines.</summary>
    internal async Task<IReadOnlyList<TableReport>> GetTablesAsync(int maxRows, CancellationToken cancellationToken)
    {
        await WaitUntilCurrentAsync(cancellationToken).ConfigureAwait(false);
        return TableReports.Create(Node, maxRows);
    }

    /// <summary>Returns a state machine of this node, once it has applied all commands that completed before this call.</summary>
    /// <param name="name">Null or empty for the main one.</param>
    internal async Task<StateMachineNode> GetCurrentStateMachineAsync(string? name, CancellationToken cancellationToken)
    {
        if (string.IsNullOrEmpty(name)) name = ClientPermissions.Main;
        var machines = (await GetNodeAsync(cancellationToken).ConfigureAwait(false)).Machines;
        var found = machines.All.FirstOrDefault(machine => machine.Name == name) ?? throw new RaftRequestException(
            RequestFailure.Rejected, $"{Node.Id} has no state machine '{Handshake.SanitizeForLog(name)}'. It has: "
            + string.Join(", ", machines.All.Select(machine => machine.Name).DefaultIfEmpty("none")));
        await WaitUntilCurrentAsync(cancellationToken).ConfigureAwait(false);
        return machines.Find(found.ProtocolName)!;
    }

    /// <param name="advice">What to do if the outcome is unknown.</param>
    internal async Task<T> ChangeAsync<T>(Func<CancellationToken, Task<T>> propose, string advice, CancellationToken cancellationToken)
    {
        await WaitUntilCurrentAsync(cancellationToken).ConfigureAwait(false);       // a failure here has certainly changed nothing
        try
        {
            return await propose(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is RaftRequestException { IsRetrySafe: false } or ObjectDisposedException)
        {
            throw new RaftRequestException(RequestFailure.Unknown, $"{failure.Message}. {advice} before you try again");
        }
    }

    internal async Task WaitUntilCurrentAsync(CancellationToken cancellationToken)
    {
        var requests = (await GetNodeAsync(cancellationToken).ConfigureAwait(false)).Runtime.Clients;
        try
        {
            await requests.Repeat(deadline => requests.Confirm(deadline, cancellationToken), cancellationToken).ConfigureAwait(false);
            await Task.Yield();     // what follows may take long, and must not run on a thread of the node
        }
        catch (Exception failure) when (failure is RaftRequestException or ObjectDisposedException)
        {
            throw new RaftRequestException(RequestFailure.Unavailable, $"{Node.Id} is not current: {Node.DescribeDelay()}");
        }
    }

    /// <summary>Returns operations that fail at once while the node has not started. The tool then tries another node.</summary>
    internal RaftOperations WithoutStart() => new(host, operators, startsNode: false);

    /// <summary>Starts the node, unless it can answer operators already.</summary>
    private Task StartNodeAsync(CancellationToken cancellationToken) =>
        operators.HasStarted || !startsNode ? Task.CompletedTask : host.StartAndWaitAsync(cancellationToken);

    /// <exception cref="RaftRequestException">The node does not run.</exception>
    internal async Task<RaftNode> GetNodeAsync(CancellationToken cancellationToken)
    {
        await StartNodeAsync(cancellationToken).ConfigureAwait(false);
        return Node;
    }

    private StateMachineNode<TState> GetStateMachine<TState>() => Node.Machines.Find<TState>() ?? throw new RaftRequestException(
        RequestFailure.Rejected, $"{Node.Id} has no state machine with the state {typeof(TState).Name}: add it at every node");

    private async Task<OperatorReply> ExecuteAtLeaderAsync(OperatorRequest request, CancellationToken cancellationToken)
    {
        if (request.Node == 0) throw new RaftRequestException(RejectionCause.InvalidValue, "The id is 0: ids of nodes start at 1");

        await StartNodeAsync(cancellationToken).ConfigureAwait(false);
        if (request.Address is { } address) request = request with { Address = NormalizeAddress(address) };

        var (start, options) = (host.Time.GetTimestamp(), Node.State.Options);
        var (tried, reply) = (Node.State, await TryAtLeaderAsync(request, cancellationToken).ConfigureAwait(false));
        while (reply.Failure == RequestFailure.Unavailable && host.Time.GetElapsedTime(start) < 2 * options.MaxElectionTimeout)
        {
            // Some obstacles end without a change at this node, such as a missing connection.
            using var backoff = new LinkedTimeout(options.HeartbeatInterval, host.Time, cancellationToken);
            await host.Node.WaitUntilAsync(state => HasProgressed(tried, state), backoff.Token).ConfigureAwait(false);
            (tried, reply) = (Node.State, await TryAtLeaderAsync(request, cancellationToken).ConfigureAwait(false));
        }

        reply.ThrowIfFailed();
        return reply;
    }

    private static bool HasProgressed(NodeState before, NodeState after) =>
        !after.LeaderId.IsSameAs(before.LeaderId)
        || (before.CommitIndex < before.Log.ConfigurationIndex && after.CommitIndex > before.CommitIndex);

    private string NormalizeAddress(string address)
    {
        try
        {
            return host.Running?.Resources.Transport.NormalizeAddress(address) ?? address;
        }
        catch (FormatException failure)
        {
            throw new RaftRequestException(
                RejectionCause.InvalidValue, $"The address is '{Handshake.SanitizeForLog(address)}': {failure.Message}");
        }
    }

    private async Task<OperatorReply> TryAtLeaderAsync(OperatorRequest request, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var state = Node.State;
        if (state.LeaderId.Case is not NodeId leader)
            return new(RequestFailure.Unavailable, $"{state.Self} cannot pass the request to a leader: {Node.DescribeDelay()}");

        request = request with { Term = state.CurrentTerm.Value };
        return leader == state.Self
            ? await Handler.ExecuteAsync(state.Self, request).WaitAsync(cancellationToken).ConfigureAwait(false)
            : await ForwardAsync(state, leader, request, cancellationToken).ConfigureAwait(false);
    }

    private async Task<OperatorReply> ForwardAsync(
        NodeState state, NodeId leader, OperatorRequest request, CancellationToken cancellationToken)
    {
        // A leader ends each change within 21 election timeouts and a drain, and at once when it steps down.
        // So a dead one costs only a short wait.
        var electionTimeout = state.WriteRoundTimeout;
        using var timeout = new LinkedTimeout(25 * electionTimeout + host.DrainTimeout, host.Time, cancellationToken);
        var reply = request.SendAsync(host.Resources.Peers, leader, timeout.Token);
        using var answered = new CancellationTokenSource();
        await Task.WhenAny(reply, host.Node.WaitUntilAsync(latest => !latest.LeaderId.Is(leader), answered.Token)).ConfigureAwait(false);

        timeout.CancelAfter(2 * electionTimeout);
        try
        {
            return await reply.ConfigureAwait(false) ?? new(RequestFailure.Unavailable,
                $"{state.Self} has no connection to the leader {leader}, or the leader is too old for this request: try another node");
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return OperatorReply.CreateUnknown($"The leader {leader} did not answer");
        }
        finally
        {
            answered.Cancel();
        }
    }
}
