namespace RxRaft.Verification.ModelChecking;

/// <summary>Removes time and randomness from node states, so that states that differ only in them become equal.</summary>
/// <param name="settings">Protocol settings of every node.</param>
/// <param name="hasTransfers">Whether leadership transfers are possible. Only then the last leader's term and round matter.</param>
/// <param name="hasEarlyElections">Whether connections can be refused. The last leader's term matters then, too.</param>
/// <remarks>
/// After each step, every clock is set to the same time, all deadlines start again, and the random generator is reset.
/// Whether a deadline has expired is then a choice of the model checker, at the input where it matters: by
/// <see cref="DeadlineKind"/> for a tick, by <see cref="MessageDelay"/> for a message. This allows more behaviours than real
/// clocks do. It hides only what depends on real time: the lease (§6.4.1), which needs <c>IsConfirmed</c> and the times of
/// heartbeat rounds, is never held.
/// </remarks>
internal sealed class ClockAbstraction(ProtocolOptions settings, bool hasTransfers, bool hasEarlyElections)
{
    /// <summary>The time on every normalized clock. It is long after the start, so that no node counts as just started.</summary>
    public static readonly MonotonicTime ReferenceTime = new(TimeSpan.FromDays(1000));

    /// <summary>Later than every input, so that only <see cref="DeadlineKind.Discovery"/> continues a search for the cluster.</summary>
    private static readonly MonotonicTime DistantTime = ReferenceTime + TimeSpan.FromDays(1000);

    private readonly MonotonicTime oldLeaseDeadline = ReferenceTime + TimeSpan.FromTicks(1);
    private readonly MonotonicTime minElectionDeadline = ReferenceTime + settings.MinElectionTimeout;
    private readonly MonotonicTime electionDeadline = ReferenceTime + settings.MaxElectionTimeout;
    private readonly MonotonicTime heartbeatDeadline = ReferenceTime + settings.HeartbeatInterval;
    private readonly MonotonicTime requestDeadline = ReferenceTime + settings.HeartbeatInterval + TimeSpan.FromTicks(1);

    /// <summary>Returns the receiver's time when a message with this delay arrives.</summary>
    public MonotonicTime GetTime(MessageDelay delay) => delay switch
    {
        MessageDelay.InTime => ReferenceTime,
        MessageDelay.AfterMinElectionTimeout => minElectionDeadline,
        MessageDelay.AfterForwardingTimeout => electionDeadline,
    };

    /// <summary>Returns the node's time when this deadline expires.</summary>
    public MonotonicTime GetTime(DeadlineKind deadline) => deadline switch
    {
        DeadlineKind.Election or DeadlineKind.QuorumContact => electionDeadline,
        DeadlineKind.VoteRequestRetry or DeadlineKind.Heartbeat => heartbeatDeadline,
        DeadlineKind.HeartbeatAndRequestTimeout => requestDeadline,
        DeadlineKind.OldLease => oldLeaseDeadline,
        DeadlineKind.Discovery => ReferenceTime,
    };

    /// <summary>Makes the search for the cluster due, if the node searches.</summary>
    public static NodeState ExpireDiscoveryDeadline(NodeState state) => IsDiscovering(state)
        ? state.WithDiscovery(state.Identity.Discovery with { Deadline = ReferenceTime })
        : state;

    /// <summary>Returns whether the node searches for its place in a cluster.</summary>
    public static bool IsDiscovering(NodeState state) => state.Identity.Discovery.Deadline != MonotonicTime.Never;

    /// <summary>Returns the state at <see cref="ReferenceTime"/>, with fresh deadlines and without randomness.</summary>
    public NodeState Normalize(NodeState state) => state with
    {
        Now = ReferenceTime,
        LastLeaderContact = ReferenceTime,
        LastCommandTime = ReferenceTime,
        LastLeaderTerm = hasTransfers || hasEarlyElections ? state.LastLeaderTerm : Term.Zero,
        LastLeaderRound = hasTransfers ? state.LastLeaderRound : Round.Zero,
        ElectionDeadline = electionDeadline,
        Randomness = default,
        Role = Normalize(state.Role, state.ElectionDeadline),
        ForwardedRequests = Normalize(state.ForwardedRequests),
        Failover = hasEarlyElections ? NormalizeFailover(state) : FailoverState.Initial,
        Identity = NormalizeIdentity(state),
        Alarms = [],                                            // those of the model are only for operators
    };

    /// <summary>Promises have ended, and the replies of other nodes never become too old. What is only reported is removed.</summary>
    private static IdentityState NormalizeIdentity(NodeState state) => state.Identity with
    {
        PromiseEnd = MonotonicTime.Zero,
        TimeoutChange = default,
        ReportedRejections = [],
        AlarmEnd = MonotonicTime.Never,
        Discovery = state.Identity.Discovery with
        {
            Deadline = IsDiscovering(state) ? DistantTime : MonotonicTime.Never,
            Nodes = state.Identity.Discovery.Nodes.Select(node => node with { At = ReferenceTime }),
            Problem = "",
        },
    };

    /// <summary>The node may always vote early again, and a wait for an old lease may end at any time.</summary>
    private FailoverState NormalizeFailover(NodeState state) => FailoverState.Initial with
    {
        LostLeader = state.Failover.LostLeader,
        AwaitedLeases = state.Role is Role.Candidate or Role.Leader && state.Failover.DelaysLease
            ? new(oldLeaseDeadline, oldLeaseDeadline)
            : default,
    };

    private Role Normalize(Role role, MonotonicTime deadline) => role switch
    {
        Role.Follower => role,
        Role.PreCandidate { IsEarly: true } early =>            // its grace period is over; its retries are duplicated messages
            early with { CampaignStart = MonotonicTime.Zero, RetryDeadline = MonotonicTime.Never },
        Role.PreCandidate preCandidate => preCandidate with { CampaignStart = ReferenceTime },
        Role.Candidate candidate => candidate with
        {
            CampaignStart = ReferenceTime,
            RetryDeadline = candidate.RetryDeadline < deadline ? heartbeatDeadline : electionDeadline,
        },
        Role.Leader leader => leader with
        {
            PendingRounds = [],
            LastQuorumContact = ReferenceTime,
            IsConfirmed = false,
            StorageProgress = default,                          // the storage never stalls: writes are durable at once
            HeartbeatDeadline = heartbeatDeadline,
            Requests = leader.Requests with
            {
                Change = leader.Requests.Change.Map(change => change with { Deadline = requestDeadline }),
                Transfer = leader.Requests.Transfer.Map(transfer => transfer with { Deadline = requestDeadline }),
            },
        },
    };

    private ForwardedRequests Normalize(ForwardedRequests forwarded) => ReferenceEquals(forwarded, ForwardedRequests.Empty)
        ? forwarded
        : forwarded with
        {
            Proposals = forwarded.Proposals.Keys.Fold(
                Map<Ascending<RequestId>, RequestId, MonotonicTime>(),
                (deadlines, request) => deadlines.Add(request, electionDeadline)),
            ActiveReadRound = forwarded.ActiveReadRound.Map(active => (active.Round, electionDeadline)),
        };
}
