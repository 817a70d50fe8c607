using LanguageExt;
using static LanguageExt.Prelude;

namespace RxRaft.Tool;

/// <summary>Replays a journal through the algorithm, and prints each step.</summary>
/// <param name="print">Receives the kind of a result, the number of its step, and its lines.</param>
internal sealed class ReplayPrinter(ReplayOptions options, Action<string, ulong, Seq<string>> print)
{
    private Option<NodeState> diffFrom;
    private Option<NodeState> diffTo;
    private (ulong First, ulong Last) steps;
    private bool hasDiverged;
    private bool hasReachedLimit;

    /// <returns>A problem with the options, or the exit code: 1 if the replay diverged or the reason was not found.</returns>
    public Either<string, int> Replay()
    {
        foreach (var replayEvent in JournalReplay.Run(options.Path))
        {
            hasReachedLimit = IsAfterLimit(replayEvent);
            if (hasReachedLimit) break;
            if (options.Diff.IsNone || replayEvent is ReplayEvent.Diverged) Print(replayEvent);
            Record(replayEvent);
            if (replayEvent is ReplayEvent.Stepped step && HasBreakReason(step)) return PrintState(step);
        }

        if (options.Diff.Case is (ulong, ulong)) return PrintDiff();
        if (options.BreakOn.Case is string reason)
            print("NotFound", steps.Last, Seq1($"No step{(hasReachedLimit ? " before the limit" : "")} has the reason {reason}."));
        return hasDiverged || options.BreakOn.IsSome ? 1 : 0;
    }

    private bool IsAfterLimit(ReplayEvent replayEvent) => replayEvent switch
    {
        ReplayEvent.Stepped e => IsAfterLimit(e.Number, e.Input),
        ReplayEvent.Halted e => IsAfterLimit(e.Number, e.Input),
        _ => false,
    };

    private bool IsAfterLimit(ulong number, Input input) =>
        options.UntilStep.Exists(last => number > last) || options.UntilTime.Exists(last => input.At.SinceStart > last);

    private void Print(ReplayEvent replayEvent) =>
        print(replayEvent.GetType().Name, replayEvent.Number, ReplayTranscript.GetLines(replayEvent));

    /// <summary>Keeps the states for --diff. Step numbers restart with the node, so only its last start counts.</summary>
    private void Record(ReplayEvent replayEvent)
    {
        hasDiverged |= replayEvent is ReplayEvent.Diverged;
        if (replayEvent is ReplayEvent.StateLoaded loaded)
        {
            if (loaded.IsNodeStart) (diffFrom, diffTo) = (None, None);
            if (loaded.IsNodeStart || steps == default) steps = (loaded.Number, loaded.Number);
            Record(loaded.Number, loaded.State);
        }

        if (replayEvent is ReplayEvent.Stepped step) Record(step.Number, step.Transition.State);
    }

    private void Record(ulong number, NodeState state)
    {
        steps = steps with { Last = number };
        if (options.Diff.Case is not (ulong from, ulong to)) return;

        if (number == from) diffFrom = state;
        if (number == to) diffTo = state;
    }

    private bool HasBreakReason(ReplayEvent.Stepped step) =>
        options.BreakOn.Case is string name && step.Transition.Reasons.Exists(reason => reason.GetType().Name == name);

    private int PrintState(ReplayEvent.Stepped step)
    {
        print("State", step.Number, "".Cons(NodeStateComparison.DescribeFields(step.Transition.State)));
        return hasDiverged ? 1 : 0;
    }

    private Either<string, int> PrintDiff()
    {
        var (from, to) = options.Diff.IfNone((0UL, 0UL));
        if (diffFrom.Case is not NodeState before) return DescribeMissingStep(from);
        if (diffTo.Case is not NodeState after) return DescribeMissingStep(to);

        print("Difference", to, NodeStateComparison.FindDifferences(before, after).Map(difference => $"{difference}"));
        return hasDiverged ? 1 : 0;
    }

    private string DescribeMissingStep(ulong step) =>
        $"--diff: the journal has no state after step {step}; it has those after {steps.First} to {steps.Last}. "
        + "Each start of the node numbers its steps from 0, and only the last start counts. For an earlier start, pass its file";
}
