using System.Collections.Generic;

namespace RxRaft.Verification.ModelChecking;

/// <summary>Finds one successor of a state, either by its ordinal or by the trace step that leads to it.</summary>
/// <remarks>The search stores only ordinals. This class turns them into trace steps, and finds steps again in a replay.</remarks>
internal sealed class TraceReconstruction : ISuccessorVisitor
{
    private readonly NodeRunner nodeRunner;
    private readonly StateEncoding encoding;
    private readonly Func<int, TraceStep, bool> isWanted;
    private int ordinal;

    private TraceReconstruction(NodeRunner nodeRunner, StateEncoding encoding, Func<int, TraceStep, bool> isWanted) =>
        (this.nodeRunner, this.encoding, this.isWanted) = (nodeRunner, encoding, isWanted);

    public TraceReconstruction(NodeRunner nodeRunner, StateEncoding encoding, TraceStep wanted)
        : this(nodeRunner, encoding, (_, step) => AreEqual(step, wanted)) { }

    /// <summary>The action that leads to the successor; null if it was not found.</summary>
    public ModelAction? FoundAction { get; private set; }

    public TraceStep? FoundStep { get; private set; }

    public int[] FoundState { get; private set; } = [];

    public PropertyViolation? Violation { get; private set; }

    /// <summary>Returns the trace steps of a path through the state space.</summary>
    /// <param name="nodeRunner">Runs the nodes.</param>
    /// <param name="options">The options of the search.</param>
    /// <param name="encoding">The layout of states.</param>
    /// <param name="path">For each state from the initial one, the ordinal of the successor that follows it.</param>
    public static Seq<TraceStep> ReconstructSteps(NodeRunner nodeRunner, CheckOptions options, StateEncoding encoding, int[] path)
    {
        var enabledActions = new EnabledActions(nodeRunner, options, encoding);
        var steps = new List<TraceStep>();
        var row = enabledActions.CreateInitialState().Row;
        foreach (var number in path)
        {
            var reconstruction = new TraceReconstruction(nodeRunner, encoding, (ordinal, _) => ordinal == number);
            enabledActions.VisitSuccessors(row, reconstruction);
            steps.Add(reconstruction.FoundStep
                ?? throw new InvalidOperationException("CheckOptions.Step is not pure: equal arguments gave different results"));
            row = reconstruction.FoundState;
        }

        return toSeq(steps);
    }

    public void VisitSuccessor(ReadOnlySpan<int> row, ulong fingerprint, ModelAction action, ReadOnlySpan<int> inflightIds)
    {
        var keptIds = row.Slice(encoding.MessagesOffset, row[encoding.MessageCountOffset]);
        var step = CreateStep(action) with { LostMessages = GetLostMessages(keptIds, inflightIds) };
        if (FoundAction is not null || !isWanted(ordinal++, step)) return;

        (FoundAction, FoundStep, FoundState) = (action, step, row.ToArray());
    }

    public void VisitViolation(ModelAction action, PropertyViolation violation)
    {
        var step = CreateStep(action);
        if (FoundAction is not null || !isWanted(ordinal++, step)) return;

        (FoundAction, FoundStep, Violation) = (action, step, violation);
    }

    private TraceStep CreateStep(ModelAction action)
    {
        var node = nodeRunner.Symmetry.Nodes[action.Node];
        TraceStep step = action.Kind switch
        {
            ActionKind.Deliver or ActionKind.DeliverAfterMinElectionTimeout or ActionKind.DeliverAfterForwardingTimeout =>
                new TraceStep.MessageDelivery(
                    node, nodeRunner.GetMessage(action.Argument).Message, (MessageDelay)action.Kind, action.IsDuplicated),
            ActionKind.RejectPreVote => new TraceStep.MessageDelivery(
                node, nodeRunner.CreatePreVoteRejection(action.Argument, node), MessageDelay.InTime, IsDuplicated: false),
            ActionKind.ExpireDeadline => new TraceStep.DeadlineExpiry(node, (DeadlineKind)action.Argument),
            ActionKind.RefuseConnection => new TraceStep.ConnectionRefusal(node, nodeRunner.Symmetry.Nodes[action.Argument]),
            ActionKind.Crash => new TraceStep.Crash(node),
            ActionKind.Wipe => new TraceStep.Wipe(node),
            ActionKind.ReturnDisk => new TraceStep.DiskReturn(node, action.Argument),
            ActionKind.Propose or ActionKind.Read or ActionKind.ChangeMembership or ActionKind.TransferLeadership =>
                new TraceStep.ClientRequest(node, nodeRunner.CreateInput(action.Kind, action.Argument)),
        };
        return action.CrashBeforeWrite < 0 ? step : step with { CrashBeforeWrite = action.CrashBeforeWrite };
    }

    /// <summary>Returns the in-flight messages that were not kept. Both lists of ids are in ascending order.</summary>
    private Seq<InflightMessage> GetLostMessages(ReadOnlySpan<int> keptIds, ReadOnlySpan<int> inflightIds)
    {
        var (lost, next) = (new List<InflightMessage>(), 0);
        foreach (var id in inflightIds)
            if (next < keptIds.Length && keptIds[next] == id) next++;
            else lost.Add(nodeRunner.GetMessage(id).Message);
        return toSeq(lost);
    }

    /// <summary>Compares two steps. The order of lost messages does not matter.</summary>
    private static bool AreEqual(TraceStep a, TraceStep b)
    {
        if (a.LostMessages.Count != b.LostMessages.Count || !(a with { LostMessages = [] }).Equals(b with { LostMessages = [] }))
            return false;

        var rest = new List<InflightMessage>(b.LostMessages);
        foreach (var message in a.LostMessages)
            if (!rest.Remove(message)) return false;
        return true;
    }
}
