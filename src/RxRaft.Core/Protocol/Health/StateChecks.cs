namespace RxRaft.Protocol;

/// <summary>Checks that all members, and a node before and after its restart, have the same state at the same index.</summary>
/// <remarks>
/// §2.1. Raft guarantees equal logs, not equal states: a snapshot may have lost data, or a state machine may not be deterministic. So the
/// leader appends a <see cref="Payload.CheckState"/> entry from time to time, and each member sends its digest at that entry to all
/// others. A lost digest is not sent again, because the next check replaces it. A node that disagrees with a majority stops applying.
/// If no state has a majority, no node gives answers.
/// <para>
/// That cannot find a changed rule once all members run it, so each node also stores a digest for its next replay. That one is not in the
/// log: storing it needs no leader, and a wrong digest cannot stop any other node.
/// </para>
/// </remarks>
internal static class StateChecks
{
    /// <summary>The node with the wrong state may have missed the check, or have lost its alarm by a restart. It must learn soon.</summary>
    private static readonly TimeSpan MaxIntervalAfterDifference = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan MinIntervalAfterStart = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan MinIntervalWhileBuildsDiffer = TimeSpan.FromSeconds(1);

    /// <summary>The pause between early checks is at least this many times as long as a digest takes. That limits the CPU time.</summary>
    private const int PauseFactor = 20;

    /// <summary>Schedules early checks, because a member may now run a different release, or have a different state.</summary>
    public static NodeState NoteMemberStart(NodeState state) =>
        state with { StateCheck = state.StateCheck with { LastMemberStart = state.ApplicationTime } };

    /// <summary>Records that a snapshot from the leader has replaced the node's state.</summary>
    public static Transition OnSnapshotInstalled(NodeState state) => (state with
    {
        StateCheck = state.StateCheck with { IsOutvoted = false, InstalledIndex = state.Snapshot.LastIncluded.Index },
    }).ToTransition();

    /// <summary>Starts a check if the node is the leader and the interval has passed.</summary>
    /// <remarks>Also in an idle cluster, because a restart from a snapshot can change a state without any command.</remarks>
    public static Transition StartCheckIfDue(NodeState state) =>
        GetTimeUntilCheck(state) <= TimeSpan.Zero ? StartCheck(state) : state.ToTransition();

    /// <summary>Returns the time until a leader starts its next check; <see cref="TimeSpan.MaxValue"/> if checks are turned off.</summary>
    public static TimeSpan GetTimeUntilCheck(NodeState state)
    {
        var interval = state.Options.StateCheckInterval;
        if (interval <= TimeSpan.Zero) return TimeSpan.MaxValue;

        var check = state.StateCheck;
        if (!check.Different.IsEmpty || check.Difference is not null) interval = Durations.Min(interval, MaxIntervalAfterDifference);
        if (!IsComputing(state)) interval = Durations.Min(interval, GetIntervalForBuilds(state));
        return Durations.Min(interval - (state.ApplicationTime - check.LastCheckTime), GetTimeUntilEarlyCheck(state));
    }

    /// <summary>Starts a check if the node is the leader, and has applied its last one.</summary>
    public static Transition StartCheck(NodeState state)
    {
        var check = state.StateCheck;

        // The target of a leadership transfer must keep the whole log (§3.10).
        var canAppend = state.Role is Role.Leader { Requests.Transfer.IsNone: true };
        var isLastCheckPending = check.LastAppended.Term == state.CurrentTerm && check.LastAppended.Index > state.LastApplied;
        if (!canAppend || isLastCheckPending) return state.ToTransition();

        var entry = new LogEntry(new(state.CurrentTerm, state.Log.LastIndex.Next), Payload.CheckState.Instance);
        return Replication.SendPendingEntries(state with
        {
            Log = state.Log.Append(Seq1(entry)),
            StateCheck = check with { LastCheckTime = state.ApplicationTime, LastAppended = entry.Position },
        });
    }

    /// <summary>Reports that results differ between two nodes. A leader compares the states at once.</summary>
    public static Transition OnDifferentResults(NodeState state, ResultDifference difference)
    {
        if (state.StateCheck.Difference is { } known)
            return WithDifference(state, known with { LastIndex = LogIndex.Max(known.LastIndex, difference.LastIndex) }).ToTransition();

        return WithDifference(state, difference).WithReason(new Reason.ResultDiffers(difference.Description)).Then(StartCheckIfDue);
    }

    /// <summary>Ends the wait for a contradicted result if the states have been compared already, or never are.</summary>
    public static Transition OnResultWithheld(NodeState state, LogIndex index)
    {
        var isCompared = state.StateCheck.Difference is null;
        return isCompared || state.Options.StateCheckInterval <= TimeSpan.Zero ? DiscardResults(state, index) : CountVotes(state);
    }

    /// <summary>Stores a digest, unless a snapshot has ended the need to replay its entry, or the state is known to be wrong.</summary>
    public static Transition StoreForReplay(NodeState state, StateDigest digest) =>
        digest.LastApplied.Index > state.Snapshot.LastIncluded.Index && !state.StateCheck.IsOutvoted
            ? state.WithStored(state.Identity.Stored with { ReplayDigest = digest }).ToTransition()
            : state.ToTransition();

    /// <summary>Whether the other voters decide about the node's state. Its own digest could then prevent its rollback.</summary>
    public static bool IsInDoubt(NodeState state) =>
        state.StateCheck.IsOutvoted || !ResultChecks.HasQuorum(state, state.Identity.Info.Build);

    /// <summary>Whether the state machine has not got the entry of that digest yet. A snapshot could keep a wrong state for ever.</summary>
    public static bool IsReplayPending(NodeState state) =>
        state.Identity.Stored.ReplayDigest is { LastApplied: var last } && state.CommitIndex < last.Index && state.Log.Contains(last);

    /// <summary>Sends the node's own digest to the other members, and compares it with those that have arrived.</summary>
    public static Transition OnDigestComputed(NodeState state, Input.DigestComputed computed)
    {
        if (state.StateCheck.IsOutvoted) return state.ToTransition();       // a wrong state must not count towards a majority

        var check = state.StateCheck with { LastCheckTime = state.ApplicationTime, DigestDuration = computed.Duration };
        var compared = OnDigest(state with { StateCheck = check }, state.Self, computed.Digest);
        if (computed.IsAboveLevel) return compared;     // such nodes must not outvote the first one that is rolled back

        return state.Configuration.MemberSet.Remove(state.Self).Fold(
            compared, (transition, member) => transition.Send(member, new RaftMessage.ReportDigest(state.CurrentTerm, computed.Digest)));
    }

    /// <summary>Records the digest of a member, raises or ends the alarm, and stops applying if a majority disagrees.</summary>
    public static Transition OnDigest(NodeState state, NodeId from, StateDigest digest)
    {
        // The sender may have missed the announcement.
        var announced = state.Identity.Info.IsContradicted && from != state.Self ? Discovery.Announce(state) : state.ToTransition();
        return announced.Then(Compare, from, digest);
    }

    private static Transition Compare(NodeState state, NodeId from, StateDigest digest)
    {
        var (check, members) = (state.StateCheck, state.Configuration.MemberSet);
        if (check.Digests.Find(from).Exists(known => known.LastApplied.Index > digest.LastApplied.Index)) return state.ToTransition();

        var digests = check.Digests.AddOrUpdate(from, digest).Filter((node, _) => members.Contains(node));
        var different = members.Filter(member =>
            (digests.Find(state.Self).Case, digests.Find(member).Case) is (StateDigest own, StateDigest other)
            && own.LastApplied == other.LastApplied
                ? Differs(own, other)
                : check.Different.Contains(member));

        var updated = state with { StateCheck = check with { Digests = digests, Different = different } };
        var counted = CountVotes(updated);
        if (different.IsEmpty) return counted.Then(AlarmExtensions.ClearAlarm, AlarmKind.StateDiverged);

        return counted.Then(AlarmExtensions.RaiseAlarm, AlarmKind.StateDiverged, DescribeDivergence(counted.State)).Then(StopIfOutvoted);
    }

    /// <summary>Acts if a quorum has the node's state, or if no state can have one.</summary>
    private static Transition CountVotes(NodeState state)
    {
        var check = state.StateCheck;
        if (check.IsOutvoted || check.Digests.Find(state.Self).Case is not StateDigest own) return state.ToTransition();
        if (own.LastApplied.Index <= check.InstalledIndex) return state.ToTransition();

        if (state.Configuration.GetQuorumValue(voter => FindDigest(voter) is { } digest && !HasOtherData(own, digest)))
            return OnConfirmed(state, own);

        // A voter without a digest could have any of the states.
        var candidates = toSeq(state.Configuration.MemberSet).Choose(member => Optional(FindDigest(member)));
        var mayHaveMajority = candidates.Exists(candidate =>
            state.Configuration.GetQuorumValue(voter => FindDigest(voter) is not { } digest || !HasOtherData(candidate, digest)));
        return (mayHaveMajority ? state : state with { StateCheck = check with { HasNoMajority = true } }).ToTransition();

        StateDigest? FindDigest(NodeId node) =>
            check.Digests.Find(node).Case is StateDigest digest && digest.LastApplied == own.LastApplied ? digest : null;
    }

    /// <remarks>While builds differ, the node stores only such digests for its replay. One of its own could prevent its rollback.</remarks>
    private static Transition OnConfirmed(NodeState state, StateDigest own)
    {
        var (check, index) = (state.StateCheck, own.LastApplied.Index);
        var confirmed = check.HasNoMajority ? state with { StateCheck = check with { HasNoMajority = false } } : state;
        var isNewer = index > (state.Identity.Stored.ReplayDigest?.LastApplied.Index ?? LogIndex.Zero);
        var stored = check.BuildsDiffer && isNewer && state.Options.CheckReplay ? StoreForReplay(confirmed, own) : confirmed.ToTransition();
        return check.Difference is null ? stored : stored.Then(DiscardResults, index);
    }

    private static Transition DiscardResults(NodeState state, LogIndex index)
    {
        var remaining = state.StateCheck.Difference?.LastIndex > index ? state.StateCheck.Difference : null;
        return new(WithDifference(state, remaining), Seq1<Effect>(new Effect.DiscardResults(index)), []);
    }

    private static NodeState WithDifference(NodeState state, ResultDifference? difference) =>
        state with { StateCheck = state.StateCheck with { Difference = difference } };

    /// <summary>Returns the pause between two checks while builds or results differ.</summary>
    /// <remarks>The shorter one still lets the digests of the last check arrive, before those of the next one replace them.</remarks>
    private static TimeSpan GetIntervalForBuilds(NodeState state)
    {
        var (check, options) = (state.StateCheck, state.Options);
        if (check.Difference?.LastIndex > check.LastAppended.Index) return 2 * (options.HeartbeatInterval + check.DigestDuration);
        if (!check.BuildsDiffer || state.Log.LastIndex <= check.LastAppended.Index) return TimeSpan.MaxValue;

        return Durations.Max(Durations.Max(MinIntervalWhileBuildsDiffer, options.MaxElectionTimeout), PauseFactor * check.DigestDuration);
    }

    /// <summary>Whether the node still lacks its own digest for the last check that it has started.</summary>
    private static bool IsComputing(NodeState state) => state.StateCheck is var check && check.LastAppended.Term == state.CurrentTerm
        && !check.Digests.Find(state.Self).Exists(own => own.LastApplied.Index >= check.LastAppended.Index);

    /// <summary>Returns the time until an early check. These follow 2 s, 4 s, 8 s and so on after the latest start of a member.</summary>
    /// <remarks>A member that is still catching up finds the latest check in the log, and gets the other members' digests.</remarks>
    private static TimeSpan GetTimeUntilEarlyCheck(NodeState state)
    {
        var check = state.StateCheck;
        if (check.LastMemberStart.Case is not MonotonicTime start || state.Configuration.MemberSet.Count == 1) return TimeSpan.MaxValue;

        var pause = Durations.Max(check.LastCheckTime - start, PauseFactor * check.DigestDuration);
        var due = MonotonicTime.Max(start + MinIntervalAfterStart, check.LastCheckTime + pause);
        return IsComputing(state) ? TimeSpan.MaxValue : due - state.ApplicationTime;
    }

    private static bool Differs(StateDigest own, StateDigest other) => own.StateMachines.Exists(machine =>
        other.Find(machine.StateMachine)?.CompareWith(machine) is DigestComparison.DifferentObjects or DigestComparison.DifferentData);

    private static bool HasOtherData(StateDigest own, StateDigest other) =>
        own.StateMachines.Exists(machine => other.Find(machine.StateMachine)?.CompareWith(machine) is DigestComparison.DifferentData);

    /// <remarks>
    /// The node stores the majority's digest for its next replay. So it stops applying again after a restart with the wrong release,
    /// and needs no further repair after a restart with the right release.
    /// </remarks>
    private static Transition StopIfOutvoted(NodeState state)
    {
        var check = state.StateCheck;
        if (check.IsOutvoted || check.Digests.Find(state.Self).Case is not StateDigest own) return state.ToTransition();
        if (own.LastApplied.Index <= check.InstalledIndex) return state.ToTransition();

        var agreed = own.StateMachines.Choose(machine => FindDisagreeingMajority(state, own.LastApplied, machine)).Strict();
        if (agreed.IsEmpty) return state.ToTransition();

        var majority = own with { StateMachines = agreed };
        var outvoted = (state with { StateCheck = check with { IsOutvoted = true } })
            .WithStored(state.Identity.Stored with { ReplayDigest = majority });
        return new(outvoted, Seq1<Effect>(new Effect.StopApplying(DescribeStop(state, majority))), []);
    }

    /// <summary>Returns the digest on which a majority of the voters agrees, if its stored data differs from that of this node.</summary>
    private static Option<StateMachineDigest> FindDisagreeingMajority(NodeState state, LogPosition position, StateMachineDigest own)
    {
        var candidates = toSeq(state.Configuration.MemberSet).Choose(FindDifferentDigest);
        return candidates.Find(candidate => state.Configuration.GetQuorumValue(voter =>
            FindDifferentDigest(voter).Exists(digest => digest.CompareWith(candidate) == DigestComparison.Same)));

        Option<StateMachineDigest> FindDifferentDigest(NodeId member) =>
            state.StateCheck.Digests.Find(member).Case is StateDigest digest && digest.LastApplied == position
            && digest.Find(own.StateMachine) is { } other && other.CompareWith(own) == DigestComparison.DifferentData
                ? other
                : None;
    }

    private static string DescribeDivergence(NodeState state) =>
        $"The state of {state.Self} differs from that of {TextFormat.Nodes(state.StateCheck.Different)} after the same commands"
        + (state.StateCheck.HasNoMajority
            ? ". No state has a majority, so the node gives no answers. Roll back a changed rule, or choose the state to keep: "
                + "run 'rxraft snapshot' and 'rxraft backup FILE --stale' for that node, and restore it with a deterministic Apply"
            : ": roll back a change of Apply that has no feature level, use one version of the .NET runtime, "
                + "or make Apply deterministic and the state serializer complete; then replace the nodes that still have the wrong state");

    private static string DescribeStop(NodeState state, StateDigest majority) =>
        $"at {majority.LastApplied.Index}, {StateMachineLevel.Describe(majority.StateMachines[0].StateMachine)} has data that differs "
        + "from the majority of the voters. "
        + (state.StateCheck.Difference is { } difference ? $"{difference.Description}. " : "")
        + "Apply, InitialState or a serializer has changed without a feature level, "
        + "or is not deterministic, or the .NET runtime has changed. "
        + (state.Snapshot.LastIncluded.Index >= majority.LastApplied.Index
            ? "If this node has the faulty release, its snapshot has the wrong data too: replace the node. "
            : "If this node has the faulty release, restart it with the release and the runtime of the majority. "
                + "If it stops again, its snapshot is wrong: replace the node. ")
        + "If the majority has the faulty release, upgrade this node to keep their data. To return to the old rule instead, "
        + $"start each node once with the correct release and {nameof(ProtocolOptions.CheckReplay)}=false, and this node last";
}
