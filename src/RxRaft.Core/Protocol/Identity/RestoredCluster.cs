namespace RxRaft.Protocol;

/// <summary>Keeps a restored or recovered cluster from serving until it is known to be the only one.</summary>
/// <remarks>
/// An addition to §4.4. Such a cluster begins with one voter, which alone is a quorum. So each further restore of the backup, and the old
/// cluster, could acknowledge writes, too. But a disk belongs to one cluster, so only one of them can have a majority of the listed voters.
/// Until then, its leader only replicates and changes the members: see <see cref="NodeState.IsServicePaused"/>.
/// </remarks>
internal static class RestoredCluster
{
    /// <summary>Ends the pause of the service if a majority of the listed voters has joined. Called with each heartbeat.</summary>
    public static Transition ConfirmIfJoined(NodeState state) =>
        MayServe(state) && FindLaterTerm(state).IsNone ? EndPause(state, ClusterPauses.Service) : state.ToTransition();

    /// <summary>Makes the leader step down into a later term before the service begins, if its term is behind the wall clock.</summary>
    /// <remarks>The first voter had only its own clock. If that is behind, its fencing tokens may be below the old ones.</remarks>
    public static Transition CorrectTerm(NodeState state) =>
        MayServe(state) && FindLaterTerm(state).Case is Term later ? Terms.AdoptTerm(state, state.Self, later) : state.ToTransition();

    /// <summary>Returns the listed nodes that have not joined since a restore. Their programs are not known yet.</summary>
    public static NodeIds FindAwaitedPeers(NodeState state)
    {
        var (members, metadata) = (state.Configuration.MemberSet, state.Configuration.Metadata);
        if (metadata.RestoreIndex == LogIndex.Zero) return [];

        return state.Identity.Discovery.ListedMembers.MemberSet.Filter(node => !members.Contains(node) && !metadata.Removed.Contains(node));
    }

    /// <summary>Appends a configuration without the pause.</summary>
    /// <param name="state">A leader that may append a configuration.</param>
    public static Transition EndPause(NodeState state, ClusterPauses pause)
    {
        var metadata = state.Configuration.Metadata;
        if (pause == ClusterPauses.Service) metadata = metadata with { RestoreTerm = state.CurrentTerm };       // it may be corrected now
        var ended = Membership.AppendConfiguration(state, state.Configuration, metadata with { Pauses = metadata.Pauses & ~pause });
        return state.LeaseEnd.IsNone && ended.State.LeaseEnd.IsSome
            ? ended.WithReason(new Reason.LeaseGained(state.Self, state.CurrentTerm))
            : ended;
    }

    /// <summary>Raises or ends the alarm. Called at the start, and when the configuration may have changed.</summary>
    /// <remarks>A node that joins later also receives the paused configurations, but is no voter in them.</remarks>
    public static Transition UpdateAlarm(NodeState state) => state.IsServicePaused && state.IsVoter && !HasMajorityJoined(state)
        ? state.RaiseAlarm(AlarmKind.RestoreUnconfirmed, DescribeWait(state))
        : state.ClearAlarm(AlarmKind.RestoreUnconfirmed);

    private static bool MayServe(NodeState state) =>
        state.IsServicePaused && state.Role is Role.Leader leader && Membership.IsIdle(state, leader) && HasMajorityJoined(state)
        && (!TakesTermFromWallClock(state) || WallClocks.HasReadQuorum(state));

    private static bool TakesTermFromWallClock(NodeState state) => state.Options.MinTerm > 0 && state.Clock.WallClockStart.IsSome;

    /// <remarks>A term is behind by the age of its leadership and by one election anyway.</remarks>
    private static Option<Term> FindLaterTerm(NodeState state)
    {
        if (!TakesTermFromWallClock(state)) return None;

        var usualLag = state.Now - state.Preference.LeaderSince + 4 * SlowStorage.GetWriteRoundTimeout(state);
        var unixTime = WallClocks.GetLatestUnixTime(state);
        return unixTime > state.CurrentTerm.Value + (ulong)usualLag.TotalMilliseconds ? new Term(unixTime) : None;
    }

    private static bool HasMajorityJoined(NodeState state) =>
        state.Identity.Discovery.ListedMembers is { IsEmpty: false } listed && listed.GetQuorumValue(state.Configuration.IsVoter);

    private static string DescribeWait(NodeState state)
    {
        var listed = state.Identity.Discovery.ListedMembers;
        var missing = listed.MemberSet.Filter(node => listed.IsVoter(node) && !state.Configuration.IsVoter(node));
        var wait = listed.IsEmpty
            ? $"until an operator confirms it, because {state.Self} was started with Join."
            : $"until a majority of the Peers of {state.Self} has joined it: start {TextFormat.Nodes(missing)} with empty directories, "
                + "unless they run the cluster that you want to keep.";
        return $"This cluster was restored or recovered, and serves nothing {wait} "
            + "If no other cluster serves this data, 'rxraft confirm' (ConfirmRestoreAsync) ends the wait";
    }
}
