using System.Collections.Generic;

namespace RxRaft.Verification.ModelChecking;

/// <summary>Replays the steps of a trace, one after the other, from the initial state, and describes them.</summary>
internal sealed class TraceReplay
{
    private const string CrashDuringStep = "crashes before its write completes, and restarts";
    private readonly NodeRunner nodeRunner;
    private readonly StateEncoding encoding;
    private readonly EnabledActions enabledActions;
    private readonly LivenessCheck livenessCheck;
    private int[] state;
    private int stepNumber;

    public TraceReplay(CheckOptions options)
    {
        nodeRunner = new NodeRunner(options with { UseSymmetryReduction = false });
        encoding = new StateEncoding(nodeRunner.Symmetry.Nodes.Length, options.Bounds.InFlight);
        enabledActions = new EnabledActions(nodeRunner, options, encoding);
        livenessCheck = new LivenessCheck(nodeRunner, options, encoding);
        (state, _, InitialViolation) = enabledActions.CreateInitialState();
    }

    /// <summary>The property that the nodes violate before the first step, or null. No step can be replayed then.</summary>
    public PropertyViolation? InitialViolation { get; }

    /// <summary>Receives the lines of the transcript, if set.</summary>
    public Action<string>? WriteLine { get; init; }

    /// <summary>Receives the messages and notes of the sequence diagram, if set.</summary>
    public SequenceDiagramBuilder? Diagram { get; init; }

    /// <summary>Executes the next step.</summary>
    /// <returns>The property that the step violates, or null. The property is <c>Replay</c> if the step is not possible.</returns>
    public PropertyViolation? ReplayStep(TraceStep step)
    {
        var reconstruction = new TraceReconstruction(nodeRunner, encoding, step);
        enabledActions.VisitSuccessors(state, reconstruction);
        stepNumber++;
        if (reconstruction.FoundAction is not { } action)
            return new PropertyViolation("Replay", $"step {stepNumber} is not possible: {step}");

        var node = nodeRunner.GetNode(state[action.Node]);
        var stepRunner = nodeRunner.ExecuteAction(node, action.Kind, action.Argument);
        if (WriteLine is not null) WriteTranscript(step, action, stepRunner);
        if (Diagram is not null) DrawStep(Diagram, step, action, stepRunner);
        state = reconstruction.FoundState;
        return reconstruction.Violation;
    }

    /// <summary>Checks liveness from the current state, and returns the violation or null.</summary>
    public PropertyViolation? CheckLiveness() => livenessCheck.FindViolation(state);

    private void WriteTranscript(TraceStep step, ModelAction action, StepRunner stepRunner)
    {
        WriteTranscriptLine($"{step.Node}  {Describe(step)}");
        if (action.CrashBeforeWrite < 0)
            foreach (var reason in stepRunner.Reasons) WriteTranscriptLine($"{step.Node}  {reason}");
        WriteMessages(GetSentMessages(action, stepRunner));
        if (action.CrashBeforeWrite >= 0)
        {
            WriteTranscriptLine($"{step.Node}  {CrashDuringStep}");
            WriteMessages(nodeRunner.Boot(step.Node, stepRunner.PossibleCrashes[action.CrashBeforeWrite].Disks).SentMessages);
        }

        foreach (var message in step.LostMessages)
            WriteTranscriptLine($"{message.From} -x {message.To}  {Transcript.Describe(message.Body)} lost");
    }

    private void WriteMessages(List<InflightMessage> messages)
    {
        foreach (var message in messages) WriteTranscriptLine($"{message.From} -> {message.To}  {Transcript.Describe(message.Body)}");
    }

    private void WriteTranscriptLine(string text) => WriteLine!($"{TextFormat.Invariant($"step {stepNumber}"),14}  {text}");

    private static void DrawStep(SequenceDiagramBuilder diagram, TraceStep step, ModelAction action, StepRunner stepRunner)
    {
        if (step is TraceStep.MessageDelivery delivery)
            diagram.AddMessage(delivery.Message.From, step.Node, Transcript.Describe(delivery.Message.Body));
        else diagram.AddNote(step.Node, Describe(step));
        if (action.CrashBeforeWrite >= 0) diagram.AddNote(step.Node, CrashDuringStep);
        else if (FindRoleOrCommitChange(stepRunner) is { } change) diagram.AddNote(step.Node, change);
        foreach (var message in step.LostMessages) diagram.AddLostMessage(message.From, message.To, Transcript.Describe(message.Body));
    }

    private static string? FindRoleOrCommitChange(StepRunner stepRunner)
    {
        foreach (var reason in stepRunner.Reasons)
            if (reason is Reason.ElectionWon or Reason.CommitAdvanced or Reason.VoteGranted or Reason.SteppedDown
                or Reason.ClusterBootstrapped)
                return reason.ToString();
        return null;
    }

    private static List<InflightMessage> GetSentMessages(ModelAction action, StepRunner stepRunner) =>
        action.CrashBeforeWrite < 0
            ? stepRunner.SentMessages
            : stepRunner.SentMessages.GetRange(0, stepRunner.PossibleCrashes[action.CrashBeforeWrite].SentCount);

    private static string Describe(TraceStep step) => step switch
    {
        TraceStep.MessageDelivery delivery => $"receives from {delivery.Message.From}: {Transcript.Describe(delivery.Message.Body)}"
            + (delivery.IsDuplicated ? ", and a copy stays in flight" : "") + Describe(delivery.Delay),
        TraceStep.DeadlineExpiry expiry => expiry.Deadline switch
        {
            DeadlineKind.Election => "its election timeout expires",
            DeadlineKind.VoteRequestRetry => "it repeats its vote request to the nodes that have not replied",
            DeadlineKind.Heartbeat => "its heartbeats are due",
            DeadlineKind.HeartbeatAndRequestTimeout => "its heartbeats are due, and its pending change or transfer times out",
            DeadlineKind.QuorumContact => "no quorum has replied to it in time",
            DeadlineKind.OldLease => "the lease of the old leader expires",
            DeadlineKind.Discovery => "it asks the listed members for their cluster",
        },
        TraceStep.ClientRequest request => request.Input switch
        {
            Input.Propose propose => $"receives the proposal {string.Join(' ', propose.Proposals.Map(proposal => proposal.Request))}",
            Input.Read => "receives a read request",
            Input.ChangeMembership change => $"receives a membership change: {change.Change}",
            Input.TransferLeadership transfer => $"receives a request to transfer leadership to {transfer.Target}",
            _ => $"receives a request: {request.Input}",
        },
        TraceStep.ConnectionRefusal refusal => $"its connection to {refusal.Leader} is refused",
        TraceStep.Crash => "crashes and restarts",
        TraceStep.Wipe => "restarts with a blank disk",
        TraceStep.DiskReturn => "restarts with a disk that it had before",
    };

    private static string Describe(MessageDelay delay) => delay switch
    {
        MessageDelay.InTime => "",
        MessageDelay.AfterMinElectionTimeout => ", after its minimum election timeout",
        MessageDelay.AfterForwardingTimeout => ", after its forwarded requests timed out",
    };
}
