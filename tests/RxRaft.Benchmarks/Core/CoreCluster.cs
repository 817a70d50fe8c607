using System.Collections.Generic;

namespace RxRaft.Benchmarks;

/// <summary>
/// A cluster of nodes that consist of the algorithm alone. Messages arrive in the order in which they were sent, storage takes no time,
/// and state machines only count commands.
/// </summary>
internal sealed class CoreCluster
{
    private readonly NodeState[] initialNodes;
    private readonly NodeState[] nodes;
    private readonly Queue<(NodeId Receiver, Input Input)> pendingInputs = new();
    private MonotonicTime now;

    /// <summary>Creates the nodes S1 to Sn, without a leader.</summary>
    public CoreCluster(int size) : this(size, ProtocolSettings.Paper) { }

    /// <inheritdoc cref="CoreCluster(int)"/>
    public CoreCluster(int size, ProtocolSettings settings)
    {
        var configuration = SimulatedClusterOptions.Create(size, seed: 1).Configuration;
        initialNodes = [.. toSeq(configuration.Members).Map(id =>
            FoundedCluster.Boot(id, configuration, settings).State)];
        nodes = [.. initialNodes];
    }

    /// <summary>The current state of a node.</summary>
    public NodeState this[NodeId node]
    {
        get => nodes[node.Value - 1];
        private set => nodes[node.Value - 1] = value;
    }

    /// <summary>Number of commands that S1's state machine has applied.</summary>
    public long AppliedCommands { get; private set; }

    /// <summary>Resets all nodes, and makes S1 the leader: its election timeout expires, and all messages are processed.</summary>
    public void ElectLeader()
    {
        initialNodes.CopyTo(nodes, 0);
        now = initialNodes[0].NextDeadline;
        Step(initialNodes[0].Self, new Input.Tick { At = now });
        ProcessAllInputs();
    }

    /// <summary>Whether all nodes recognise this leader.</summary>
    public bool IsLedBy(NodeId leader) => toSeq(nodes).ForAll(node => node.LeaderId == leader);

    /// <summary>Proposes commands to S1. The resulting messages stay in the queue.</summary>
    public void Propose(Seq<Proposal> proposals) =>
        Step(initialNodes[0].Self, new Input.Propose(proposals) { At = now });

    /// <summary>Processes all queued inputs, and all inputs that follow from them.</summary>
    public void ProcessAllInputs()
    {
        while (pendingInputs.TryDequeue(out var next)) Step(next.Receiver, next.Input);
    }

    /// <summary>Processes the queued inputs, but not those that follow from them, as if each message took the same time.</summary>
    public void ProcessQueuedInputs()
    {
        for (var remaining = pendingInputs.Count; remaining > 0; remaining--)
        {
            var (receiver, input) = pendingInputs.Dequeue();
            Step(receiver, input);
        }
    }

    private void Step(NodeId node, Input input)
    {
        var (state, effects, _) = Raft.Step(this[node], input);
        this[node] = state;
        for (var i = 0; i < effects.Count; i++) Execute(node, effects[i]);
    }

    private void Execute(NodeId node, Effect effect)
    {
        switch (effect)
        {
            case Effect.Persist write:
                Reply(new Input.Persisted(write.CurrentTerm, write.VotedFor, write.LastLog) { At = now });
                break;
            case Effect.Send(var receiver, var message):
                pendingInputs.Enqueue((receiver, new Input.Receive(node, message) { At = now }));
                break;
            case Effect.Apply(var entries):
                if (node == initialNodes[0].Self) AppliedCommands += CountCommands(entries);
                Reply(new Input.Applied(entries[entries.Count - 1].Index) { At = now });
                break;
            case Effect.TakeSnapshot(var lastIncluded, var configuration):
                Reply(new Input.SnapshotTaken(new Snapshot(lastIncluded, configuration, Size: 8)) { At = now });
                break;
            default:
                throw new InvalidOperationException($"{node} returned an effect that this benchmark does not support: {effect}");
        }

        void Reply(Input input) => pendingInputs.Enqueue((node, input));
    }

    private static long CountCommands(LogEntries entries)
    {
        var count = 0L;
        for (var i = 0; i < entries.Count; i++)
            if (entries[i].Payload is Payload.Command) count++;
        return count;
    }
}
