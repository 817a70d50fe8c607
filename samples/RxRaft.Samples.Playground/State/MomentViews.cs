namespace RxRaft.Samples.Playground;

/// <summary>Turns the states and messages of RxRaft into the plain records that the components draw.</summary>
internal static class MomentViews
{
    /// <summary>More messages would hide each other, and a busy recording has hundreds.</summary>
    private const int MaxMessages = 60;

    /// <summary>Returns the nodes of a moment, and the members of which a recording has no journal.</summary>
    public static NodeView[] GetNodes(Moment moment, ClusterConfiguration configuration)
    {
        var nodes = new SortedList<ulong, NodeView>();
        foreach (var node in moment.Nodes) nodes[node.State.Self.Value] = CreateNode(node, moment.Event.At, configuration);
        foreach (var member in configuration.Members)
            if (!nodes.ContainsKey(member.Value)) nodes[member.Value] = new(member.ToString(), DisplayedRole.Unknown, null);
        return [.. nodes.Values];
    }

    public static MessageView[] GetMessages(Moment moment, bool hasTooltips) =>
        [.. moment.Messages.TakeLast(MaxMessages).Select(message => CreateMessage(message, moment.Event.At, hasTooltips))];

    public static LinkView[] GetCutLinks(Moment moment) => [.. moment.CutLinks.Select(link => CreateLink(link.From, link.To))];

    public static LogView CreateLog(NodeState state, ulong firstIndex, ulong lastIndex, bool isSimulated)
    {
        var (log, entries) = (state.Log, new List<EntryView>());
        for (var index = Math.Max(firstIndex, log.Base.Index.Value + 1); index <= Math.Min(lastIndex, log.LastIndex.Value); index++)
        {
            var entry = log[new LogIndex(index)];
            entries.Add(new(index, entry.Term.Value, Describe(entry.Payload, isSimulated), entry.Payload is Payload.Configure));
        }

        return new LogView(state.Self.ToString(), log.Base.Index.Value, state.CommitIndex.Value, entries);
    }

    public static EventView CreateEvent(TimelineEvent item) =>
        new(item.Index, EventText.FormatTime(item.At), item.Node?.ToString() ?? "", EventText.Describe(item))
        {
            IsImportant = item.Text is not null || item.Reasons.Exists(reason => reason is Reason.ElectionWon or Reason.SteppedDown),
        };

    /// <summary>Returns the lease of a leader or the election timer of a voter, if it is running at a time of the timeline.</summary>
    public static TimeProgress? GetTimer(NodeMoment node, TimeSpan time)
    {
        var state = node.State;
        var (deadline, total) = state.Role is Role.Leader
            ? (state.LeaseEnd.IfNone(MonotonicTime.Never), state.Options.MinElectionTimeout)
            : (state.IsVoter ? state.ElectionDeadline : MonotonicTime.Never, state.Options.MaxElectionTimeout);
        if (node.Status == ProcessStatus.Down || deadline == MonotonicTime.Never) return null;

        var remaining = deadline - state.Now - (time - node.LastStep.At);
        return remaining > TimeSpan.Zero ? new TimeProgress(total - remaining, total) : null;
    }

    private static LinkView CreateLink(NodeId from, NodeId to) => new(from.ToString(), to.ToString());

    private static NodeView CreateNode(NodeMoment node, TimeSpan time, ClusterConfiguration configuration)
    {
        var state = node.State;
        var isVoter = configuration.IsVoter(state.Self);
        var isMember = isVoter || configuration.Members.Contains(state.Self);
        var (role, note) = (node.Status, state.Role) switch
        {
            (ProcessStatus.Down, _) => (DisplayedRole.Down, null),
            (ProcessStatus.Paused, _) => (DisplayedRole.Paused, state.Role is Role.Leader ? "as a leader" : null),
            (_, Role.Leader) => (DisplayedRole.Leader, null),
            (_, Role.Candidate candidate) => (DisplayedRole.Candidate, CountVotes(candidate.Votes, "vote")),
            (_, Role.PreCandidate preCandidate) => (DisplayedRole.PreCandidate, CountVotes(preCandidate.Votes, "pre-vote")),
            _ when isMember && !isVoter => (DisplayedRole.Learner, null),
            _ when state.LeaderId.IsNone && state.VotedFor.Case is NodeId vote => (DisplayedRole.Follower, $"voted for {vote}"),
            _ => (DisplayedRole.Follower, (string?)null),
        };
        return new NodeView(state.Self.ToString(), role, state.CurrentTerm.Value)
        {
            Note = isMember ? note : "not a member",
            Timer = GetTimer(node, time),
        };
    }

    private static string CountVotes(LanguageExt.Map<Ascending<NodeId>, NodeId, bool> votes, string noun) =>
        votes.Values.Count(isGranted => isGranted) is var count && count == 1 ? $"1 {noun}" : $"{count} {noun}s";

    private static MessageView CreateMessage(MessageInFlight flight, TimeSpan time, bool hasTooltip)
    {
        var (kind, isReply) = flight.Message switch
        {
            RaftMessage.AppendEntries append => (append.Entries.Count == 0 ? MessageKind.Heartbeat : MessageKind.Entries, false),
            RaftMessage.AppendEntriesReply { Result: AppendResult.Success } => (MessageKind.Heartbeat, true),
            RaftMessage.PreVote or RaftMessage.RequestVote => (MessageKind.Vote, false),
            RaftMessage.PreVoteReply { VoteGranted: true } or RaftMessage.RequestVoteReply { VoteGranted: true } =>
                (MessageKind.Vote, true),
            RaftMessage.AppendEntriesReply or RaftMessage.PreVoteReply or RaftMessage.RequestVoteReply or RaftMessage.SenderRejected =>
                (MessageKind.Rejection, true),
            RaftMessage.InstallSnapshot => (MessageKind.Snapshot, false),
            RaftMessage.InstallSnapshotReply => (MessageKind.Snapshot, true),
            var other => (MessageKind.Other, other is RaftMessage.ReadIndexReply or RaftMessage.ForwardReply or RaftMessage.DiscoverReply),
        };
        return new MessageView(CreateLink(flight.From, flight.To), kind, new(time - flight.SentAt, flight.ArrivesAt - flight.SentAt))
        {
            IsReply = isReply,
            Description = hasTooltip ? $"{flight.From} to {flight.To}: {Transcript.Describe(flight.Message)}" : null,
        };
    }

    private static string Describe(Payload payload, bool isSimulated) => payload switch
    {
        Payload.Command command => (isSimulated ? Simulation.DescribeCommand(command) : null) ?? $"Command of {command.Bytes.Length} bytes",
        Payload.Configure configure => $"Configuration: {configure.Configuration}",
        Payload.Noop => "No-op: the first entry of a leader",
        Payload.OpenSession => "A client opens a session",
        Payload.ClaimStream => "A client opens or forgets a named stream",
        _ => "The nodes compare their states",
    };
}
