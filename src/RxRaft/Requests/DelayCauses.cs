namespace RxRaft;

/// <summary>Says why a node does not complete requests, as far as its own state shows. For timeouts and health checks.</summary>
internal static class DelayCauses
{
    /// <summary>Returns the most likely cause, followed by the node's alarms.</summary>
    /// <param name="state">The latest state of the node.</param>
    /// <param name="timeWithoutLeader">The time since the node last was the leader, or received a message from one.</param>
    public static string Describe(NodeState state, TimeSpan timeWithoutLeader) => string.Join("; ",
        (state.LeaderId.Case is NodeId leader ? DescribeWithLeader(state, leader) : DescribeWithoutLeader(state, timeWithoutLeader))
            .Cons(state.Alarms.Map(alarm => alarm.DescribeForClients()).ConcatStrict(DescribePendingMachines(state))));

    /// <summary>Says why commands fail or wait although the node has a leader; null if it knows no cause that lasts.</summary>
    /// <remarks>The texts are constants, because this runs for each state.</remarks>
    public static string? FindObstacle(NodeState state)
    {
        var shortage = SpaceShortage.GetOfCluster(state);
        return SpaceShortage.IsOfDisk(shortage) ? "commands are rejected, because nodes are short of disk space"
            : SpaceShortage.IsOfLog(shortage) ? "commands are rejected, because logs are full"
            : state.StateMachine.Stall.IsSome ? "requests wait, because its state machine is stalled"
            : state.HasAlarm(AlarmKind.WritesStalled) ? "commands wait, because writes to disk have stalled"
            : null;
    }

    /// <summary>Whether the configuration contains the node, and, if it is a voter there, the disk that it has now.</summary>
    public static bool IsAcceptedMember(NodeState state) =>
        state.Configuration.IsVoter(state.Self) ? state.IsVoter : state.Configuration.MemberSet.Contains(state.Self);

    private static Seq<string> DescribePendingMachines(NodeState state) => toSeq(state.Identity.Info.StateMachines)
        .Filter(machine => machine.IsRequested && state.LeaderId.IsSome
            && state.Configuration.Metadata.FindMachineNumber(machine.Name).IsNone)
        .Map(machine => UpgradeText.DescribeInactiveMachine(machine.Name));

    private static string DescribeWithoutLeader(NodeState state, TimeSpan duration)
    {
        var noLeader = TextFormat.Invariant($"no leader for {duration.TotalSeconds:0.#} s");
        if (state.HasLeft) return $"{state.Self} is no longer a member of the cluster";
        if (state.Identity.Discovery.Problem is { Length: > 0 } problem) return $"{noLeader}; {problem}";

        // Only a campaign shows which nodes answer: followers do not contact each other.
        if (((state.Role as Role.PreCandidate)?.Votes ?? (state.Role as Role.Candidate)?.Votes) is not { } votes) return noLeader;

        var silent = state.GetOtherVoters().Filter(voter => !votes.ContainsKey(voter)).Strict();
        return silent.IsEmpty ? noLeader : $"{noLeader}; {FormatSubject(silent)} unreachable";
    }

    private static string DescribeWithLeader(NodeState state, NodeId leader)
    {
        var self = state.Self;
        if (state.Compaction.Incoming.IsSome) return $"{self} is receiving a snapshot from {leader}";
        if (!IsAcceptedMember(state)) return $"the leader {leader} has not accepted {self} as a member with this disk";
        if (state.StateMachine.Stall.Case is StalledWork { IsExpected: true } work) return $"{self} is still {work.Description}";
        if (state.IsServicePaused) return "the restore is not confirmed yet";
        if (state.LastApplied < state.CommitIndex)
            return $"the state machine of {self} has applied {state.LastApplied}, but {state.CommitIndex} is committed";
        if (state.DurableIndex < state.Log.LastIndex) return $"the storage of {self} has not written {state.DurableIndex.Next} yet";
        if (state.Role is not Role.Leader role)
            return $"{self} is waiting for the leader {leader}" + (state.Options.ForwardProposals ? "" : ", and ForwardProposals is off");
        if (role.Requests.Transfer.Case is PendingTransfer { IsDraining: false } transfer)
            return $"{self} is transferring leadership to {transfer.Target}";

        var behind = toSeq(role.Followers.Filter(follower => follower.MatchIndex < state.Log.LastIndex).Keys);
        return $"the leader {self} is waiting for a quorum" + (behind.IsEmpty ? "" : $"; {FormatSubject(behind)} behind");
    }

    /// <summary>For example "S2 is" or "S2, S3 and S4 are".</summary>
    private static string FormatSubject(Seq<NodeId> nodes) =>
        nodes.Count == 1 ? $"{nodes.Head} is" : $"{string.Join(", ", nodes.Take(nodes.Count - 1))} and {nodes.Last} are";
}
