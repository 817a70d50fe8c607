using System.Linq;

namespace RxRaft.Testing;

/// <summary>
/// Shrinks a failing schedule to a minimal one that fails in the same way: with the same <see cref="SimulationFailure.Kind"/>.
/// </summary>
/// <param name="algorithmFactory">Creates the algorithm, once for each replay.</param>
internal sealed class Shrinker(Func<Func<NodeState, Input, Transition>> algorithmFactory)
{
    /// <summary>
    /// Creates a property to check in addition to those of the Raft paper, once for each replay. The property returns its name if an
    /// event violates it. By default there is no additional property.
    /// </summary>
    public Func<Func<SimulationEvent, Option<string>>> AdditionalProperty { get; init; } = () => _ => None;

    /// <summary>The check at the end of each replay. By default there is none.</summary>
    public RunCheck FinalCheck { get; init; } = RunCheck.PropertiesOnly;

    /// <summary>Replays a schedule, and returns the name of the property that it violates, if any.</summary>
    public Option<string> FindViolatedProperty(RecordedRun schedule) => RunSchedule(schedule).Failure.Map(failure => failure.Property);

    /// <summary>Returns a minimal schedule that fails in the same way; none if the schedule does not fail.</summary>
    /// <remarks>
    /// If any single event is removed from the result, it no longer fails in this way. The order and the times of the events do not
    /// change.
    /// </remarks>
    public Option<ShrinkResult> Shrink(RecordedRun schedule)
    {
        var original = RunSchedule(schedule);
        if (original.Failure.Case is not SimulationFailure originalFailure) return None;

        var attempts = 1;
        var minimum = DeltaDebugging.Minimize(RemoveWholeNodes(RemoveSkippedEvents([.. schedule.Events], original), Test), Test);
        var result = RunSchedule(CreateSchedule(minimum));
        return new ShrinkResult(
            CreateSchedule(minimum), result.Failure.IfNone(() => throw Unreachable.Case(result)),
            toSeq(result.SimulationEvents).Strict(), schedule.Events.Count, attempts);

        Option<ScheduleEvent[]> Test(ScheduleEvent[] part)
        {
            var partResult = RunPart(part);
            return HasSameFailure(partResult) ? RemoveSkippedEvents(part, partResult) : None;
        }

        // Skipped events still advance the time. Without them the simulation can be different, so it must be tested again.
        ScheduleEvent[] RemoveSkippedEvents(ScheduleEvent[] part, ScheduleResult partResult) =>
            partResult.AppliedEvents.Length < part.Length && HasSameFailure(RunPart(partResult.AppliedEvents))
                ? partResult.AppliedEvents
                : part;

        ScheduleResult RunPart(ScheduleEvent[] part)
        {
            attempts++;
            return RunSchedule(CreateSchedule(part));
        }

        RecordedRun CreateSchedule(ScheduleEvent[] part) => schedule with { Events = toSeq(part).Strict() };

        bool HasSameFailure(ScheduleResult partResult) => partResult.Failure.Exists(failure => failure.Kind == originalFailure.Kind);
    }

    /// <summary>Removes all events of a node at once, where the rest still fails. This is a quick first reduction.</summary>
    private static ScheduleEvent[] RemoveWholeNodes(ScheduleEvent[] events, Func<ScheduleEvent[], Option<ScheduleEvent[]>> test)
    {
        foreach (var node in events.Select(scheduleEvent => scheduleEvent.Node).Distinct().ToList())
            if (test([.. events.Where(scheduleEvent => scheduleEvent.Node != node)]).Case is ScheduleEvent[] reduced) events = reduced;
        return events;
    }

    private ScheduleResult RunSchedule(RecordedRun schedule) =>
        ScheduleRunner.Run(schedule, schedule.Events.AsEnumerable(), algorithmFactory(), AdditionalProperty(), FinalCheck);
}
