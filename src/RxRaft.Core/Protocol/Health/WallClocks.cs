namespace RxRaft.Protocol;

/// <summary>Finds the cluster's wall clock: one with which the clocks of a majority of the voters agree.</summary>
/// <remarks>
/// Raft itself never uses a wall clock. Every member reads the clocks of all voters, so that a new leader knows the time before its first
/// command, although one of the right clocks may have failed with the old leader. A reading is kept relative to the node's monotonic clock
/// (Cristian, 1989), so a jump of its own wall clock is outvoted without asking again.
/// </remarks>
internal static class WallClocks
{
    /// <summary>The start of 1970, in milliseconds since the year 1.</summary>
    private const long UnixEpoch = 62_135_596_800_000;

    /// <summary>By how much two wall clocks may differ and still agree. With NTP they differ by milliseconds.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan ComparisonInterval = TimeSpan.FromSeconds(5);

    /// <summary>Shorter, because the other clocks may be set at about the same time as this one.</summary>
    private static readonly TimeSpan DisagreementInterval = TimeSpan.FromSeconds(1);

    /// <summary>The monotonic clock drifts, so an old reading says little about the other clock.</summary>
    private static readonly TimeSpan MaxReadingAge = 3 * ComparisonInterval;

    /// <summary>Gives the first state of a node its <see cref="ClockState.WallClockStart"/>.</summary>
    public static Transition OnStart(Transition boot, Option<TimeSpan> start) =>
        boot with { State = boot.State with { Clock = boot.State.Clock with { WallClockStart = start } } };

    /// <summary>Compares the clocks when that is due. It needs no timer, because heartbeats and elections cause enough steps.</summary>
    public static Transition AfterStep(NodeState state)
    {
        var isDue = state.Now >= state.Clock.NextComparison && state.Clock.WallClockStart.IsSome && !state.IsBlank;
        return isDue ? Compare(state) : state.ToTransition();
    }

    /// <summary>Assesses the readings that the node has, and asks for new ones.</summary>
    private static Transition Compare(NodeState state)
    {
        var assessed = SelectClusterClock(state);
        var disagreement = DescribeDisagreement(assessed);
        var interval = LacksReadings(assessed) || state.IsQuorumAlone ? state.Options.HeartbeatInterval
            : disagreement.IsSome ? DisagreementInterval
            : ComparisonInterval;

        // After the start, the comparison that finds the first readings would otherwise ask for them again.
        var minAge = Durations.Max(interval, DisagreementInterval) / 2;
        var outdated = state.GetOtherVoters().Filter(voter => !assessed.Clock.Peers.Find(voter).Exists(IsRecent)).Strict();
        return assessed.SetAlarm(AlarmKind.WallClockDisagrees, disagreement).Then(RequestReadings, outdated, interval);

        bool IsRecent(PeerClock reading) => state.Now - reading.ReadAt < minAge;
    }

    /// <summary>Handles a jump of the node's own clock. It changes the cluster's clock only if a majority agrees with it.</summary>
    public static Transition OnWallClockChanged(NodeState state, TimeSpan start)
    {
        var changed = SelectClusterClock(state with { Clock = state.Clock with { WallClockStart = start } });
        var isJump = state.Clock.WallClockStart.Exists(before => (start - before).Duration() > Tolerance);
        return isJump ? RequestReadings(changed, state.GetOtherVoters(), DisagreementInterval) : changed.ToTransition();
    }

    /// <summary>Asks again along with the votes, if the candidate does not know the time yet.</summary>
    public static ClockState OnCampaign(NodeState state) =>
        LacksReadings(state) ? state.Clock with { NextComparison = state.Now } : state.Clock;

    /// <summary>Begins the wait of a leader that does not know the time yet. It is bounded: clocks must not stop a cluster.</summary>
    public static ClockState OnElected(NodeState state) =>
        LacksReadings(state) ? state.Clock with { WaitEnd = state.Now + state.Options.MaxElectionTimeout } : state.Clock;

    /// <summary>Begins the wait of a node that needs the wall clock for its term. It waits once, at most until its next pre-vote.</summary>
    public static ClockState OnFirstPreVoteWon(NodeState state) => LacksReadings(state) && state.Clock.WaitEnd == MonotonicTime.Zero
        ? state.Clock with { NextComparison = state.Now, WaitEnd = state.ElectionDeadline }
        : state.Clock;

    /// <summary>Returns the cluster's clock as the Unix time in milliseconds; 0 without a clock, or before 1970.</summary>
    public static ulong GetUnixTime(NodeState state) => (ulong)Math.Max(0, state.Clock.GetWallClock(state.ApplicationTime) - UnixEpoch);

    /// <summary>Like <see cref="GetUnixTime"/>, but without an agreement it takes the latest clock instead of the earliest.</summary>
    public static ulong GetLatestUnixTime(NodeState state)
    {
        if (state.Clock.IsAgreed) return GetUnixTime(state);

        var start = state.Clock.Peers.Fold(GetOwnClock(state).Earliest, (latest, peer) => Durations.Max(latest, peer.Earliest));
        return (ulong)Math.Max(0, ReplicatedClock.ToWallClock(start, state.ApplicationTime) - UnixEpoch);
    }

    /// <summary>Whether the node knows the clocks of a quorum, which need not agree.</summary>
    public static bool HasReadQuorum(NodeState state) =>
        state.Configuration.GetQuorumValue(voter => voter == state.Self || state.Clock.Peers.ContainsKey(voter));

    /// <summary>Whether the first election or the first commands wait, because a reading that is under way may decide the time.</summary>
    public static bool AwaitsWallClock(NodeState state) => state.Now < state.Clock.WaitEnd && LacksReadings(state);

    /// <summary>Whether the cluster's clock is more than a guess. A single voter has no other clock to compare its own with.</summary>
    public static bool IsConfirmed(NodeState state) => state.Clock.IsAgreed || state.IsQuorumAlone;

    /// <summary>Answers a node of the same cluster, in any term.</summary>
    public static Transition OnReadClock(NodeState state, NodeId from, RaftMessage.ReadClock request)
    {
        if (!IsOfSameCluster(state, request) || state.Clock.WallClockStart.Case is not TimeSpan start) return state.ToTransition();

        // An outvoted clock is still reported: if most clocks are set at once, they must find their new majority.
        var wallClock = ReplicatedClock.ToWallClock(start, state.ApplicationTime);
        return state.Send(from, new RaftMessage.ReadClockReply(state.CurrentTerm, request.SentAt, wallClock)
        {
            IsOutvoted = GetAgreedClock(state).Exists(agreed => !Agree(GetOwnClock(state), agreed)),
        });
    }

    /// <summary>Records a reading, unless it took so long that almost any clock would agree with it.</summary>
    public static Transition OnReadClockReply(NodeState state, NodeId from, RaftMessage.ReadClockReply reply)
    {
        var now = state.ApplicationTime;
        var isTimely = reply.SentAt <= now && now - reply.SentAt <= state.Options.MaxElectionTimeout;
        if (!isTimely || !IsOfSameCluster(state, reply) || state.Clock.WallClockStart.IsNone)
            return state.WithReason(new Reason.MessageIgnored(from, reply, IgnoreCause.UnexpectedReply));

        var wallClock = TimeSpan.FromMilliseconds(reply.WallClock);
        var reading = new PeerClock(state.Now, wallClock - now.SinceStart, wallClock - reply.SentAt.SinceStart)
        {
            IsOutvoted = reply.IsOutvoted,
        };
        var clock = state.Clock with { Peers = state.Clock.Peers.AddOrUpdate(from, reading) };
        return SelectClusterClock(state with { Clock = clock }).ToTransition().Then(PreVotePhase.OnClockRead);
    }

    private static bool IsOfSameCluster(NodeState state, RaftMessage message) =>
        !state.IsBlank && message.Sender.Cluster == state.Identity.Info.Cluster;

    private static bool LacksReadings(NodeState state) =>
        state.Clock is { IsAgreed: false, WallClockStart.IsSome: true }
        && state.GetOtherVoters().Exists(voter => !state.Clock.Peers.ContainsKey(voter));

    private static Transition RequestReadings(NodeState state, Seq<NodeId> voters, TimeSpan untilNextComparison)
    {
        var waiting = state with { Clock = state.Clock with { NextComparison = state.Now + untilNextComparison } };
        return state.Configuration.MemberSet.Contains(state.Self)
            ? waiting.SendToAll(voters, new RaftMessage.ReadClock(state.CurrentTerm, state.ApplicationTime))
            : waiting.ToTransition();
    }

    private static NodeState SelectClusterClock(NodeState state)
    {
        var own = GetOwnClock(state);
        var peers = state.Clock.Peers;
        foreach (var (node, peer) in state.Clock.Peers)
            if (!state.Configuration.IsVoter(node) || state.Now - peer.ReadAt > MaxReadingAge) peers = peers.Remove(node);

        // If a right clock is down, the monotonic clock keeps the last agreement running: a single wall clock could drag it away slowly.
        var agreed = state.IsQuorumAlone ? None : FindMajority(state, own, peers) || GetAgreedClock(state);

        // Without any agreement, the earliest clock at least lets no deadline pass too soon.
        var start = agreed.Case is PeerClock clock ? clock.Earliest : peers
            .Filter(peer => !peer.IsOutvoted)
            .Fold(own.Earliest, (earliest, peer) => Quorum.Min(earliest, peer.Latest));
        return state with { Clock = state.Clock with { Peers = peers, ClusterClockStart = start, IsAgreed = agreed.IsSome } };
    }

    /// <remarks>The node's own clock comes first, because it is read without the delay of a message.</remarks>
    private static Option<PeerClock> FindMajority(NodeState state, PeerClock own, Map<Ascending<NodeId>, NodeId, PeerClock> peers)
    {
        if (HasMajority(own)) return own;

        foreach (var (_, peer) in peers)
            if (HasMajority(peer)) return peer;
        return None;

        bool HasMajority(PeerClock candidate)
        {
            var votes = NodeMap.Empty<bool>();
            foreach (var (node, clock) in peers.AddOrUpdate(state.Self, own))
                if (Agree(clock, candidate)) votes = votes.Add(node, true);
            return votes.Count > 1 && state.Configuration.CountVotes(votes) == VoteResult.Won;
        }
    }

    private static Option<string> DescribeDisagreement(NodeState state)
    {
        var own = GetOwnClock(state);

        // If no other clock supports the last agreement, the monotonic clock may have drifted instead.
        if (GetAgreedClock(state).Case is PeerClock agreed && !Agree(own, agreed)
            && toSeq(state.Clock.Peers).Exists(peer => Agree(peer.Item2, agreed)))
        {
            return $"The wall clock of {state.Self} is more than 2 s {GetDirection(agreed)} that of the majority, which commands and "
                + $"timers use instead: correct the clock of {state.Self}";
        }

        if (state.Clock.Peers.ForAll((_, peer) => Agree(own, peer))) return None;

        // While a majority agrees with this node, a node with another clock has the alarm itself.
        var votes = state.Clock.Peers.Select(peer => Agree(own, peer)).AddOrUpdate(state.Self, true);
        var others = toSeq(state.Clock.Peers).Filter(peer => !Agree(own, peer.Item2)).Strict();
        if (state.Configuration.CountVotes(votes) == VoteResult.Won) return None;

        var directions = others.Map(other => $"{GetDirection(other.Item2)} that of {other.Item1}");
        var consequence = state.Clock.IsAgreed
            ? "the wall clock continues from the last agreement"
            : "commands get the earliest time that was not outvoted, and wall-clock timers wait";
        return $"The wall clock of {state.Self} is {string.Join(" and ", directions)}. No majority agrees, so {consequence}: "
            + "correct the wrong clock";

        string GetDirection(PeerClock other) => own.Earliest > other.Latest ? "ahead of" : "behind";
    }

    private static PeerClock GetOwnClock(NodeState state) => CreateExactReading(state, (TimeSpan)state.Clock.WallClockStart);

    private static Option<PeerClock> GetAgreedClock(NodeState state) =>
        state.Clock.IsAgreed ? CreateExactReading(state, (TimeSpan)state.Clock.ClusterClockStart) : None;

    private static PeerClock CreateExactReading(NodeState state, TimeSpan start) => new(state.Now, start, start);

    private static bool Agree(PeerClock first, PeerClock second) =>
        first.Earliest - second.Latest <= Tolerance && second.Earliest - first.Latest <= Tolerance;
}
