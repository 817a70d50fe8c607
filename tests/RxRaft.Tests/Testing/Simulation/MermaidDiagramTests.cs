namespace RxRaft.Tests;

public sealed class MermaidDiagramTests
{
    [Fact]
    public void Diagram_escapes_characters_with_a_meaning_in_Mermaid()
    {
        var (s1, s2) = (new NodeId(1), new NodeId(2));
        var diagram = new SequenceDiagramBuilder([s1, s2]);

        diagram.AddMessage(s2, s1, "after T3#7; more");
        diagram.AddNote(s1, "crashed");

        Assert.Equal(
            "sequenceDiagram\n    participant S1\n    participant S2\n"
            + "    S2->>S1: after T3#35;7#59; more\n    Note over S1: crashed\n",
            diagram.ToString());
    }
}
