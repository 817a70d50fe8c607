namespace RxRaft;

/// <summary>Why a request was rejected. Programs decide by this; the message is for people.</summary>
/// <remarks>The numbers are part of the formats of messages and snapshots, and must not change.</remarks>
public enum RejectionCause
{
    /// <summary>No other value applies, or a later version of RxRaft has sent a cause that this one does not know.</summary>
    Unspecified = 0,

    /// <summary>The request can never succeed as it is: for example, its id, address or query is unknown, or no voter is left.</summary>
    InvalidRequest = 1,

    /// <summary>The command exceeds <see cref="Limits.MaxCommandBytes"/>, or the request does not fit into a frame.</summary>
    TooLarge = 2,

    /// <summary>Another membership change, leadership transfer or bootstrap has not ended. Repeat the request later.</summary>
    ChangeInProgress = 3,

    /// <summary>A new voter, or the target of a leadership transfer, did not catch up in time. A new voter remains a learner.</summary>
    NotCaughtUp = 4,

    /// <summary>Too few of the voters that the request names have answered.</summary>
    NoQuorum = 5,

    /// <summary>The target of the request is not a voter.</summary>
    NotAVoter = 6,

    /// <summary>The node has been removed from the cluster. Use another node.</summary>
    NotAMember = 7,

    /// <summary>This node must not create a cluster: one exists, the lists of members differ, or another node has a lower id.</summary>
    CannotBootstrap = 8,

    /// <summary>The request is only for a cluster without a leader.</summary>
    LeaderExists = 9,

    /// <summary>
    /// The command or its client needs a feature level that is not active, an active level has removed the command or an enum value or
    /// derived type in it, or a new voter lacks the active level.
    /// </summary>
    UnsupportedFeatureLevel = 10,

    /// <summary>The leader, or a follower that its quorum needs, is short of disk space.</summary>
    LowDiskSpace = 11,

    /// <summary>The idempotency keys have reached their limit in number or in bytes. Repeat the request when some have expired.</summary>
    TooManyIdempotencyKeys = 12,

    /// <summary>The node's state machine has stopped applying, or is stalled. Use another node.</summary>
    ApplyStopped = 13,

    /// <summary>The node has no state yet, because it has not joined or has applied nothing. Wait, or use another node.</summary>
    NoState = 14,

    /// <summary>The snapshot could not be written, or not be read back.</summary>
    SnapshotFailed = 15,

    /// <summary>A follower is receiving the current snapshot. Repeat the request later.</summary>
    SnapshotInUse = 16,

    /// <summary>A query of a remote client has thrown an exception, or its result cannot be sent, or not be read by the client.</summary>
    QueryFailed = 17,

    /// <summary>The cluster has dropped the session of a stream of commands, and the stream cannot continue in a new one.</summary>
    SessionExpired = 18,

    /// <summary>
    /// The idempotency key is unknown, but so old that the cluster may have forgotten it. This call had no effect, but an earlier one may
    /// have been applied, so the <c>Failure</c> is <c>Unknown</c>. Do not repeat the request.
    /// </summary>
    IdempotencyKeyExpired = 19,

    /// <summary>
    /// The program of a remote client is below <c>RaftStateMachine.MinClientFeatureLevel</c>. Upgrade it.
    /// </summary>
    ClientTooOld = 20,

    /// <summary>A change feed cannot continue without a reset, and its subscriber allows none.</summary>
    ResetRequired = 21,

    /// <summary>
    /// The idempotency key belongs to another command, or has another fingerprint. That first command was applied, unless it has thrown,
    /// and this one had no effect. The error does not contain the first result. Give each operation its own key.
    /// </summary>
    IdempotencyKeyReused = 22,

    /// <summary>
    /// The log of the leader, or of a follower that its quorum needs, has reached <see cref="SnapshotPolicy.MaxLogBytes"/>: its snapshots
    /// fail, or it has stopped applying. The alarm of that node says why.
    /// </summary>
    LogFull = 30,

    /// <summary>
    /// The state has reached <see cref="Limits.MaxStateBytes"/>, and the command is not essential. Repeat it when data has been removed.
    /// </summary>
    StateFull = 31,

    /// <summary>
    /// A node has reached <see cref="Limits.MaxObservers"/> or <see cref="Limits.MaxFeedSubscribers"/>, or its process is short of threads
    /// or file descriptors. Subscribe again later.
    /// </summary>
    TooManySubscribers = 40,

    /// <summary>Another caller has opened or forgotten the named stream. No further command of this caller is applied.</summary>
    StreamFenced = 50,

    /// <summary>All of <see cref="Limits.MaxNamedStreams"/> are in use. Forget the streams that will never run again.</summary>
    TooManyStreams = 51,

    /// <summary>The name of the stream was used for other commands. This attempt has proposed nothing.</summary>
    StreamMismatch = 58,

    /// <summary>The state machine is new: a member lacks it, or the upgrade is held. Repeat the request after the upgrade.</summary>
    StateMachineNotActive = 60,

    /// <summary>An id, an address or a setting that an operator has given is malformed, or the cursor of a page is.</summary>
    InvalidValue = 70,

    /// <summary>The node that an operator has named is not a member.</summary>
    UnknownMember = 71,

    /// <summary>A condition of a change does not hold. Read the data again.</summary>
    ConditionFailed = 72,

    /// <summary>The remote client lacks the permission for this state machine, or has tried to act for another holder of a lease.</summary>
    NotAllowed = 80,

    /// <summary>
    /// The command comes from leader work, a partition, a job or a singleton service whose lease has ended, or has the token of a lock
    /// that was lost or released. No attempt of it has had an effect. Stop that work: another process may be doing it.
    /// </summary>
    LeaseEnded = 90,
}
