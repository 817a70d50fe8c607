namespace RxRaft.Protocol;

/// <summary>Checks that all members have the same state at the same index.</summary>
/// <remarks>
/// §2.1. Raft guarantees equal logs, not equal states: a snapshot may have lost data, or a state machine may not be deterministic. So the
/// leader appends a <see cref="Payload.CheckState"/> entry from time to time, and each member sends its digest at that entry to all
/// others. A lost digest is not sent again, because the next check replaces it. A node that disagrees with a majority stops applying.
/// </remarks>
internal static class StateChecks
{
    /// <summary>The node with the wrong state may have missed the check, or have lost its alarm by a restart. It must learn soon.</summary>
    private static readonly TimeSpan MaxIntervalAfterDifference = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan MinIntervalAfterStart = TimeSpan.FromSeconds(2);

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

        if (!state.StateCheck.Different.IsEmpty) interval = Durations.Min(interval, MaxIntervalAfterDifference);
        return Durations.Min(interval - (state.ApplicationTime - state.StateCheck.LastCheckTime), GetTimeUntilEarlyCheck(state));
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
        var (check, members) = (state.StateCheck, state.Configuration.MemberSet);
        if (check.Digests.Find(from).Exists(known => known.LastApplied.Index > digest.LastApplied.Index)) return state.ToTransition();

        var digests = check.Digests.AddOrUpdate(from, digest).Filter((node, _) => members.Contains(node));
        var different = members.Filter(member =>
            (digests.Find(state.Self).Case, digests.Find(member).Case) is (StateDigest own, StateDigest other)
            && own.LastApplied == other.LastApplied
                ? Differs(own, other)
                : check.Different.Contains(member));

        var updated = state with { StateCheck = check with { Digests = digests, Different = different } };
        if (different.IsEmpty) return updated.ClearAlarm(AlarmKind.StateDiverged);

        var problem = $"The state of {state.Self} differs from that of {TextFormat.Nodes(different)} after the same commands: "
            + "roll back a change of Apply that has no feature level, use one version of the .NET runtime, "
            + "or make Apply deterministic and the state serializer complete; then replace the nodes that still have the wrong state";
        return updated.RaiseAlarm(AlarmKind.StateDiverged, problem).Then(StopIfOutvoted);
    }

    /// <summary>Returns the time until an early check. These follow 2 s, 4 s, 8 s and so on after the latest start of a member.</summary>
    /// <remarks>A member that is still catching up finds the latest check in the log, and gets the other members' digests.</remarks>
    private static TimeSpan GetTimeUntilEarlyCheck(NodeState state)
    {
        var check = state.StateCheck;
        if (check.LastMemberStart.Case is not MonotonicTime start || state.Configuration.MemberSet.Count == 1) return TimeSpan.MaxValue;

        var isComputing = check.LastAppended.Term == state.CurrentTerm
            && !check.Digests.Find(state.Self).Exists(own => own.LastApplied.Index >= check.LastAppended.Index);
        var pause = Durations.Max(check.LastCheckTime - start, PauseFactor * check.DigestDuration);
        var due = MonotonicTime.Max(start + MinIntervalAfterStart, check.LastCheckTime + pause);
        return isComputing ? TimeSpan.MaxValue : due - state.ApplicationTime;
    }

    private static bool Differs(StateDigest own, StateDigest other) => own.StateMachines.Exists(machine =>
        other.Find(machine.StateMachine)?.CompareWith(machine) is DigestComparison.DifferentObjects or DigestComparison.DifferentData);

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

    private static string DescribeStop(NodeState state, StateDigest majority) =>
        $"at {majority.LastApplied.Index}, {StateMachineLevel.Describe(majority.StateMachines[0].StateMachine)} has data that differs "
        + "from the majority of the voters. Apply, InitialState or a serializer has changed without a feature level, "
        + "or is not deterministic, or the .NET runtime has changed. "
        + (state.Snapshot.LastIncluded.Index >= majority.LastApplied.Index
            ? "If this node has the faulty release, its snapshot has the wrong data too: replace the node. "
            : "If this node has the faulty release, restart it with the release and the runtime of the majority. "
                + "If it stops again, its snapshot is wrong: replace the node. ")
        + "If the majority has the faulty release, do not upgrade this node, because that rewrites the data that it has acknowledged. "
        + $"Instead start each node once with the correct release and {nameof(ProtocolOptions.CheckReplay)}=false, and this node last";
}
