namespace RxRaft.Tests;

public sealed class MermaidDiagramTests
{
    [Fact]
    public void Diagram_escapes_characters_with_a_meaning_in_Mermaid()
    {
        var (s1, s2, at) = (new NodeId(1), new NodeId(2), TimeSpan.FromMilliseconds(1.5));

        Assert.Equal(
            "sequenceDiagram\n    participant S1\n    participant S2\n"
            + "    S2->>S1: 1.500 ms after T3#35;7#59; more\n    Note over S1: 1.500 ms crashed\n",
            MermaidDiagram.Create([(at, s2, Some(s1), "after T3#7; more"), (at, s1, None, "crashed")]));
    }
}
