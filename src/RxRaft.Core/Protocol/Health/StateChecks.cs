namespace RxRaft.Protocol;

/// <summary>Checks that all members have the same state at the same index.</summary>
/// <remarks>
/// §2.1. Raft guarantees equal logs, not equal states: a snapshot may have lost data, or a state machine may not be deterministic. So the
/// leader appends a <see cref="Payload.CheckState"/> entry from time to time, and each member sends its digest at that entry to all
/// others. A lost digest is not sent again, because the next check replaces it.
/// </remarks>
internal static class StateChecks
{
    /// <summary>The node with the wrong state may have missed the check, or have lost its alarm by a restart. It must learn soon.</summary>
    private static readonly TimeSpan MaxIntervalAfterDifference = TimeSpan.FromSeconds(20);

    /// <summary>Starts a check if the node is the leader and the interval has passed.</summary>
    /// <remarks>Also in an idle cluster, because a restart from a snapshot can change a state without any command.</remarks>
    public static Transition StartCheckIfDue(NodeState state)
    {
        var interval = state.Options.StateCheckInterval;
        if (!state.StateCheck.Different.IsEmpty) interval = Durations.Min(interval, MaxIntervalAfterDifference);
        var isDue = interval > TimeSpan.Zero && state.Now - state.StateCheck.LastCheckTime >= interval;
        return isDue ? StartCheck(state) : state.ToTransition();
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
            StateCheck = check with { LastCheckTime = state.Now, LastAppended = entry.Position },
        });
    }

    /// <summary>Sends the node's own digest to the other members, and compares it with those that have arrived.</summary>
    public static Transition OnDigestComputed(NodeState state, StateDigest digest) =>
        state.Configuration.MemberSet.Remove(state.Self).Fold(
            OnDigest(state with { StateCheck = state.StateCheck with { LastCheckTime = state.Now } }, state.Self, digest),
            (transition, member) => transition.Send(member, new RaftMessage.ReportDigest(state.CurrentTerm, digest)));

    /// <summary>Records the digest of a member, and raises or ends the alarm.</summary>
    public static Transition OnDigest(NodeState state, NodeId from, StateDigest digest)
    {
        var (check, members) = (state.StateCheck, state.Configuration.MemberSet);
        if (check.Digests.Find(from).Exists(known => known.LastApplied.Index > digest.LastApplied.Index)) return state.ToTransition();

        var digests = check.Digests.AddOrUpdate(from, digest).Filter((node, _) => members.Contains(node));
        var different = members.Filter(member =>
            (digests.Find(state.Self).Case, digests.Find(member).Case) is (StateDigest own, StateDigest other)
            && own.LastApplied == other.LastApplied
                ? own.StateMachines.Exists(machine =>
                    other.Find(machine.StateMachine)?.CompareWith(machine) is DigestComparison.OtherObjects or DigestComparison.OtherData)
                : check.Different.Contains(member));

        var updated = state with { StateCheck = check with { Digests = digests, Different = different } };
        return different.IsEmpty
            ? updated.ClearAlarm(AlarmKind.StateDiverged)
            : updated.RaiseAlarm(
                AlarmKind.StateDiverged,
                $"The state of {state.Self} differs from that of {TextFormat.Nodes(different)} after the same commands: "
                + "roll back a change of Apply that has no feature level, or make Apply deterministic and the state serializer complete; "
                + "then replace the nodes with the wrong state");
    }
}
