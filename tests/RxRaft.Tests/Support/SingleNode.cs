using System.Collections.Generic;

namespace RxRaft.Tests;

/// <summary>The Raft algorithm in a cluster of one node. Storage and state machine complete at once. The steps can be recorded.</summary>
internal sealed class SingleNode
{
    private readonly Queue<Input> inputs = [];
    private Func<NodeState, Input, Transition> step = Raft.Step;
    private ulong lastCommand;

    public SingleNode(SnapshotPolicy? snapshots = null) => State = Raft.Boot(
        new(1), ClusterConfiguration.Of(1),
        ProtocolOptions.Paper with { Seed = 1, Snapshots = snapshots ?? SnapshotPolicy.Default }, PersistentState.Empty, 1).State;

    public NodeState State { get; private set; }

    public ulong StepCount { get; private set; }

    /// <summary>Records every later step in a journal.</summary>
    public SingleNode RecordTo(Journal journal)
    {
        step = journal.StartRecording(State, Raft.Step, () => 0);
        return this;
    }

    /// <summary>Becomes leader, if necessary, and processes commands of the same size, one after the other.</summary>
    public SingleNode Propose(int count, int bytes = 64)
    {
        if (State.Role is not Role.Leader) Process(new Input.Tick { At = State.NextDeadline });
        if (State.Role is not Role.Leader) Process(new Input.Tick { At = State.NextDeadline });
        for (var i = 0; i < count; i++)
        {
            var command = new Payload.Command(new(SessionId.None, ++lastCommand), 0, new byte[bytes]);
            Process(new Input.Propose(Seq1(new Proposal(command))) { At = State.Now + TimeSpan.FromMilliseconds(1) });
        }

        return this;
    }

    /// <summary>Processes an input, and all inputs that result from its effects.</summary>
    public void Process(Input input)
    {
        inputs.Enqueue(input);
        while (inputs.TryDequeue(out var next))
        {
            StepCount++;
            var transition = step(State, next);
            State = transition.State;
            foreach (var effect in transition.Effects) CompleteEffect(effect);
        }
    }

    private void CompleteEffect(Effect effect)
    {
        if (effect is Effect.Persist(var term, var vote, _, _, _, _, var last))
            inputs.Enqueue(new Input.Persisted(term, vote, last) { At = State.Now });
        else if (effect is Effect.Apply(var entries))
            inputs.Enqueue(new Input.Applied(entries[entries.Count - 1].Index) { At = State.Now });
        else if (effect is Effect.TakeSnapshot(var lastIncluded, var configuration))
            inputs.Enqueue(new Input.SnapshotTaken(new(lastIncluded, configuration, 8)) { At = State.Now });
    }
}
