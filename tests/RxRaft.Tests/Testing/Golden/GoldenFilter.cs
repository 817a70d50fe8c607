using System.Collections.Generic;
using System.Linq;
using RxRaft.Samples.Playground;

namespace RxRaft.Tests;

/// <summary>Selects the events that a golden file shows, by the names of their types.</summary>
/// <param name="Names">Names of <see cref="Reason"/> types, message types and other events.</param>
internal sealed record GoldenFilter(Set<string> Names)
{
    public static readonly GoldenFilter Nothing = new(Set<string>());

    private static readonly Seq<string> KnownNames = toSeq(new[] { typeof(Reason), typeof(RaftMessage) }
        .SelectMany(union => union.GetNestedTypes()).Select(type => type.Name)
        .Concat([nameof(SimulationEvent.Crashed), nameof(SimulationEvent.LinksChanged), nameof(SimulationEvent.Lost)])
        .Order(StringComparer.Ordinal).ToArray());

    /// <summary>Parses type names. <c>Vote*</c> selects all types with a name that begins with Vote.</summary>
    /// <exception cref="GoldenException">There is no such type.</exception>
    public static GoldenFilter Parse(GoldenCommand command, Seq<string> names) =>
        new(names.Bind(name => FindNames(command, name)).Fold(Set<string>(), (found, name) => found.AddOrUpdate(name)));

    /// <summary>Returns the transcript lines of an event, without those that are not selected. Halted nodes are always shown.</summary>
    public IReadOnlyList<string> GetLines(SimulationEvent currentEvent) => currentEvent switch
    {
        SimulationEvent.Started e => Transcript.GetLines(e with { Transition = SelectReasons(e.Transition) }, messages: false),
        SimulationEvent.Stepped e => Transcript.GetLines(e with { Transition = SelectReasons(e.Transition) }, messages: false),
        SimulationEvent.Halted => Transcript.GetLines(currentEvent, messages: false),
        SimulationEvent.Sent e when IsSelected(e.Message) => Transcript.GetLines(e, messages: true),
        SimulationEvent.Lost e when IsSelected(e) && IsSelected(e.Message) => Transcript.GetLines(e, messages: true),
        SimulationEvent.Crashed or SimulationEvent.LinksChanged when IsSelected(currentEvent) =>
            Transcript.GetLines(currentEvent, messages: false),
        _ => [],
    };

    private Transition SelectReasons(Transition step) => step with { Reasons = step.Reasons.Filter(IsSelected).Strict() };

    private bool IsSelected(object item) => Names.Contains(item.GetType().Name);

    private static Seq<string> FindNames(GoldenCommand command, string pattern) =>
        (pattern.EndsWith('*')
            ? KnownNames.Filter(name => name.StartsWith(pattern[..^1], StringComparison.Ordinal))
            : KnownNames.Filter(name => name == pattern)).Strict() is { IsEmpty: false } names
            ? names
            : throw command.CreateError($"there is no event '{pattern}'. Events: {string.Join(", ", KnownNames)}");
}
