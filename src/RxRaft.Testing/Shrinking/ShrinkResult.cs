using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Testing;

/// <summary>A minimal failing schedule, with the events that it causes.</summary>
/// <remarks>If any single event is removed from the schedule, it no longer fails in the same way.</remarks>
internal sealed record ShrinkResult
{
    internal ShrinkResult(
        RecordedRun schedule, SimulationFailure failure, Seq<SimulationEvent> events, int originalEventCount, int attemptCount) =>
        (Schedule, Failure, Events, OriginalEventCount, AttemptCount) =
        (schedule, failure, events.ToValueList(), originalEventCount, attemptCount);

    /// <summary>The violated property.</summary>
    public SimulationFailure Failure { get; }

    /// <summary>The events that the schedule causes, up to the failure.</summary>
    public IReadOnlyList<SimulationEvent> Events { get; }

    /// <summary>Number of events in the original schedule.</summary>
    public int OriginalEventCount { get; }

    /// <summary>Number of replays that were necessary to shrink the schedule.</summary>
    public int AttemptCount { get; }

    internal RecordedRun Schedule { get; }

    /// <summary>The events as text, one line each: what each node receives, and its reasons.</summary>
    public IReadOnlyList<string> Transcript => Events.Where(IsShown)
        .SelectMany(simulationEvent => simulationEvent is SimulationEvent.Delivered delivered
            ? [TextFormat.Invariant($"{Testing.Transcript.FormatTime(delivered.At),14}  {delivered.From} -> {delivered.To}  ")
                + Testing.Transcript.Describe(delivered.Message)]
            : Testing.Transcript.GetLines(simulationEvent, messages: false)).ToValueList();

    /// <summary>Returns false for sent messages: only their deliveries are shown.</summary>
    private static bool IsShown(SimulationEvent simulationEvent) => simulationEvent is not SimulationEvent.Sent;
}
