using System.Collections.Generic;
using System.Linq;
using Journals = RxRaft.Proto.Journals;
using Kind = RxRaft.Proto.Journals.ClusterEvent.Types.Kind;

namespace RxRaft.Testing;

/// <summary>
/// Records all nodes of a simulated cluster, with its crashes, pauses and network partitions, as one file for the playground.
/// </summary>
/// <remarks>
/// The cluster must use the algorithm that <see cref="WrapAlgorithm"/> returns. Call <see cref="Attach"/> before the cluster starts.
/// Recording does not change the simulation. journal.proto describes the format, and the playground reads it, without the state machine.
/// Use it on the thread of the simulation.
/// </remarks>
public sealed class ClusterJournal
{
    private readonly ByteWriter records = new();
    private readonly StepWriter stepWriter = new();
    private readonly Dictionary<NodeId, StateSaver> stateSavers = [];
    private readonly Dictionary<NodeId, TimeSpan> pauseEnds = [];

    /// <summary>The first place at which each violation and alarm was visible, by its text. The simulation continues after them.</summary>
    private readonly Dictionary<string, (int Offset, TimeSpan Time)> symptoms = [];
    private SimulatedCluster? attachedCluster;
    private bool isVariant;

    private SimulatedCluster Cluster =>
        attachedCluster ?? throw new InvalidOperationException("The journal has no cluster: call Attach before the cluster starts");

    /// <summary>Returns an algorithm that calls the given one and records each step.</summary>
    /// <param name="algorithm">
    /// <see cref="Raft.Step"/> or a variant of it. Where a variant gives another state, that state is recorded, too.
    /// </param>
    [Experimental("RXRAFT001")]
    public Func<NodeState, Input, Transition> WrapAlgorithm(Func<NodeState, Input, Transition> algorithm) => (state, input) =>
    {
        WriteEndedPauses();
        NodeState? after = null;
        Journals.SavedState? saved = null;
        try
        {
            var transition = algorithm(state, input);
            var (saver, isOtherState) = (stateSavers[state.Self], algorithm != Raft.Step && CompareWithReleased(state, input, transition));
            after = transition.State;
            saved = isOtherState ? saver.Save(after) : saver.SaveIfDue(after, records.Length, Cluster.Now.Ticks);
            saved?.IsVariant = isOtherState;
            return transition;
        }
        finally
        {
            stepWriter.Write(
                input, after is null ? null : JournalStateEncoding.ComputeChecksum(after), records, saved, (state.Self, Cluster.Now));
        }
    };

    /// <summary>Starts to record the events of a cluster.</summary>
    public void Attach(SimulatedCluster cluster)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        attachedCluster = cluster;
        cluster.Events.Subscribe(OnEvent);
    }

    /// <summary>Returns the content of the file for the simulation so far.</summary>
    /// <param name="title">The name of the simulation, for people.</param>
    /// <param name="failure">The failure of the simulation. It is shown where a check found it, or else at the end.</param>
    /// <exception cref="InvalidOperationException">The journal is not attached to a cluster.</exception>
    public byte[] ToBytes(string title, SimulationFailure? failure = null)
    {
        WriteEndedPauses();
        var text = failure is null ? "" : $"{failure.Property}: {failure.Detail}";
        var (offset, time) = symptoms.Where(symptom => text.Contains(symptom.Key, StringComparison.Ordinal))
            .Select(symptom => symptom.Value).Append((records.Length, Cluster.Now)).Min();
        var header = new Journals.ClusterHeader
        {
            Format = JournalRecordFormat.Version,
            LibraryVersion = ProgramVersion.OfLibrary,
            Title = title,
            Failure = text,
            IsVariant = isVariant,
        };
        var file = new ByteWriter();
        file.WriteBytes(JournalRecordFormat.ClusterMagic);
        JournalRecordFormat.WriteRecord(JournalRecordType.ClusterHeader, header, file);
        file.WriteBytes(records.Written[..offset]);
        if (failure is not null)
            JournalRecordFormat.WriteRecord(JournalRecordType.ClusterEvent, CreateEvent(Kind.Failed, time, "Failed"), file);
        file.WriteBytes(records.Written[offset..]);
        return file.WrittenMemory.ToArray();
    }

    private static Journals.ClusterEvent CreateEvent(Kind kind, TimeSpan time, string text) =>
        new() { Kind = kind, Time = time.Ticks, Text = text };

    /// <summary>Returns whether <see cref="Raft.Step"/>, with which the file is replayed, would give another state.</summary>
    private bool CompareWithReleased(NodeState state, Input input, Transition transition)
    {
        try
        {
            var released = Raft.Step(state, input);
            var isOtherState = !released.State.Equals(transition.State) || released.State.Snapshot != transition.State.Snapshot;
            isVariant |= isOtherState || released.Effects != transition.Effects;
            return isOtherState;
        }
        catch (InvariantViolationException)
        {
            return isVariant = true;
        }
    }

    private void OnEvent(SimulationEvent simulationEvent)
    {
        WriteEndedPauses();
        var time = simulationEvent.At;
        switch (simulationEvent)
        {
            case SimulationEvent.Started(_, var node, { State: var state }):
                stateSavers[node] = new(state.Log);
                JournalStateEncoding.WriteCheckpoint(new() { IsRunStart = true, StartTime = time.Ticks }, state, records);
                break;
            case SimulationEvent.Stepped stepped:
                foreach (var alarm in stepped.Transition.State.Alarms) symptoms.TryAdd(alarm.Message, (records.Length, time));
                break;
            case SimulationEvent.Crashed crashed: WriteNodeEvent(Kind.Stopped, time, crashed.Node, "Crashed"); break;
            case SimulationEvent.Stopped stopped: WriteNodeEvent(Kind.Stopped, time, stopped.Node, "Stopped"); break;
            case SimulationEvent.Halted halted: WriteNodeEvent(Kind.Stopped, time, halted.Node, $"Halted: {halted.Cause.Message}"); break;
            case SimulationEvent.Paused { Node: var node, Duration: var duration }:
                WriteNodeEvent(Kind.Paused, time, node, $"Paused for {Transcript.FormatTime(duration)}");
                pauseEnds[node] = time + duration;
                break;
            case SimulationEvent.LinksChanged { Description: var description }:
                var change = CreateEvent(Kind.LinksChanged, time, char.ToUpperInvariant(description[0]) + description[1..]);
                foreach (var sender in Cluster.Nodes)
                    foreach (var receiver in Cluster.Nodes)
                        if (sender != receiver && !Cluster.Network.IsLinkUp(sender, receiver))
                            change.CutLinks.Add([sender.Value, receiver.Value]);
                JournalRecordFormat.WriteRecord(JournalRecordType.ClusterEvent, change, records);
                break;
        }

        if (Cluster.Violation is { } violation) symptoms.TryAdd(violation.Message, (records.Length, time));
    }

    /// <summary>The simulation has no event for the end of a pause.</summary>
    private void WriteEndedPauses()
    {
        while (pauseEnds.Count > 0 && pauseEnds.MinBy(pause => pause.Value) is var (node, end) && end <= Cluster.Now)
            WriteNodeEvent(Kind.Resumed, end, node, "Resumed");
    }

    private void WriteNodeEvent(Kind kind, TimeSpan time, NodeId node, string text)
    {
        pauseEnds.Remove(node);
        var nodeEvent = CreateEvent(kind, time, text);
        nodeEvent.Node = node.Value;
        JournalRecordFormat.WriteRecord(JournalRecordType.ClusterEvent, nodeEvent, records);
    }
}
