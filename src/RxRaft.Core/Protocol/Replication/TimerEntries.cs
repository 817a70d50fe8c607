namespace RxRaft.Protocol;

/// <summary>Appends the commands of timers that are due, and the ticks that record the time while timers wait.</summary>
/// <remarks>
/// §6.3 lets the leader put its time into the log. These entries are never forwarded: only the leader's clock counts, and another
/// leader finds the same timers in its own state. There is one batch at a time, so the limits for clients need not apply, and an overload
/// cannot keep a lock from expiring.
/// </remarks>
internal static class TimerEntries
{
    /// <summary>Returns whether the leader has appended entries for timers that the state at this index does not contain.</summary>
    public static bool ArePending(NodeState state, LogIndex lastApplied) =>
        state.Clock.LastTimerEntry.Term == state.CurrentTerm && state.Clock.LastTimerEntry.Index > lastApplied;

    /// <summary>Appends the entries if the node still leads in their term, and can append. Otherwise the runtime repeats them.</summary>
    public static Transition OnTimersDue(NodeState state, Input.TimersDue due)
    {
        // The target of a leadership transfer must keep the whole log (§3.10).
        if (state.Role is not Role.Leader { Requests.HoldsProposals: false } leader || due.Term != state.CurrentTerm
            || ArePending(state, due.LastApplied) || SpaceShortage.RejectsCommands(state, leader) || state.IsServicePaused
            || WallClocks.AwaitsWallClock(state) || leader.Requests.FinalDryRun is not null)
            return state.ToTransition();

        var entries = due.Commands.IsEmpty ? CreateTick(state) : Proposals.CreateEntries(state, due.Commands);
        var log = state.Log.Append(entries);
        var clock = state.Clock with { LastTimerEntry = log.Last };
        return Replication.SendPendingEntries(state with { Log = log, LastCommandTime = state.ApplicationTime, Clock = clock });
    }

    private static LogEntries CreateTick(NodeState state) => Seq1(new LogEntry(
        new(state.CurrentTerm, state.Log.LastIndex.Next), new Payload.ClockTick(state.ApplicationTime - state.LastCommandTime)));
}
