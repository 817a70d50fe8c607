using System.Buffers;
using System.Collections.Generic;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>A running node of a Raft cluster: publishes its status as observables, and runs work while it is the leader.</summary>
/// <remarks>
/// A new observer gets the current value within <c>Subscribe</c>. Later values arrive outside the node, on a thread of RxRaft, in order and
/// one at a time. An observer may block: that delays only other observers, and briefly, and it then skips to the latest value. In
/// virtual time it gets every value, at the same instant. The last value is that of a stopped node; then a disposal completes the stream,
/// and a halt fails it with the reason. An observer that throws is unsubscribed. A host logs its exception; without a host, it is written
/// to standard error.
/// </remarks>
public class RaftNode : IAsyncDisposable
{
    internal RaftNode(NodeStateMachines machines) => (Machines, Runtime) = (machines, machines.Runtime);

    internal NodeStateMachines Machines { get; }

    /// <summary>False for what <c>GetPart</c> returns.</summary>
    private protected virtual bool OwnsNode => true;

    internal NodeRuntime Runtime { get; }

    /// <summary>The requests of operators, with their outcomes as values.</summary>
    internal OperatorRequests Operators => Runtime.Operators;

    /// <summary>Measures the node's requests; null without a host.</summary>
    internal INodeTelemetry? Telemetry => Runtime.Options.Host?.Telemetry;

    /// <summary>Starts a node. On blank storage it bootstraps a cluster with the listed members, or joins theirs.</summary>
    /// <param name="options"><see cref="RaftNodeOptions.InitialConfiguration"/> is required.</param>
    /// <exception cref="ArgumentException">An option is wrong; the message names every such option and its value.</exception>
    public static RaftNode Start(RaftNodeOptions options) => Run(RequireConfiguration(options));

    /// <summary>Starts a node with a replicated state machine.</summary>
    /// <param name="options"><see cref="RaftNodeOptions.InitialConfiguration"/> is required.</param>
    /// <param name="stateMachine">The same at every node.</param>
    /// <exception cref="ArgumentException">
    /// An option is wrong; the message names every such option and its value. Or the state machine cannot write its initial
    /// state into a snapshot and read it back, or its JSON would lose a member or a derived type. Or its states or results can be changed
    /// in place, its initial state varies, or it has an outbox, which needs a host. The message names the member.
    /// </exception>
    public static RaftNode<TState, TCommand, TResult> Start<TState, TCommand, TResult>(
        RaftNodeOptions options, IStateMachine<TState, TCommand, TResult> stateMachine) =>
        Run(RequireConfiguration(options), stateMachine);

    /// <inheritdoc cref="Start{TState, TCommand, TResult}"/>
    public static RaftNode<TState> Start<TState>(
        RaftNodeOptions options, IStateMachine<TState, ICommand<TState>, RaftResult> stateMachine) =>
        (RaftNode<TState>)Start<TState, ICommand<TState>, RaftResult>(options, stateMachine);

    /// <summary>
    /// Starts a node that joins an existing cluster. On blank storage it waits until <see cref="AddMemberAsync"/> is called at
    /// the leader. If a member has lost its storage, remove it first with <see cref="RemoveMemberAsync"/>: as long as it counts as a
    /// member, adding it has no effect.
    /// </summary>
    /// <inheritdoc cref="Start(RaftNodeOptions)" path="/*[not(self::param)]"/>
    /// <param name="options"><see cref="RaftNodeOptions.InitialConfiguration"/> is ignored.</param>
    public static RaftNode Join(RaftNodeOptions options) => Run(WithoutConfiguration(options));

    /// <summary>
    /// Starts a node with a replicated state machine that joins an existing cluster. On blank storage it waits until
    /// <see cref="AddMemberAsync"/> is called at the leader.
    /// </summary>
    /// <inheritdoc cref="Start{TState, TCommand, TResult}(RaftNodeOptions, IStateMachine{TState, TCommand, TResult})"
    ///     path="/*[not(self::param)]"/>
    /// <param name="options"><see cref="RaftNodeOptions.InitialConfiguration"/> is ignored.</param>
    /// <param name="stateMachine">The same at every node.</param>
    public static RaftNode<TState, TCommand, TResult> Join<TState, TCommand, TResult>(
        RaftNodeOptions options, IStateMachine<TState, TCommand, TResult> stateMachine) =>
        Run(WithoutConfiguration(options), stateMachine);

    /// <inheritdoc cref="Join{TState, TCommand, TResult}"/>
    public static RaftNode<TState> Join<TState>(
        RaftNodeOptions options, IStateMachine<TState, ICommand<TState>, RaftResult> stateMachine) =>
        (RaftNode<TState>)Join<TState, ICommand<TState>, RaftResult>(options, stateMachine);

    /// <summary>Starts a node with or without an initial configuration.</summary>
    internal static RaftNode Run(RaftNodeOptions options) => new(NodeStateMachines.Start(options));

    /// <inheritdoc cref="Run(RaftNodeOptions)"/>
    internal static RaftNode<TState, TCommand, TResult> Run<TState, TCommand, TResult>(
        RaftNodeOptions options, IStateMachine<TState, TCommand, TResult> stateMachine)
    {
        ArgumentNullException.ThrowIfNull(stateMachine);
        var machines = NodeStateMachines.Start(options, new RaftPart<TState, TCommand, TResult>(stateMachine));
        return (RaftNode<TState, TCommand, TResult>)machines.FindPart(PartLevel.Main)!;
    }

    /// <summary>Returns this node with the types of one of its parts, for the commands, reads and feed of that part.</summary>
    /// <param name="part">Has the name and the types of one of the <see cref="RaftNodeOptions.Parts"/>.</param>
    /// <returns>Always the same object for a part. It ends with this node; disposing it does nothing.</returns>
    /// <exception cref="ArgumentException">The node was not started with this part.</exception>
    public RaftNode<TState, TCommand, TResult> GetPart<TState, TCommand, TResult>(RaftPart<TState, TCommand, TResult> part)
    {
        ArgumentNullException.ThrowIfNull(part);
        return FindPart(part.Name) as RaftNode<TState, TCommand, TResult>
            ?? throw new ArgumentException($"{Id} has no part '{part.Name}' with these types: start it with that part", nameof(part));
    }

    /// <inheritdoc cref="GetPart{TState, TCommand, TResult}"/>
    public RaftNode<TState> GetPart<TState>(RaftPart<TState, ICommand<TState>, RaftResult> part) =>
        (RaftNode<TState>)GetPart<TState, ICommand<TState>, RaftResult>(part);

    /// <summary>Renews the leases of this state machine; null if it has none.</summary>
    internal ILeaseRenewer? LeaseRenewer { get; set; }

    internal RaftNode? FindPart(string name) => Machines.FindPart(name);

    /// <summary>Returns a function that serializes the state which the node has now; null without a state machine.</summary>
    internal virtual Action<IBufferWriter<byte>>? CaptureState() => null;

    /// <summary>The node's own id.</summary>
    public NodeId Id => State.Self;

    /// <summary>The status after the node's latest step. A stopped node is a follower without a leader. For any thread.</summary>
    public NodeStatus Status => NodeStatus.From(Runtime.Observers.ShowToUsers(State));

    /// <summary>The current <see cref="Status"/> and its changes.</summary>
    /// <remarks>Under load the indexes change with almost every step. In real time, an observer gets them about every 5 ms.</remarks>
    public IObservable<NodeStatus> StatusChanges => Runtime.Observers.ObserveSteps(NodeStatus.From);

    /// <summary>What <see cref="NodeInspection.GetState"/> returns.</summary>
    internal NodeState State => Runtime.View.State;

    /// <summary>What <see cref="NodeInspection.ObserveTransitions"/> returns.</summary>
    internal IObservable<Transition> Transitions => Runtime.Observers.Guard(Observable.Create<Transition>(observer =>
        UnguardedTransitions.WaitForReplay()
            .Subscribe(step => Runtime.View.RunObserver(observer, step), observer.OnError, observer.OnCompleted)));

    /// <summary>The same steps for checks of the simulator: an observer that throws halts the node.</summary>
    internal IObservable<Transition> UnguardedTransitions => Runtime.Observers.Transitions;

    /// <summary>The term in which this node holds the leader lease, or null: the current value and every change.</summary>
    /// <remarks>
    /// §6.4.1. No two nodes hold the lease at the same time, as long as <see cref="ProtocolOptions.ClockDriftBound"/> holds. A term is
    /// checked again just before an observer gets it. A loss is never skipped, and waits neither for the thread pool nor for another
    /// observer. But the node does not wait for the observer either, so it may learn of the loss when another node already leads: use
    /// <see cref="WhileLeader"/> for work that only one node may do. A node with <see cref="ProtocolOptions.LeaderPriority"/> 0 never
    /// holds the lease.
    /// </remarks>
    public IObservable<Term?> Lease => Runtime.Observers.ObserveLease<Term?>((state, isHeld) => isHeld ? state.CurrentTerm : null);

    /// <summary>The leader and term according to this node: the current value and every change.</summary>
    /// <remarks>The node names itself only while it holds its <see cref="Lease"/>, and a loss is delivered in the same way.</remarks>
    public IObservable<Leadership> Leadership => Runtime.Observers.ObserveLease((state, isHeld) =>
        new Leadership(state.LeaderId.Filter(leader => isHeld || leader != state.Self).ToNullable(), state.CurrentTerm));

    /// <summary>The node's role (§3.3): the current value and every change. A leader that is cut off keeps it for a moment.</summary>
    public IObservable<NodeRole> Role => Runtime.Observers.ObserveStanding(NodeStatus.GetRole);

    /// <summary>
    /// The cluster configuration that this node uses: the current value and every change. A new configuration is used before it is
    /// committed, and given up if it is never committed (§4.1).
    /// </summary>
    public IObservable<ClusterConfiguration> Membership => Runtime.Observers.ObserveStanding(state => state.Configuration);

    /// <summary>The problems that need an operator, oldest first: the current value and every change. Empty if there are none.</summary>
    public IObservable<IReadOnlyList<Alarm>> Alarms => Runtime.Observers.ObserveStanding(state => state.Alarms.ToValueList());

    /// <summary>Completes when the node has stopped; fails with the reason when the node has halted.</summary>
    public Task Completion => Runtime.View.Completion;

    /// <summary>
    /// Number of messages that were dropped because the transport does not know their sender, or because they carried this node's own id.
    /// </summary>
    public long RejectedMessageCount => Runtime.Senders.RejectedCount;

    /// <summary>
    /// Creates a new, empty cluster without the listed members that do not answer. Any data on these members is given up: they are
    /// rejected until their storage is wiped, and then join by themselves. Not needed if all members run.
    /// </summary>
    /// <returns>Completes when this node has stored the first configuration, after waiting at least 2 s for missing members.</returns>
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
    /// Activates the feature levels and parts that <see cref="ProtocolOptions.HoldUpgrades"/> holds back. <b>The previous release
    /// cannot run after that.</b> Call it at the leader.
    /// </summary>
    /// <returns>Completes when all that the members support is active.</returns>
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
    /// It ends earlier if the leader changes, or the state grows by a sixteenth of <see cref="Limits.MaxStateBytes"/>. So first stop the
    /// writers that have filled it. Followers learn of it with the next heartbeat.
    /// </remarks>
    /// <exception cref="RaftRequestException">
    /// The duration is invalid, or this node is not the leader; a host's <c>RaftOperations</c> works at any node.
    /// </exception>
    /// <exception cref="ObjectDisposedException">The node had stopped before the call.</exception>
    public Task AdmitCommandsAsync(TimeSpan duration, CancellationToken cancellationToken = default) =>
        Operators.TryAdmitCommands(duration, cancellationToken).ThrowIfFailed();

    /// <summary>Takes a snapshot at this node now, and shortens its log (§5.1). Needs no leader.</summary>
    /// <returns>Completes when a snapshot with all that the node had applied at the call is durable.</returns>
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
    /// only if it was started with <see cref="Join(RaftNodeOptions)"/>, or was removed before: other nodes ask to join by themselves.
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

    /// <summary>Runs work while this node is the leader: again in each term and after each failure, one run at a time.</summary>
    /// <param name="work">
    /// Gets a context, whose fencing token is the term, and a cancellation token. A store that remembers the highest fencing token
    /// it has seen, and rejects lower ones, is safe even from work that ignores its cancellation. The work is cancelled before it starts on
    /// another node, as long as <see cref="ProtocolOptions.ClockDriftBound"/> holds, and when this node stops. For fencing tokens after a
    /// loss of all data, see <see cref="ProtocolOptions.MinTerm"/>.
    /// </param>
    /// <param name="progressTimeout">
    /// A run that reports no progress for this time is cancelled, and counts as failed, even if it has returned. 1 s to 30 days, or null.
    /// </param>
    /// <param name="cancellationToken">Cancels the current run and prevents further ones.</param>
    /// <exception cref="ArgumentException">The work is null, or the timeout is out of range.</exception>
    /// <returns>
    /// Completes when the node is disposed, or <paramref name="cancellationToken"/> is cancelled, and the work has returned. Fails with the
    /// reason when the node halts, so await it. Work that returns is not started again in the same term. Work that throws is logged, and
    /// starts again after 1 s, 2 s, 4 s, 8 s and then every 10 s. If it keeps failing for 30 s, the node raises
    /// <see cref="AlarmKind.LeaderWorkFailing"/>, and stays the leader.
    /// </returns>
    /// <remarks>
    /// The work starts when a quorum has answered the new leader. It is cancelled when the lease from that answer expires (§6.4.1); the
    /// lease counts from the time when the heartbeats were sent. A leader that regains its lease in the same term starts the work again,
    /// with the same term, when the cancelled run has returned.
    /// If connections to this node are refused, another node may be elected and commit entries while the work still runs. The work of
    /// that node then waits for the end of this lease.
    /// </remarks>
    public Task RunWhileLeaderAsync(
        Func<WorkContext, CancellationToken, Task> work, TimeSpan? progressTimeout = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(work);
        var timeout = WorkContext.CheckTimeout(progressTimeout, nameof(progressTimeout));
        return Runtime.LeaderWork.Run(nameof(RunWhileLeaderAsync), work, timeout, cancellationToken);
    }

    /// <summary>Subscribes to work while this node holds its <see cref="Lease"/>, and forwards its values. One run at a time.</summary>
    /// <typeparam name="T">The values of the work.</typeparam>
    /// <param name="work">
    /// Gets the context with the fencing token (see <see cref="ProtocolOptions.MinTerm"/>), and returns the work. Called outside the node,
    /// for each lease and after each failure.
    /// </param>
    /// <returns>
    /// A cold observable: each subscription runs the work by itself. Values arrive on the thread on which the work emits them. Completes
    /// when the node is disposed. Fails with the reason when the node halts. Work that completes is not started again in the same term.
    /// An error of the work does not reach the observer: it is logged, and the work is subscribed again after a backoff.
    /// Each value counts as progress: see <see cref="WorkContext.ReportProgress"/>.
    /// </returns>
    /// <exception cref="ArgumentNullException">The work is null.</exception>
    /// <remarks>
    /// §6.4.1. The work starts and ends like that of <c>RunWhileLeaderAsync</c>. Each value is checked against the lease and the
    /// clock, so forwarding stops before another node can get the lease. A call of the observer that has passed the check continues. The
    /// observer is part of the work: the next run and <see cref="DisposeAsync"/> wait until it has returned, and the work is unsubscribed.
    /// An election waits for neither.
    /// </remarks>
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
    /// Outside virtual time, the node gets up to 1 s to store a last digest for <see cref="ProtocolOptions.CheckReplay"/>.
    /// The observer of <see cref="WhileLeader"/> is part of the leader's work. This method does not wait for other observers, for work that
    /// disposes its own node, for callers' code after an <c>await</c>, or for a step on a scheduler that was given in the options.
    /// Observers of the node's steps must not block until this completes: that is a deadlock. If RxRaft.Hosting started the node, this
    /// also closes its transport and storage, and waits no longer than <c>LeadershipTransferTimeout</c>.
    /// For what <c>GetPart</c> returns, it does nothing.
    /// </remarks>
    public async ValueTask DisposeAsync()
    {
        if (OwnsNode) await (Runtime.Options.Host?.Stop() ?? StopAsync()).ConfigureAwait(false);
        GC.SuppressFinalize(this);
    }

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
