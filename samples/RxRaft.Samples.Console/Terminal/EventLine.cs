using static System.FormattableString;

namespace RxRaft.Samples;

/// <summary>One line about an event: what happened, and why.</summary>
/// <param name="At">The time since the start of the simulation, or of the node.</param>
/// <param name="Node">The node of the event; none if the event concerns the network.</param>
/// <param name="Topic">Live views show only the latest of the lines with the same node and topic. None: show each line.</param>
internal sealed record EventLine(
    TimeSpan At, Option<NodeId> Node, string Text, Severity Severity, Option<string> Topic = default)
{
    private const int MaxHistoryLength = 100;

    /// <summary>The name of the node, or <c>--</c>.</summary>
    public string NodeName => Node.Match(node => node.ToString(), () => "--");

    /// <summary>Returns, for example, <c>1.234 s  S3  Election started by S3 for T2</c>.</summary>
    public override string ToString() => Invariant($"{At.TotalSeconds,8:0.000} s  {NodeName,-3} {Text}");

    /// <summary>Appends this line to the lines that a live view shows, which has at most 100 of them.</summary>
    public Seq<EventLine> AppendTo(Seq<EventLine> history)
    {
        if (Severity == Severity.Detail) return history;

        var lines = history.Filter(line => !Replaces(line)).Add(this).Strict();
        return lines.Count > MaxHistoryLength ? lines.Skip(lines.Count - MaxHistoryLength).Strict() : lines;
    }

    private bool Replaces(EventLine earlier) => Topic.IsSome && Topic == earlier.Topic && Node == earlier.Node;

    /// <summary>Describes an event of a simulation. Returns no line for single messages.</summary>
    public static Seq<EventLine> Create(SimulationEvent simulationEvent) => simulationEvent switch
    {
        SimulationEvent.Started e => Create(e.At, e.Node, e.Transition),
        SimulationEvent.Stepped e => Create(e.At, e.Node, e.Transition),
        SimulationEvent.Crashed e => Seq1(new EventLine(e.At, e.Node, "Crashed", Severity.Failure)),
        SimulationEvent.Paused e =>
            Seq1(new EventLine(e.At, e.Node, $"Paused for {e.Duration.TotalMilliseconds:0} ms", Severity.Failure)),
        SimulationEvent.Halted e => Seq1(new EventLine(e.At, e.Node, $"Halted: {e.Cause.Message}", Severity.Failure)),
        SimulationEvent.LinksChanged e => Seq1(new EventLine(e.At, None, $"Network: {e.Description}", Severity.Failure)),
        SimulationEvent.Sent or SimulationEvent.Delivered or SimulationEvent.Lost => [],
        _ => throw new InvalidOperationException($"Unknown event: {simulationEvent}"),
    };

    /// <summary>Describes a step of a node, with one line for each reason that matters to a reader.</summary>
    public static Seq<EventLine> Create(TimeSpan at, NodeId node, Transition transition)
    {
        var isNextCampaign = transition.Reasons.Exists(reason => reason is Reason.CampaignUndecided);
        var isLeader = transition.State.Role is Role.Leader;
        return transition.Reasons
            .Filter(reason => !(isNextCampaign && reason is Reason.PreVoteStarted))
            .Choose(reason => GetSeverity(reason, isLeader).Map(severity =>
                new EventLine(at, node, $"{reason}", severity, GetTopic(reason, severity)))).Strict();
    }

    /// <summary>Returns a topic for reasons that repeat: failed campaigns, and the progress of a log.</summary>
    private static Option<string> GetTopic(Reason reason, Severity severity) => reason switch
    {
        Reason.CommitAdvanced or Reason.LogCompacted or Reason.AppendConflicted => reason.GetType().Name,
        Reason.NextIndexDecreased r => $"log of {r.Follower}",
        Reason.PreVoteRejected r => $"pre-vote of {r.Candidate}",            // a removed node repeats its request
        _ => severity == Severity.Warning ? $"{reason}" : None,
    };

    /// <summary>Returns none for single votes, which are shown as messages, and for ignored messages.</summary>
    private static Option<Severity> GetSeverity(Reason reason, bool isLeader) => reason switch
    {
        Reason.ElectionWon or Reason.LeaseGained => Severity.Success,
        Reason.SteppedDown or Reason.SettingsWarning => Severity.Failure,
        Reason.LeaderTimedOut or Reason.CampaignUndecided => Severity.Warning,
        Reason.PreVoteRejected or Reason.FollowerExcluded => Severity.Warning,
        Reason.PreVoteStarted or Reason.ElectionStarted => Severity.Warning,
        Reason.PreVoteCounted or Reason.VoteCounted or Reason.PreVoteGranted or Reason.VoteRequestsResent => None,
        Reason.MessageIgnored or Reason.FollowerMatched or Reason.SnapshotStarted => None,
        Reason.EntriesAppended => Severity.Detail,
        Reason.CommitAdvanced when !isLeader => Severity.Detail,            // the leader has reported it already
        _ => Severity.Information,
    };
}
