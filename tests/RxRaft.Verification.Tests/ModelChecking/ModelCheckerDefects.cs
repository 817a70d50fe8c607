namespace RxRaft.Tests;

/// <summary>More variants of the algorithm with one defect each, see <see cref="Defects"/>.</summary>
internal static class ModelCheckerDefects
{
    private static readonly LogPosition UpToDate = new(new Term(1000), new LogIndex(1000));

    /// <summary>§3.4: a node grants its vote to every candidate of a term.</summary>
    public static Transition VoteTwice(NodeState state, Input input) =>
        input is Input.Receive(_, RaftMessage.RequestVote request) && request.Term == state.CurrentTerm && state.Role is Role.Follower
            ? Raft.Step(state with { VotedFor = None }, input)
            : Raft.Step(state, input);

    /// <summary>§3.4: a candidate counts rejected votes as granted.</summary>
    public static Transition CountRejectedVotes(NodeState state, Input input) =>
        input is Input.Receive(_, RaftMessage.RequestVoteReply reply) receive && reply.Term == state.CurrentTerm
            ? Raft.Step(state, receive with { Message = reply with { VoteGranted = true } })
            : Raft.Step(state, input);

    /// <summary>§3.6.1: a node also votes for candidates with a less up-to-date log.</summary>
    public static Transition VoteForOutdatedLogs(NodeState state, Input input) =>
        input is Input.Receive(_, RaftMessage.RequestVote request) receive
            ? Raft.Step(state, receive with { Message = request with { LastLog = UpToDate } })
            : Raft.Step(state, input);

    /// <summary>§3.5: a follower commits its own entries up to the leader's commit index, although they may conflict.</summary>
    public static Transition CommitConflictingEntries(NodeState state, Input input)
    {
        var step = Raft.Step(state, input);
        if (input is not Input.Receive(_, RaftMessage.AppendEntries append) || step.State.Role is not Role.Follower) return step;

        var commitIndex = LogIndex.Min(append.LeaderCommit, step.State.LastLog.Index);
        return commitIndex > step.State.CommitIndex ? ReplaceState(state, step.State with { CommitIndex = commitIndex }, step) : step;
    }

    /// <summary>Figure 3.2: a leader deletes its last entry when it receives a command.</summary>
    public static Transition OverwriteLeaderLog(NodeState state, Input input)
    {
        if (input is not Input.Propose || state.Role is not Role.Leader || state.LastLog.Index <= state.CommitIndex)
            return Raft.Step(state, input);

        var truncated = state with { Log = state.Log.TruncateAfter(state.LastLog.Index.Previous), Now = input.At };
        return ReplaceState(state, truncated, state.ToTransition());
    }

    /// <summary>§3.5: a follower appends other entries than it received.</summary>
    public static Transition AppendOtherEntries(NodeState state, Input input) =>
        input is Input.Receive(_, RaftMessage.AppendEntries append) receive
            ? Raft.Step(state, receive with { Message = append with { Entries = [.. append.Entries.Map(ReplacePayload)] } })
            : Raft.Step(state, input);

    /// <summary>§6.4: a leader serves reads without contacting a quorum.</summary>
    public static Transition ReadWithoutQuorum(NodeState state, Input input) =>
        input is Input.Read read && state.Role is Role.Leader
            ? new Transition(state, Seq1<Effect>(new Effect.ServeReads(read.Requests)), [])
            : Raft.Step(state, input);

    /// <summary>§6.4: a follower adds a read to the request that it has already sent to the leader.</summary>
    public static Transition AddReadToSentRequest(NodeState state, Input input)
    {
        var step = Raft.Step(state, input);
        if (input is not Input.Read || step.State.ForwardedRequests is not { ActiveReadRound.IsSome: true } forwarded) return step;

        var merged = forwarded with { ActiveReads = forwarded.ActiveReads + forwarded.QueuedReads, QueuedReads = [] };
        return step with { State = step.State with { ForwardedRequests = merged } };
    }

    /// <summary>§4.3: a leader changes to the new configuration in one step.</summary>
    public static Transition SkipJointConfiguration(NodeState state, Input input)
    {
        if (input is not Input.ChangeMembership || state.Role is not Role.Leader || state.Configuration is not ClusterConfiguration.Simple)
            return Raft.Step(state, input);

        var leaderOnly = new ClusterConfiguration.Simple(NodeSet.Of(state.Self), NodeSet.Empty);
        var entry = new LogEntry(new(state.CurrentTerm, state.Log.LastIndex.Next), new Payload.Configure(leaderOnly));
        return ReplaceState(state, state with { Log = state.Log.Append(Seq1(entry)) }, state.ToTransition());
    }

    /// <summary>§3.4: candidates send no RequestVote.</summary>
    public static Transition SendNoVoteRequests(NodeState state, Input input) =>
        RemoveEffects(Raft.Step(state, input), effect => effect is Effect.Send { Message: RaftMessage.RequestVote });

    /// <summary>§3.5: a leader does not replicate commands.</summary>
    public static Transition SendNoCommands(NodeState state, Input input) =>
        RemoveEffects(Raft.Step(state, input), effect => effect is Effect.Send { Message: RaftMessage.AppendEntries append }
            && append.Entries.Exists(entry => entry.Payload is Payload.Command));

    /// <summary>§5.1: a snapshot has the wrong term for its last entry.</summary>
    public static Transition TakeSnapshotWithWrongTerm(NodeState state, Input input) =>
        Raft.Step(state, input) is var step
            ? step with { Effects = step.Effects.Map(IncrementSnapshotTerm).Strict() }
            : default;

    /// <summary>§6.4: reads are served before the entries that were committed in the same step are applied.</summary>
    public static Transition ReadBeforeApply(NodeState state, Input input) =>
        Raft.Step(state, input) is var step
            ? step with
            {
                Effects = (step.Effects.Filter(effect => effect is Effect.ServeReads)
                    + step.Effects.Filter(effect => effect is not Effect.ServeReads)).Strict(),
            }
            : default;

    /// <summary>§3.5: a follower does not apply committed entries.</summary>
    public static Transition NeverApplyOnFollower(NodeState state, Input input) =>
        Raft.Step(state, input) is var step && step.State.Role is Role.Follower
            ? RemoveEffects(step, effect => effect is Effect.Apply)
            : step;

    /// <summary>§3.5: a follower deletes all entries after those that it receives, although they do not conflict.</summary>
    public static Transition TruncateOnEveryAppend(NodeState state, Input input)
    {
        var step = Raft.Step(state, input);
        return input is Input.Receive(_, RaftMessage.AppendEntries append) && step.State.Role is Role.Follower
            && append.Term == step.State.CurrentTerm && step.State.LastLog.Index > append.LastIndex
            ? ReplaceState(state, step.State with { Log = step.State.Log.TruncateAfter(append.LastIndex) }, step)
            : step;
    }

    /// <summary>
    /// §10.2.1: a node halts when another acknowledges an entry that it does not have itself. It ignores that a leader sends entries
    /// before it has written them, and may lose them in a crash.
    /// </summary>
    public static Transition HaltOnLostEntry(NodeState state, Input input) =>
        input is Input.Receive(var from, RaftMessage.AppendEntriesReply { Result: AppendResult.Success(var match) } reply)
            && reply.Term == state.CurrentTerm && match > state.LastLog.Index
            ? throw new InvariantViolationException($"{from} acknowledges a lost entry")
            : Raft.Step(state, input);

    /// <summary>A newly elected leader returns from the joint configuration of an earlier leader to the old one.</summary>
    public static Transition RollBackInLaterTerm(NodeState state, Input input)
    {
        var step = Raft.Step(state, input);
        if (state.Role is Role.Leader || step.State is not { Role: Role.Leader leader, Configuration: ClusterConfiguration.Joint })
            return step;

        var rolledBack = step.Then(MembershipRollback.RollBack, leader);
        return ReplaceState(state, rolledBack.State, rolledBack);
    }

    /// <summary>A node halts in the second term.</summary>
    public static Transition HaltInSecondTerm(NodeState state, Input input) =>
        Raft.Step(state, input) is var step && step.State.CurrentTerm.Value > 1
            ? throw new InvariantViolationException("there is only one term")
            : step;

    /// <summary>§4.4: in a cluster of two, the node with the higher id also founds the cluster when the other one is blank.</summary>
    public static Transition FoundWithAnyId(NodeState state, Input input)
    {
        if (input is not Input.Receive(var from, RaftMessage.DiscoverReply { IsBlank: true, Sender: { } sender } reply) receive)
            return Raft.Step(state, input);

        var own = state.Identity.Info;
        var first = Bootstrap.CreateFirstConfiguration(reply.ListedMembers, NodeMap.Of((state.Self, own), (from, sender)), own.StartId + 1);
        return from.Value < state.Self.Value
            ? Raft.Step(state, receive with { Message = reply with { FirstConfiguration = first } })
            : Raft.Step(state, input);
    }

    /// <summary>§4.4: a blank node takes every node that replies for blank.</summary>
    public static Transition IgnoreExistingCluster(NodeState state, Input input) =>
        input is Input.Receive(_, RaftMessage.DiscoverReply reply) receive
            ? Raft.Step(state, receive with { Message = reply with { IsBlank = true } })
            : Raft.Step(state, input);

    /// <summary>§4.4: only the founder stores the first configuration.</summary>
    public static Transition IgnoreFirstConfiguration(NodeState state, Input input) =>
        input is Input.Receive(_, RaftMessage.DiscoverReply reply) receive
            ? Raft.Step(state, receive with { Message = reply with { FirstConfiguration = ClusterConfiguration.Empty } })
            : Raft.Step(state, input);

    /// <summary>§3.8: a leader counts the acknowledgements of a voter, whatever its disk is.</summary>
    public static Transition CountAnyDisk(NodeState state, Input input) =>
        input is Input.Receive(var from, RaftMessage.AppendEntriesReply { Sender: { } sender } reply) receive
        && state.Configuration.Metadata.Disks.Find(from).Case is DiskId disk && disk != sender.Disk
            ? Raft.Step(state, receive with { Message = reply with { Sender = sender with { Disk = disk, StartCount = 100 } } })
            : Raft.Step(state, input);

    /// <summary>§3.8: a node that has never joined a cluster grants its vote.</summary>
    public static Transition VoteWhileBlank(NodeState state, Input input)
    {
        var step = Raft.Step(state, input);
        if (!state.HasNeverJoined || input is not Input.Receive(var from, RaftMessage.RequestVote request)) return step;
        if (step.State.CurrentTerm != request.Term || step.State.VotedFor.IsSome) return step;

        var voter = step.State with { VotedFor = from };
        return ReplaceState(state, voter, voter.Send(from, new RaftMessage.RequestVoteReply(request.Term, VoteGranted: true)));
    }

    /// <summary>§3.8: a wiped node takes the disk id of its former self from the first configuration.</summary>
    public static Transition TakeFormerDiskId(NodeState state, Input input)
    {
        if (!state.IsBlank || input is not Input.Receive(_, RaftMessage.DiscoverReply reply)) return Raft.Step(state, input);
        if (reply.FirstConfiguration.Metadata.Disks.Find(state.Self).Case is not DiskId disk) return Raft.Step(state, input);

        return Raft.Step(state.WithInfo(state.Identity.Info with { Disk = disk, StartCount = 100 }), input);
    }

    /// <summary>A node halts when a voter starts again with its right disk. Without crashes, that is a disk that returns.</summary>
    public static Transition HaltWhenDiskReturns(NodeState state, Input input) =>
        input is Input.Receive(var from, RaftMessage.Discover { Sender: { } sender })
        && !state.Configuration.Metadata.HasOtherDisk(from, sender.Disk) && state.Identity.Stored.Peers.Find(from).Exists(known =>
            known.Disk == sender.Disk && known.StartCount < sender.StartCount)
            ? throw new InvariantViolationException("a disk has returned")
            : Raft.Step(state, input);

    private static Transition RemoveEffects(Transition step, Func<Effect, bool> isRemoved) =>
        step with { Effects = step.Effects.Filter(effect => !isRemoved(effect)).Strict() };

    private static Effect IncrementSnapshotTerm(Effect effect) => effect is Effect.TakeSnapshot snapshot
        ? snapshot with { LastIncluded = snapshot.LastIncluded with { Term = snapshot.LastIncluded.Term.Next } }
        : effect;

    private static LogEntry ReplacePayload(LogEntry entry) =>
        entry with { Payload = new Payload.OpenSession(new RequestId(SessionId.None, 1), 1) };

    /// <summary>Returns the step with another state after it, and the writes that this state needs.</summary>
    private static Transition ReplaceState(NodeState before, NodeState after, Transition step) => new Transition(
        after,
        toSeq(step.Effects.Where(effect => effect is not (Effect.Persist or Effect.Apply or Effect.RestoreSnapshot)).ToArray()),
        []).WithDerivedEffects(before: before);
}
