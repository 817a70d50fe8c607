using System.Collections.Generic;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>A node without a host, on a transport and a storage of your choice. In a host, use <c>AddRaft</c> instead.</summary>
/// <remarks>Besides the members of every node, it has the requests of operators, which a host offers as <c>RaftOperations</c>.</remarks>
public sealed class RaftNode : IRaftNode, IAsyncDisposable
{
    private RaftNode(NodeStateMachines machines) => (Machines, Runtime) = (machines, machines.Runtime);

    internal NodeStateMachines Machines { get; }

    internal NodeRuntime Runtime { get; }

    /// <summary>The requests of operators, with their outcomes as values.</summary>
    internal OperatorRequests Operators => Runtime.Operators;

    /// <summary>
    /// Starts a node. On blank storage it joins the cluster of the listed members. If they are all blank, nodes with a state machine wait
    /// for <see cref="BootstrapAsync"/>, unless <see cref="CommonNodeOptions.IsDataDisposable"/> applies. Others bootstrap a cluster.
    /// </summary>
    /// <param name="options"><see cref="RaftNodeOptions.InitialConfiguration"/> is required.</param>
    /// <param name="stateMachines">The same at every node, in any order: none, or up to 16 besides the one named <c>main</c>.</param>
    /// <exception cref="ArgumentException">
    /// An option is wrong; the message names every such option and its value. Or two state machines have the same name or type of state.
    /// Or a state machine cannot write its initial state into a snapshot and read it back, or its JSON would lose a member or a derived
    /// type. Or its states or results can be changed in place, its initial state varies, or it has an outbox, which needs a host. The
    /// message names the member.
    /// </exception>
    public static RaftNode Start(RaftNodeOptions options, params IEnumerable<RaftStateMachine> stateMachines) =>
        Run(RequireConfiguration(options), stateMachines);

    /// <summary>
    /// Starts a node that joins an existing cluster. On blank storage it waits until <see cref="AddMemberAsync"/> is called at
    /// the leader. If a member has lost its storage, remove it first with <see cref="RemoveMemberAsync"/>: as long as it counts as a
    /// member, adding it has no effect.
    /// </summary>
    /// <inheritdoc cref="Start" path="/*[not(self::param)]"/>
    /// <param name="options"><see cref="RaftNodeOptions.InitialConfiguration"/> is ignored.</param>
    /// <param name="stateMachines">The same state machines as at the other nodes.</param>
    public static RaftNode Join(RaftNodeOptions options, params IEnumerable<RaftStateMachine> stateMachines) =>
        Run(WithoutConfiguration(options), stateMachines);

    /// <summary>Starts a node with or without an initial configuration.</summary>
    /// <param name="stateMachines">In addition to those in the options.</param>
    internal static RaftNode Run(RaftNodeOptions options, params IEnumerable<RaftStateMachine> stateMachines)
    {
        ArgumentNullException.ThrowIfNull(stateMachines);
        return new(NodeStateMachines.Start(options with { StateMachines = [.. stateMachines, .. options.StateMachines] }));
    }

    /// <inheritdoc/>
    public IRaftClient<TState> GetClient<TState>() => Machines.Get<TState>().Client;

    /// <inheritdoc/>
    public NodeId Id => State.Self;

    /// <inheritdoc/>
    public NodeStatus Status => NodeStatus.From(Runtime.Observers.ShowToUsers(State));

    /// <inheritdoc/>
    public IObservable<NodeStatus> StatusChanges => Runtime.Observers.ObserveSteps(NodeStatus.From);

    /// <summary>What <see cref="NodeInspection.GetState"/> returns.</summary>
    internal NodeState State => Runtime.View.State;

    /// <summary>What <see cref="NodeInspection.ObserveTransitions"/> returns.</summary>
    internal IObservable<Transition> Transitions => Runtime.Observers.Guard(Observable.Create<Transition>(observer =>
        UnguardedTransitions.WaitForReplay()
            .Subscribe(step => Runtime.View.RunObserver(observer, step), observer.OnError, observer.OnCompleted)));

    /// <summary>The same steps for checks of the simulator: an observer that throws halts the node.</summary>
    internal IObservable<Transition> UnguardedTransitions => Runtime.Observers.Transitions;

    /// <inheritdoc/>
    public IObservable<Term?> Lease => Runtime.Observers.ObserveLease<Term?>((state, isHeld) => isHeld ? state.CurrentTerm : null);

    /// <inheritdoc/>
    public IObservable<Leadership> Leadership => Runtime.Observers.ObserveLease((state, isHeld) =>
        new Leadership(state.LeaderId.Filter(leader => isHeld || leader != state.Self).ToNullable(), state.CurrentTerm));

    /// <inheritdoc/>
    public IObservable<NodeRole> Role => Runtime.Observers.ObserveStanding(NodeStatus.GetRole);

    /// <inheritdoc/>
    public IObservable<ClusterConfiguration> Membership => Runtime.Observers.ObserveStanding(state => state.Configuration);

    /// <inheritdoc/>
    public IObservable<IReadOnlyList<Alarm>> Alarms => Runtime.Observers.ObserveStanding(state => state.Alarms.ToValueList());

    /// <inheritdoc/>
    public Task Completion => Runtime.View.Completion;

    /// <summary>
    /// Number of messages that were dropped because the transport does not know their sender, or because they carried this node's own id.
    /// </summary>
    public long RejectedMessageCount => Runtime.Senders.RejectedCount;

    /// <summary>
    /// Creates a new, empty cluster. Call it once, at the node with the lowest id. Listed members that do not answer are left out, and any
    /// data on them is given up: they are rejected until their storage is wiped, and then join by themselves.
    /// </summary>
    /// <returns>Completes when this node has stored the first configuration. It waits at least 2 s for missing members.</returns>
    /// <exception cref="RaftRequestException">
    /// <see cref="RequestFailure.Rejected"/> if a member that answers is not blank or has a lower id than this node, or if no majority of
    /// <see cref="RaftNodeOptions.InitialConfiguration"/> answers.
    /// </exception>
    /// <exception cref="OperationCanceledException">The wait was cancelled; the cluster may still be created.</exception>
    /// <exception cref="ObjectDisposedException">The node had stopped before the call.</exception>
    /// <remarks>§4.4. This is a decision of an operator. Never call it at every start: lost disks would become an empty cluster.</remarks>
    public Task BootstrapAsync(CancellationToken cancellationToken = default) =>
        Operators.TryBootstrap(cancellationToken).ThrowIfFailed();

    /// <summary>
    /// Makes this node a voter again, after its storage was found to be restored or copied. <b>Acknowledged writes that the storage
    /// lacks can be lost.</b> Use it only if so many nodes are affected that no leader can be elected.
    /// </summary>
    /// <returns>Completes when the node is a voter.</returns>
    /// <exception cref="RaftRequestException">
    /// <see cref="RequestFailure.Rejected"/> if it has a leader, which can remove it and add it again safely, or if its log does not name
    /// it as a voter.
    /// </exception>
    /// <exception cref="OperationCanceledException">The wait was cancelled; the request may still take effect.</exception>
    /// <exception cref="ObjectDisposedException">The node had stopped before the call.</exception>
    public Task TrustStorageAsync(CancellationToken cancellationToken = default) =>
        Operators.TryTrustStorage(cancellationToken).ThrowIfFailed();

    /// <summary>
    /// Activates the feature levels and state machines that <see cref="ProtocolOptions.HoldUpgrades"/> holds back. <b>The previous release
    /// cannot run afterwards.</b> Call it at the leader.
    /// </summary>
    /// <returns>Completes when all feature levels and state machines that the members support are active.</returns>
    /// <exception cref="RaftRequestException">
    /// <see cref="RequestFailure.Rejected"/> if a member has an older program or does not apply the log, or if <c>UpgradeState</c> fails.
    /// <see cref="RequestFailure.Unavailable"/> if this node is not the leader; a host's <c>RaftOperations</c> works at any node.
    /// <see cref="RequestFailure.Unknown"/> if the leader loses its leadership meanwhile.
    /// </exception>
    /// <exception cref="OperationCanceledException">The wait was cancelled; the request may still take effect.</exception>
    /// <exception cref="ObjectDisposedException">The node had stopped before the call.</exception>
    public Task FinishUpgradeAsync(CancellationToken cancellationToken = default) =>
        Operators.TryFinishUpgrade(cancellationToken).ThrowIfFailed();

    /// <summary>Accepts all commands for a while although the state is full, so that any of them can remove data.</summary>
    /// <param name="duration">At most one hour. Zero ends an earlier permission.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <remarks>
    /// The period ends earlier if the leader changes, or the state grows by a sixteenth of <see cref="Limits.MaxStateBytes"/>. So first
    /// stop the writers that have filled the state. Followers learn of the period with the next heartbeat.
    /// </remarks>
    /// <exception cref="RaftRequestException">
    /// The duration is invalid, or this node is not the leader; a host's <c>RaftOperations</c> works at any node.
    /// </exception>
    /// <exception cref="ObjectDisposedException">The node had stopped before the call.</exception>
    public Task AdmitCommandsAsync(TimeSpan duration, CancellationToken cancellationToken = default) =>
        Operators.TryAdmitCommands(duration, cancellationToken).ThrowIfFailed();

    /// <summary>Takes a snapshot at this node now, and shortens its log (§5.1). Needs no leader.</summary>
    /// <returns>Completes when a snapshot with all entries that the node had applied at the call is durable.</returns>
    /// <exception cref="RaftRequestException">
    /// <see cref="RequestFailure.Rejected"/> if the snapshot fails, the state machine does not work, or a follower is receiving the current
    /// one.
    /// </exception>
    /// <exception cref="OperationCanceledException">The wait was cancelled; the request may still take effect.</exception>
    /// <exception cref="ObjectDisposedException">The node had stopped before the call.</exception>
    public Task TakeSnapshotAsync(CancellationToken cancellationToken = default) =>
        Operators.TryTakeSnapshot(cancellationToken).ThrowIfFailed();

    /// <summary>
    /// Adds a node to the cluster as a voter. It first catches up as a learner (§4.2.1). The node must be running on blank storage. Needed
    /// only if it was started with <see cref="Join"/>, or was removed before: other nodes ask to join by themselves.
    /// Call it at the leader; a host's <c>RaftOperations</c> works at any node.
    /// </summary>
    /// <inheritdoc cref="ChangeMembershipAsync"/>
    public Task AddMemberAsync(NodeId node, CancellationToken cancellationToken = default) =>
        Operators.TryAddMember(node, cancellationToken).ThrowIfFailed();

    /// <summary>
    /// Removes a node from the cluster. A leader that is removed steps down when the change is committed (§4.2.2). The removed node runs
    /// until it is disposed. When it has learned of its removal, it rejects proposals and reads; until then they wait.
    /// Call it at the leader; a host's <c>RaftOperations</c> works at any node.
    /// </summary>
    /// <inheritdoc cref="ChangeMembershipAsync"/>
    public Task RemoveMemberAsync(NodeId node, CancellationToken cancellationToken = default) =>
        ChangeMembershipAsync(new MembershipChange.Remove(node), cancellationToken);

    /// <summary>Changes the members of the cluster. Call it at the leader.</summary>
    /// <returns>
    /// Completes when the cluster has its new members and no longer depends on the old ones; at once if it has them already.
    /// </returns>
    /// <exception cref="RaftRequestException">
    /// <see cref="RequestFailure.Rejected"/> if the change is impossible, a new member does not catch up, too few voters answer, a
    /// leadership transfer is under way, or the address of a member is unknown, invalid or in use. <see cref="RequestFailure.Unavailable"/>
    /// if this node is not the leader; a host's <c>RaftOperations</c> works at any node. <see cref="RequestFailure.Unknown"/> if the leader
    /// loses its leadership meanwhile.
    /// </exception>
    /// <exception cref="OperationCanceledException">The wait was cancelled; the change may still happen.</exception>
    /// <exception cref="ObjectDisposedException">The node had stopped before the call.</exception>
    /// <remarks>§4.</remarks>
    public Task ChangeMembershipAsync(MembershipChange change, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(change);
        return change is MembershipChange.Remove(var member) && Operators.RejectIfUnknown(member) is { } unknown
            ? Task.FromException(new RaftRequestException(unknown))
            : Operators.TryChangeMembership(change, cancellationToken).ThrowIfFailed();
    }

    /// <summary>
    /// Transfers leadership to a voter that has the whole log, or will have it soon. Call it at the leader.
    /// </summary>
    /// <returns>Completes when the target is the leader; at once if it is already.</returns>
    /// <exception cref="RaftRequestException">
    /// <see cref="RequestFailure.Rejected"/> if the target has not caught up within an election timeout.
    /// <see cref="RequestFailure.Unknown"/> if it was asked to campaign, and may still be elected. In both cases this node continues as
    /// leader. <see cref="RequestFailure.Unavailable"/> if this node is not the leader; a host's <c>RaftOperations</c> works at any node.
    /// </exception>
    /// <exception cref="OperationCanceledException">The wait was cancelled; the transfer may still happen.</exception>
    /// <exception cref="ObjectDisposedException">The node had stopped before the call.</exception>
    /// <remarks>
    /// §3.10. The target stays the leader although other voters have a higher <see cref="ProtocolOptions.LeaderPriority"/>, unless the
    /// call follows <see cref="BeginShutdownAsync"/>. A host's node first waits for the running handlers of its outboxes, for at most
    /// the option <c>LeadershipTransferTimeout</c>.
    /// </remarks>
    public Task TransferLeadershipAsync(NodeId target, CancellationToken cancellationToken = default) =>
        Operators.RejectIfUnknown(target) is { } unknown
            ? Task.FromException(new RaftRequestException(unknown))
            : Operators.TryTransferLeadership(target, cancellationToken).ThrowIfFailed();

    /// <summary>
    /// Keeps the node from becoming the leader until it is restarted. A host calls this by itself. Without one, call it before the
    /// <see cref="TransferLeadershipAsync"/> of a shutdown, so that the leadership can return to a preferred node later.
    /// </summary>
    /// <exception cref="OperationCanceledException">The wait was cancelled; the request may still take effect.</exception>
    /// <exception cref="ObjectDisposedException">The node had stopped before the call.</exception>
    public Task BeginShutdownAsync(CancellationToken cancellationToken = default) =>
        Operators.Submit(request => new Input.BeginShutdown(request), cancellationToken);

    /// <inheritdoc/>
    public Task RunWhileLeaderAsync(
        Func<WorkContext, CancellationToken, Task> work, TimeSpan? progressTimeout = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(work);
        var timeout = WorkContext.CheckTimeout(progressTimeout, nameof(progressTimeout));
        return Runtime.LeaderWork.Run(nameof(RunWhileLeaderAsync), work, timeout, cancellationToken);
    }

    /// <inheritdoc/>
    public IObservable<T> WhileLeader<T>(Func<WorkContext, IObservable<T>> work)
    {
        ArgumentNullException.ThrowIfNull(work);
        return Runtime.Observers.Guard(Runtime.LeaderWork.Observe(work));
    }

    /// <summary>
    /// Stops the node. First cancels the leader's work and waits until it returns, while the node still leads. Then stops the node and
    /// completes every observable. When this completes, the node's own threads have ended, and no other thread runs a step, applies
    /// commands or writes a snapshot. The transport and storage can then be used again: the node can restart on its storage.
    /// </summary>
    /// <remarks>
    /// Last of all, it stores a digest for <see cref="ProtocolOptions.CheckReplay"/>, which takes about as long as writing the state.
    /// The observer of <see cref="WhileLeader"/> is part of the leader's work. This method does not wait for other observers, for work that
    /// disposes its own node, for callers' code after an <c>await</c>, or for a step on a scheduler that was given in the options.
    /// Observers of the node's steps must not block until this completes: that is a deadlock. If RxRaft.Hosting started the node, this
    /// also closes its transport and storage, and waits no longer than <c>LeadershipTransferTimeout</c>.
    /// </remarks>
    public async ValueTask DisposeAsync() => await (Runtime.Options.Host?.Stop() ?? StopAsync()).ConfigureAwait(false);

    /// <summary>Whether the calling code is part of the leader's work at this node. Stopping the node waits for that work.</summary>
    internal bool IsCalledByLeaderWork => Runtime.LeaderWork.IsCaller;

    /// <inheritdoc cref="LocalNodeView.DescribeDelay"/>
    internal string DescribeDelay() => Runtime.View.DescribeDelay();

    /// <summary>Makes one attempt of a linearizable read, to see whether the node can serve.</summary>
    internal Task<RequestOutcome<bool>> TryReadAsync(CancellationToken cancellationToken, Deadline? deadline = null) =>
        Runtime.Clients.Confirm(deadline ?? Deadline.Never, cancellationToken);

    /// <summary>Stops the node as <see cref="DisposeAsync"/> does, but leaves a host's transport and storage open.</summary>
    internal Task StopAsync() => Runtime.StopAsync();

    /// <summary>Stops at once, like a process that is killed. Waits for nothing.</summary>
    internal void StopImmediately() => Runtime.Dispose();

    private static RaftNodeOptions RequireConfiguration(RaftNodeOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return options.InitialConfiguration is not null
            ? options
            : throw new ArgumentException(
                $"{nameof(options.InitialConfiguration)} is missing: set the first members of the cluster, or call {nameof(Join)} "
                + "to join an existing cluster", nameof(options));
    }

    private static RaftNodeOptions WithoutConfiguration(RaftNodeOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return options with { InitialConfiguration = null };
    }
}
