using System.Collections.Generic;
using System.Linq;
using LanguageExt;
using RxRaft.Protocol;
using RxRaft.Testing;
using static LanguageExt.Prelude;

namespace RxRaft.TestSupport;

/// <summary>Creates sequence diagrams of a run in the syntax of Mermaid.</summary>
internal static class MermaidDiagram
{
    /// <summary>Creates a diagram from messages and notes.</summary>
    /// <param name="items">
    /// Messages and notes in the order of time. An item without a receiver (<c>To</c>) becomes a note at its node
    /// (<c>From</c>).
    /// </param>
    public static string Create(IEnumerable<(TimeSpan At, NodeId From, Option<NodeId> To, string Text)> items)
    {
        var all     = items.ToList();
        var diagram = new SequenceDiagramBuilder(
            all.SelectMany(item => item.To.AsEnumerable().Append(item.From)).Distinct().Order());
        foreach (var (at, from, to, text) in all)
        {
            var label = $"{Transcript.FormatTime(at)} {text}";
            if (to.Case is NodeId receiver) diagram.AddMessage(from, receiver, label);
            else diagram.AddNote(from, label);
        }

        return diagram.ToString();
    }

    /// <summary>
    /// Creates a diagram from the events of a cluster: messages at the time of their delivery; reasons, crashes and
    /// pauses as notes.
    /// </summary>
    public static string Create(IEnumerable<SimulationEvent> events) => Create(events.SelectMany(ToDiagramItems));

    private static IEnumerable<(TimeSpan, NodeId, Option<NodeId>, string)> ToDiagramItems(SimulationEvent currentEvent) =>
        currentEvent switch
        {
            SimulationEvent.Delivered e => [(e.At, e.From, e.To, Transcript.Describe(e.Message))],
            SimulationEvent.Started e => ToNotes(e.At, e.Node, e.Transition.Reasons),
            SimulationEvent.Stepped e => ToNotes(e.At, e.Node, e.Transition.Reasons),
            SimulationEvent.Crashed e => [(e.At, e.Node, None, "crashed")],
            SimulationEvent.Stopped e => [(e.At, e.Node, None, "stopped")],
            SimulationEvent.Paused e => [(e.At, e.Node, None, $"paused for {Transcript.FormatTime(e.Duration)}")],
            SimulationEvent.Halted e => [(e.At, e.Node, None, $"halted: {e.Cause.Message}")],
            _ => [],
        };

    private static IEnumerable<(TimeSpan, NodeId, Option<NodeId>, string)> ToNotes(
        TimeSpan at, NodeId node, Seq<Reason> reasons) =>
        reasons.AsEnumerable().Select(reason => (at, node, Option<NodeId>.None, $"{reason}"));
}
