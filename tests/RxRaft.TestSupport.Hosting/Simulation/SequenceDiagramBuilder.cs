using System.Collections.Generic;
using System.Text;

namespace RxRaft.TestSupport;

/// <summary>Builds a sequence diagram in the syntax of Mermaid, line by line.</summary>
internal sealed class SequenceDiagramBuilder
{
    private readonly StringBuilder text = new("sequenceDiagram\n");

    /// <param name="nodes">The participants from left to right.</param>
    public SequenceDiagramBuilder(IEnumerable<NodeId> nodes)
    {
        foreach (var node in nodes) AppendLine($"participant {node}");
    }

    /// <summary>Adds a message that arrives.</summary>
    public void AddMessage(NodeId from, NodeId to, string label) => AppendLine($"{from}->>{to}: {Escape(label)}");

    /// <summary>Adds a message that does not arrive.</summary>
    public void AddLostMessage(NodeId from, NodeId to, string label) => AppendLine($"{from}--x{to}: {Escape(label)}");

    /// <summary>Adds a note at one node.</summary>
    public void AddNote(NodeId node, string label) => AppendLine($"Note over {node}: {Escape(label)}");

    /// <summary>Adds a note that spans several nodes.</summary>
    /// <param name="first">The leftmost node.</param>
    /// <param name="last">The rightmost node; may be the same.</param>
    /// <param name="lines">The lines of the note.</param>
    public void AddNote(NodeId first, NodeId last, params string[] lines) => AppendLine(
        $"Note over {(first == last ? $"{first}" : $"{first},{last}")}: "
        + string.Join("<br/>", System.Array.ConvertAll(lines, Escape)));

    /// <inheritdoc/>
    public override string ToString() => text.ToString();

    private void AppendLine(string line) => text.Append("    ").Append(line).Append('\n');

    /// <summary>Escapes number signs, which begin an entity in Mermaid, and semicolons, which end a statement.</summary>
    private static string Escape(string text) =>
        text.Replace("#", "\u0001", StringComparison.Ordinal).Replace(";", "#59;", StringComparison.Ordinal)
            .Replace("\u0001", "#35;", StringComparison.Ordinal).ReplaceLineEndings(" ");
}
