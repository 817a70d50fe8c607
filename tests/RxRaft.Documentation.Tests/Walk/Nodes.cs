using RxRaft;
using RxRaft.Protocol;

namespace Examples.Walk;

[System.Diagnostics.CodeAnalysis.Experimental("RXRAFT001")]
// begin-snippet: raft-as-a-scan-step-election-by-hand
public static class Nodes
{
    public static readonly ClusterConfiguration Configuration = ClusterConfiguration.Of(1, 2, 3);

    public static Transition Boot(NodeId node) =>
        Raft.Boot(node, Configuration, ProtocolOptions.Paper with { Seed = 42 }, PersistentState.Empty, startId: node.Value);

    // Stands for the network and the disk: turns the effects of a step into the next inputs.
    public static IEnumerable<(NodeId To, Input Input)> Perform(Transition step)
    {
        var self = step.State.Self;
        foreach (var effect in step.Effects)
        {
            if (effect is Effect.Send send)
                yield return (send.To, new Input.Receive(self, send.Message));
            if (effect is Effect.Persist write)
                yield return (self, new Input.Persisted(write.CurrentTerm, write.VotedFor, write.LastLog));
        }
    }
}
// end-snippet
