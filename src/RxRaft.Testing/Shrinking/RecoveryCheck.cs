namespace RxRaft.Testing;

/// <summary>Checks liveness: continues the simulation after a schedule without faults, and checks that the cluster recovers.</summary>
/// <remarks>
/// An event that is missing in a schedule does not happen. So a part of a schedule would nearly always stop all progress by itself.
/// Therefore the schedule contains only the faults, and the check covers what follows: every node runs, messages take one
/// millisecond, writes and the state machine take no time, and a client proposes a new command to each new leader.
/// </remarks>
internal sealed class RecoveryCheck(TimeSpan timeout) : RunCheck
{
    private const ulong RequestNumber = ulong.MaxValue;                       // the clients of a simulation never reach this number
    private const int SnapshotSize = 100;
    private static readonly TimeSpan Latency = TimeSpan.FromMilliseconds(1);

    internal override Option<SimulationFailure> FindFailure(ScheduleRunner runner)
    {
        var (start, proposed) = (runner.Now, Option<LogPosition>.None);
        foreach (var node in runner.Nodes) runner.TryApply(runner.CreateRestart(node));
        if (CannotBootstrap(runner)) return None;
        if (!runner.Nodes.ForAll(node => HasQuorum(runner, runner.GetDurableState(node).Log.Configuration)
            && runner.FindState(node).ForAll(state => HasQuorum(runner, state.Configuration)))) return None;

        while (runner.Now < start + timeout)
        {
            AdvanceTo(runner, runner.Now + Latency);
            if (runner.Failure.IsSome) return runner.Failure;
            if (proposed.Case is LogPosition entry && IsAppliedEverywhere(runner, entry)) return None;

            proposed = ProposeToNewLeader(runner, proposed) || proposed;
        }

        var missing = !runner.Nodes.Exists(node => IsLeader(runner.FindState(node))) ? "leader"
            : proposed.IsNone ? "leader with a committed entry of its term"
            : "agreement on a new command";
        return new SimulationFailure(SimulationFailure.Liveness, TextFormat.Invariant(
            $"no {missing} within {timeout.TotalSeconds} s after the schedule, without further faults"))
        {
            Kind = $"{SimulationFailure.Liveness}: no {missing}",
        };
    }

    /// <summary>A part of a schedule may have a scale-up without the bootstrap before it. Different lists of members prevent one.</summary>
    private static bool CannotBootstrap(ScheduleRunner runner)
    {
        var states = runner.Nodes.Bind(node => runner.FindState(node).ToSeq()).Strict();
        var lists = states.Map(state => state.Identity.Discovery.ListedMembers).Filter(list => !list.IsEmpty).Strict();
        return states.ForAll(state => state.Configuration.IsEmpty) && lists.Exists(list => !list.Equals(lists.Head));
    }

    /// <summary>
    /// Returns whether the nodes that still have their storage form a quorum. Nodes with lost storage do not vote, and Raft cannot
    /// recover if too many of them are missing.
    /// </summary>
    private static bool HasQuorum(ScheduleRunner runner, ClusterConfiguration configuration) =>
        configuration.IsEmpty || configuration.CountVotes(NodeMap.From(
            runner.Nodes.Filter(node => !runner.HasLostStorage(node)).Map(node => (node, true)))) is VoteResult.Won;

    /// <summary>Delivers all messages, then completes the timers, writes and state machine work of every node.</summary>
    private static void AdvanceTo(ScheduleRunner runner, TimeSpan at)
    {
        foreach (var (origin, from, to) in runner.TakeSentMessages())
            runner.TryApply(new ScheduleEvent.MessageDelivery(runner.NextEventNumber, at, to, from, origin));
        foreach (var node in runner.Nodes)
        {
            if (runner.FindState(node).Exists(state => state.Space.IsShort))
                ReportSpace(node, new Input.DiskSpaceChanged(DiskSpace.Sufficient));
            if (runner.FindState(node).Exists(state => state.Space.IsStoringLastChunk))
                ReportSpace(node, new Input.SnapshotChunkEnded(IsStored: true, IsAwaited: true));
            runner.TryApply(new ScheduleEvent.TimerTick(runner.NextEventNumber, at, node));
            runner.TryApply(new ScheduleEvent.WriteNotification(runner.NextEventNumber, at, node));
            runner.TryApply(new ScheduleEvent.WriteCompletion(runner.NextEventNumber, at, node, IsNodeNotified: true));
            while (runner.TryApply(new ScheduleEvent.ApplyCompletion(runner.NextEventNumber, at, node))) { }
            while (runner.TryApply(new ScheduleEvent.SnapshotCompletion(runner.NextEventNumber, at, node, SnapshotSize))) { }
        }

        void ReportSpace(NodeId node, Input input) =>
            runner.TryApply(new ScheduleEvent.SpaceReport(runner.NextEventNumber, at, node, input));
    }

    /// <summary>Proposes a command to a leader of a later term than the previous one. Older committed entries prove nothing.</summary>
    /// <returns>The position of the new entry; none if there is no new leader.</returns>
    private static Option<LogPosition> ProposeToNewLeader(ScheduleRunner runner, Option<LogPosition> proposed)
    {
        foreach (var node in runner.Nodes)
        {
            if (!runner.FindState(node).Exists(state => IsNewLeader(state, proposed))) continue;

            var command = new Payload.Command(new RequestId(SessionId.None, RequestNumber), 0, new byte[1]);
            var propose = new Input.Propose(Seq1(new Proposal(command)));
            runner.TryApply(new ScheduleEvent.ClientRequest(runner.NextEventNumber, runner.Now, node, propose));
            return runner.FindState(node).Map(state => state.LastLog);
        }

        return None;
    }

    private static bool IsNewLeader(NodeState state, Option<LogPosition> proposed) =>
        state.Role is Role.Leader { Requests.Transfer.IsNone: true } leader && state.CommitIndex >= leader.TermStartIndex
        && proposed.ForAll(entry => entry.Term < state.CurrentTerm);

    /// <summary>Returns whether all voters in the configuration of the entry's leader have applied the entry.</summary>
    private static bool IsAppliedEverywhere(ScheduleRunner runner, LogPosition entry) => runner.Nodes
        .Bind(node => runner.FindState(node).ToSeq())
        .Find(state => state.Role is Role.Leader && state.CurrentTerm == entry.Term)
        .Exists(leader => runner.Nodes.ForAll(node => !leader.Configuration.IsVoter(node) || runner.HasLostStorage(node)
            || runner.FindState(node).Exists(state => state.LastApplied >= entry.Index && state.Log.Contains(entry))));

    private static bool IsLeader(Option<NodeState> state) => state.Exists(node => node.Role is Role.Leader);
}
