using System.Collections.Generic;
using System.Text.Json.Serialization;

namespace RxRaft.Protocol;

/// <summary>An event that a node reacts to.</summary>
[Experimental("RXRAFT001")]
public closed record Input
{
    /// <summary>When the node received the input, on its own clock. Never before the previous input.</summary>
    public MonotonicTime At { get; init; }

    /// <summary>By how much the node's application clock is ahead of <see cref="At"/>. Never less than in the previous input.</summary>
    /// <remarks>See <see cref="NodeState.ApplicationTime"/>.</remarks>
    public TimeSpan ClockOffset { get; init; }

    /// <summary>
    /// The time is now <see cref="At"/>. Has an effect only if a deadline has passed; early or repeated ticks are harmless.
    /// </summary>
    public sealed record Tick : Input;

    /// <summary>A message arrived.</summary>
    /// <param name="From">The sender, as identified by the transport.</param>
    /// <param name="Message">The message.</param>
    public sealed record Receive(NodeId From, RaftMessage Message) : Input;

    /// <summary>An established connection with a peer has ended, and the peer's address has then refused a new one.</summary>
    /// <param name="Peer">The peer. The input has no effect unless this is the node's leader.</param>
    /// <remarks>
    /// A hint that the peer's process has ended, never proof: a proxy or a firewall may refuse connections to a node that is alive. A
    /// later message from the peer voids the hint, so report it after the last message of the ended connection. It may be repeated.
    /// </remarks>
    public sealed record ConnectionRefused(NodeId Peer) : Input;

    /// <summary>Bytes of a long message to or from a peer are arriving, and the later messages wait behind it.</summary>
    /// <param name="Peer">The peer. The input has no effect unless it is the node's leader, or one of its followers.</param>
    /// <remarks>A hint that delays elections. Repeat it while the bytes keep arriving, several times in an election timeout.</remarks>
    public sealed record LinkBusy(NodeId Peer) : Input;

    /// <summary>An <see cref="Effect.Persist"/> is complete, and its data durable.</summary>
    /// <param name="CurrentTerm">The durable term.</param>
    /// <param name="VotedFor">The durable vote in that term.</param>
    /// <param name="LastLog">
    /// Position of the last durable entry. The node may have replaced this entry in its log since then.
    /// </param>
    public sealed record Persisted(Term CurrentTerm, Option<NodeId> VotedFor, LogPosition LastLog) : Input;

    /// <summary>Local clients propose log entries.</summary>
    /// <param name="Proposals">
    /// Each is completed once: by the state machine when it is applied, or by an <see cref="Effect.Answer"/>.
    /// </param>
    public sealed record Propose(Seq<Proposal> Proposals) : Input;

    /// <summary>Local clients request linearizable reads.</summary>
    /// <param name="Requests">Each ends in an <see cref="Effect.ServeReads"/> or an <see cref="Effect.Answer"/>.</param>
    public sealed record Read(Seq<RequestId> Requests) : Input;

    /// <summary>An operator requests a new cluster without the listed members that do not answer.</summary>
    /// <param name="Request">Ends in an <see cref="Effect.Answer"/>.</param>
    public sealed record Bootstrap(RequestId Request) : Input;

    /// <summary>An operator requests that the node be a voter again, although its storage was restored or copied.</summary>
    /// <param name="Request">Ends in an <see cref="Effect.Answer"/>.</param>
    public sealed record TrustStorage(RequestId Request) : Input;

    /// <summary>An operator ends a pause that has begun with a restore or recovery.</summary>
    /// <param name="Request">Ends in an <see cref="Effect.Answer"/>.</param>
    /// <param name="Pause">The pause. It is no error if it has ended before.</param>
    public sealed record EndPause(RequestId Request, ClusterPauses Pause) : Input;

    /// <summary>An operator lets all members forget what is no longer in the states. Only the leader accepts it.</summary>
    /// <param name="Request">Ends in an <see cref="Effect.Answer"/>, when the entry of the erasure is committed.</param>
    public sealed record Erase(RequestId Request) : Input;

    /// <summary>An operator requests the levels and state machines that all members support, even if some hold upgrades.</summary>
    /// <param name="Request">Ends in an <see cref="Effect.Answer"/>.</param>
    public sealed record FinishUpgrade(RequestId Request) : Input;

    /// <summary>An operator lets the leader take all commands although the state is full.</summary>
    /// <param name="Request">The id of the request.</param>
    /// <param name="Duration">For how long at most.</param>
    public sealed record AdmitCommands(RequestId Request, TimeSpan Duration) : Input;

    /// <summary>The runtime has called <c>UpgradeState</c> for all states whose level is below the highest one of its program.</summary>
    /// <param name="Index">Inclusive: the last entry in these states.</param>
    /// <param name="Duration">How long that has taken.</param>
    /// <param name="Problem">Why it has failed; none if it has succeeded.</param>
    public sealed record UpgradeTried(LogIndex Index, TimeSpan Duration, Option<string> Problem) : Input;

    /// <summary>A command or a timer needs a state machine that is not active.</summary>
    /// <param name="StateMachine">The name of the state machine; empty for the main one.</param>
    public sealed record StateMachineRequested(string StateMachine) : Input;

    /// <summary>An operator requests a snapshot of all entries that this node knows to be committed.</summary>
    /// <param name="Request">Identifies the answer.</param>
    public sealed record TakeSnapshot(RequestId Request) : Input;

    /// <summary>The transport has found that the node at a peer's address belongs to another cluster.</summary>
    /// <param name="Peer">That peer.</param>
    public sealed record ForeignPeerFound(NodeId Peer) : Input;

    /// <summary>The members that the transport cannot reach have changed.</summary>
    /// <param name="Unreachable">All members to which it has had no connection for some seconds.</param>
    public sealed record ReachabilityChanged(NodeIds Unreachable) : Input;

    /// <summary>The node's process is about to stop, so the node must not become the leader any more.</summary>
    /// <param name="Request">Ends in an <see cref="Effect.Answer"/>.</param>
    public sealed record BeginShutdown(RequestId Request) : Input;

    /// <summary>An operator requests a membership change. Only the leader accepts it.</summary>
    /// <param name="Request">
    /// Ends in an <see cref="Effect.Answer"/>. Other nodes do not forward it: they answer
    /// <see cref="RequestOutcome.NotLeader"/> with the known leader.
    /// </param>
    /// <param name="Change">The requested change.</param>
    public sealed record ChangeMembership(RequestId Request, MembershipChange Change) : Input;

    /// <summary>An operator requests a leadership transfer. Only the leader accepts it.</summary>
    /// <param name="Request">
    /// Ends in an <see cref="Effect.Answer"/>. Other nodes do not forward it: they answer
    /// <see cref="RequestOutcome.NotLeader"/> with the known leader.
    /// </param>
    /// <param name="Target">The voter that should become leader.</param>
    public sealed record TransferLeadership(RequestId Request, NodeId Target) : Input;

    /// <summary>The leader has begun or ended work that a planned handover should not interrupt. Other nodes ignore it.</summary>
    /// <param name="DrainTimeout">The new <see cref="LeaderRequests.DrainTimeout"/>: zero if the work has ended.</param>
    public sealed record LeaderWorkChanged(TimeSpan DrainTimeout) : Input;

    /// <summary>The status of the state machine has changed.</summary>
    public sealed record StateMachineMeasured(ApplyStatus Status) : Input;

    /// <summary>The status of the storage has changed.</summary>
    public sealed record StorageMeasured(StorageStatus Status) : Input;

    /// <summary>The runtime needs a write, to learn whether an idle storage is still slow.</summary>
    public sealed record ProbeStorage : Input;

    /// <summary>The node's wall clock has been set.</summary>
    /// <param name="Start">The new <see cref="ClockState.WallClockStart"/>.</param>
    public sealed record WallClockChanged(TimeSpan Start) : Input;

    /// <summary>The state machine of a leader has timers. There is no answer.</summary>
    /// <param name="Term">The term in which the node was the leader. In any other one, the input has no effect.</param>
    /// <param name="LastApplied">Inclusive: the index of the state that has the timers.</param>
    /// <param name="Commands">Those that are due, without a session. Empty to append a <see cref="Payload.ClockTick"/> instead.</param>
    public sealed record TimersDue(Term Term, LogIndex LastApplied, Seq<Proposal> Commands) : Input;

    /// <summary>A problem that only the runtime can see has begun, changed or ended.</summary>
    /// <param name="Kind">The kind of its alarm.</param>
    /// <param name="Message">What is wrong and what to do; none if the problem has ended.</param>
    public sealed record AlarmChanged(AlarmKind Kind, Option<string> Message) : Input;

    /// <summary>An observer of the node has thrown an exception. This changes no state; it only becomes a reason, for the log.</summary>
    /// <param name="Observable">The name of the node's property, such as <c>States</c>.</param>
    /// <param name="Exception">The exception as text, with its stack trace.</param>
    public sealed record ObserverFailed(string Observable, string Exception) : Input;

    /// <summary>The storage has found damage in its files, or no longer needs a damaged file.</summary>
    public sealed record DamageChanged(DamagedFiles Damage) : Input;

    /// <summary>The storage reports how much space it has left.</summary>
    public sealed record DiskSpaceChanged(DiskSpace Space) : Input;

    /// <summary>The size of a state has changed.</summary>
    /// <param name="Sizes">The sizes of all states.</param>
    public sealed record StateSizesChanged(StateSizes Sizes) : Input;

    /// <summary>An <see cref="Effect.WriteSnapshotChunk"/> has failed, or one with an awaited result has ended.</summary>
    /// <param name="IsStored">False if the snapshot does not fit on the disk. The storage has then dropped all its chunks.</param>
    /// <param name="IsAwaited">The <see cref="Effect.WriteSnapshotChunk.IsAwaited"/> of the chunk.</param>
    public sealed record SnapshotChunkEnded(bool IsStored, bool IsAwaited) : Input;

    /// <summary>The state machine has applied entries.</summary>
    /// <param name="Index">Inclusive: the last applied index.</param>
    public sealed record Applied(LogIndex Index) : Input;

    /// <summary>The state machine cannot apply its next entry or snapshot. It drops all work until a snapshot that it can read.</summary>
    /// <param name="LastApplied">Inclusive: the last applied index.</param>
    /// <param name="Problem">Names the entry or snapshot, and the cause.</param>
    public sealed record ApplyStopped(LogIndex LastApplied, string Problem) : Input
    {
        /// <summary>Whether the replay or the snapshot gives other data or results than before the restart.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public bool IsContradicted { get; init; }
    }

    /// <inheritdoc cref="Reason.CommandFailed"/>
    public sealed record CommandFailed(LogIndex Index, string Problem) : Input;

    /// <inheritdoc cref="Reason.ResultsDropped"/>
    public sealed record ResultsDropped(LogIndex Index, string Problem) : Input;

    /// <summary>The state machine has computed the digest of its state at a <see cref="Payload.CheckState"/> entry.</summary>
    /// <param name="Digest">The digest. A state machine that has applied several such entries may skip all but the last.</param>
    public sealed record DigestComputed(StateDigest Digest) : Input
    {
        /// <summary>The time that the computation took.</summary>
        public TimeSpan Duration { get; init; }

        /// <summary>Whether a state uses something above its feature level. The digest is then compared, but not sent.</summary>
        public bool IsAboveLevel { get; init; }
    }

    /// <summary>The state machine holds results for clients. It reports no others before an <see cref="Effect.ReleaseResults"/>.</summary>
    /// <param name="Results">Their digests, in the order of the log. At least one.</param>
    public sealed record ResultsHeld(IReadOnlyList<ResultDigest> Results) : Input
    {
        /// <inheritdoc cref="ResultsHeld" path="/param[@name='Results']"/>
        public IReadOnlyList<ResultDigest> Results { get; init => field = value.ToValueList(); } = Results.ToValueList();
    }

    /// <summary>The state machine has completed an <see cref="Effect.ReadResults"/>.</summary>
    /// <param name="Peer">The node that has asked.</param>
    /// <param name="OfPeer">The digests of that node.</param>
    /// <param name="Own">The digests of this node for the same entries.</param>
    public sealed record ResultsRead(NodeId Peer, IReadOnlyList<ResultDigest> OfPeer, IReadOnlyList<ResultDigest> Own) : Input
    {
        /// <inheritdoc cref="ResultsRead" path="/param[@name='OfPeer']"/>
        public IReadOnlyList<ResultDigest> OfPeer { get; init => field = value.ToValueList(); } = OfPeer.ToValueList();

        /// <inheritdoc cref="ResultsRead" path="/param[@name='Own']"/>
        public IReadOnlyList<ResultDigest> Own { get; init => field = value.ToValueList(); } = Own.ToValueList();
    }

    /// <summary>The storage has completed an <see cref="Effect.ReadStoredResults"/>.</summary>
    /// <param name="Peer">The node that will get the digests.</param>
    /// <param name="Build">The build that has computed them.</param>
    /// <param name="Results">The digests, in the order of the log. At least one.</param>
    public sealed record StoredResultsRead(NodeId Peer, uint Build, IReadOnlyList<ResultDigest> Results) : Input
    {
        /// <inheritdoc cref="StoredResultsRead" path="/param[@name='Results']"/>
        public IReadOnlyList<ResultDigest> Results { get; init => field = value.ToValueList(); } = Results.ToValueList();
    }

    /// <inheritdoc cref="Reason.ResultDiffers"/>
    public sealed record ResultDiffers(string Problem) : Input;

    /// <summary>The state machine has computed a digest that the node must store for its next start.</summary>
    /// <param name="Digest">It replaces the stored one.</param>
    public sealed record ReplayDigestComputed(StateDigest Digest) : Input;

    /// <summary>The snapshot that an <see cref="Effect.TakeSnapshot"/> has requested is durable.</summary>
    /// <remarks>The previous snapshot stays in use until an <see cref="Effect.Persist"/> replaces it.</remarks>
    public sealed record SnapshotTaken(Snapshot Snapshot) : Input;

    /// <summary>The snapshot that an <see cref="Effect.TakeSnapshot"/> has requested was discarded. The storage is still usable.</summary>
    /// <param name="Problem">The cause, for the alarm: a full disk, for example.</param>
    public sealed record SnapshotFailed(string Problem) : Input;
}
