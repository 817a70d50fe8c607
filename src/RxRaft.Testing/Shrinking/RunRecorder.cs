using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Testing;

/// <summary>
/// Records the events of a simulated cluster as a schedule. The schedule, or a part of it, can be replayed without the cluster.
/// </summary>
/// <remarks>
/// The cluster must use the algorithm that <see cref="WrapAlgorithm"/> returns. Call <see cref="Attach"/> before the cluster starts.
/// </remarks>
internal sealed class RunRecorder
{
    private const string NotAttached = "The recorder is not attached to a cluster: call Attach before the cluster starts";
    private readonly List<ScheduleEvent> scheduleEvents = [];
    private readonly Dictionary<(ReferenceKey Message, NodeId From, NodeId To), MessageOrigin> messageOrigins = [];
    private readonly Dictionary<(NodeId From, NodeId To, Round Round, long Offset), MessageOrigin> chunkOrigins = [];
    private readonly Dictionary<NodeId, ObservedNode> nodes = [];
    private SimulatedCluster? cluster;
    private bool isAlgorithmWrapped;
    private bool hasMissedStep;

    /// <summary>The simulation so far.</summary>
    /// <exception cref="InvalidOperationException">
    /// The recorder is not attached to a cluster, or the cluster does not use the algorithm that <see cref="WrapAlgorithm"/> returned.
    /// </exception>
    public RecordedRun RecordedRun => cluster is not { } observed
        ? throw new InvalidOperationException(NotAttached)
        : hasMissedStep ? throw new InvalidOperationException("The cluster does not use the algorithm that WrapAlgorithm returned")
        : new(
            toSeq(observed.Nodes), NodeMap.From(observed.Nodes.Map(node => (node, observed.GetClockRate(node)))), observed.Seed,
            toSeq(scheduleEvents).Strict())
        {
            FirstStarts = toSeq(scheduleEvents.OfType<ScheduleEvent.NodeStart>()).Fold(
                NodeMap.Empty<ScheduleEvent.NodeStart>(),
                (starts, start) => starts.ContainsKey(start.Node) ? starts : starts.Add(start.Node, start)),
        };

    /// <summary>Returns an algorithm that records each input, and then calls the given one.</summary>
    public Func<NodeState, Input, Transition> WrapAlgorithm(Func<NodeState, Input, Transition> step) => (state, input) =>
    {
        RecordInput(state, input);
        return step(state, input);
    };

    /// <summary>Starts to record the events of a cluster. Returns this instance.</summary>
    public RunRecorder Attach(SimulatedCluster cluster)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        this.cluster = cluster;
        foreach (var node in cluster.Nodes) nodes[node] = new ObservedNode { PersistentState = PersistentState.Empty };
        cluster.Events.Subscribe(OnSimulationEvent);
        return this;
    }

    private SimulatedCluster ObservedCluster =>
        cluster ?? throw new InvalidOperationException(NotAttached);

    private TimeSpan Now => ObservedCluster.ProtocolTime;

    private int NextEventNumber => scheduleEvents.Count;

    private int Add(ScheduleEvent scheduleEvent)
    {
        var node = nodes[scheduleEvent.Node];
        scheduleEvents.Add(scheduleEvent with { ClockOffset = node.ClockOffset, JoinsBatch = node.IsBatchOpen });
        return scheduleEvent.Number;
    }

    private void OnSimulationEvent(SimulationEvent simulationEvent)
    {
        switch (simulationEvent)
        {
            case SimulationEvent.Started started: RecordStart(started); break;
            case SimulationEvent.Stepped stepped:
                hasMissedStep |= !isAlgorithmWrapped;
                RecordSentMessages(stepped.Node, stepped.Transition);
                break;
            case SimulationEvent.Crashed crashed: RecordCrash(crashed.Node); break;
            case SimulationEvent.Stopped stopped: RecordCrash(stopped.Node); break;     // the same for the algorithm
            case SimulationEvent.Sent sent: RecordCompletedWrite(sent.From); break;
        }
    }

    private void RecordStart(SimulationEvent.Started started)
    {
        var (node, persistentState) = (nodes[started.Node], ObservedCluster.GetDurableState(started.Node));
        var state = started.Transition.State;
        var preparedState = ReferenceEquals(persistentState, node.PersistentState) ? Option<PersistentState>.None : persistentState;
        int? backupNumber = preparedState.IsSome && node.Backups.TryGetValue(new(persistentState), out var number) ? number : null;
        if (node.PersistentState.Metadata is not null) node.Backups[new(node.PersistentState)] = NextEventNumber;
        node.PersistentState    = persistentState;
        node.CurrentEventNumber = Add(new ScheduleEvent.NodeStart(
            NextEventNumber, Now, started.Node, state.Identity.Discovery.ListedMembers,
            state.Identity.Info.ConfiguredTimeouts.ApplyTo(state.Options), state.Identity.Info,
            backupNumber is null ? preparedState : None, backupNumber)
        {
            WallClockStart = state.Clock.WallClockStart,
        });
        node.IsBatchOpen = true;
        ObservedCluster[started.Node].Runtime.Threads.InputQueue.BatchCompleted.Subscribe(_ => node.IsBatchOpen = false);
        RecordSentMessages(started.Node, started.Transition);
    }

    private void RecordCrash(NodeId id)
    {
        var (node, persistentState) = (nodes[id], ObservedCluster.GetDurableState(id));
        Add(new ScheduleEvent.NodeCrash(
            NextEventNumber, Now, id, IsWriteCompleted: !ReferenceEquals(persistentState, node.PersistentState)));
        node.PersistentState = persistentState;
    }

    /// <summary>Records the completion of a write if the persistent state of the node has changed.</summary>
    /// <remarks>The simulation reports no event for it. The first sign is the message or input that waited for the write.</remarks>
    private void RecordCompletedWrite(NodeId id)
    {
        var (node, persistentState) = (nodes[id], ObservedCluster.GetDurableState(id));
        if (ReferenceEquals(persistentState, node.PersistentState)) return;

        node.PersistentState = persistentState;
        node.LastWriteNumber = Add(new ScheduleEvent.WriteCompletion(NextEventNumber, Now, id, IsNodeNotified: false));
    }

    private void RecordInput(NodeState state, Input input)
    {
        var (id, at) = (state.Self, Now);
        isAlgorithmWrapped = true;
        nodes[id].ClockOffset = input.ClockOffset;
        RecordCompletedWrite(id);
        nodes[id].CurrentEventNumber = input switch
        {
            Input.Tick => input.At < state.NextDeadline ? -1 : Add(new ScheduleEvent.TimerTick(NextEventNumber, at, id)),
            Input.Receive(var from, var message) =>
                Add(new ScheduleEvent.MessageDelivery(NextEventNumber, at, id, from, FindOrigin(from, id, message))),
            Input.Persisted => MarkNodeAsNotified(nodes[id].LastWriteNumber),
            Input.DigestComputed(var digest) => Add(new ScheduleEvent.DigestCompletion(NextEventNumber, at, id, digest)),
            Input.StateMachineMeasured or Input.ObserverFailed or Input.ConnectionRefused or Input.ForeignPeerFound
                or Input.LeaderWorkChanged or Input.UpgradeTried or Input.StateMachineRequested or Input.ReplayDigestComputed
                or Input.StorageMeasured or Input.ProbeStorage or Input.DamageChanged or Input.ReachabilityChanged or Input.LinkBusy
                or Input.ResultsHeld or Input.ResultsRead or Input.StoredResultsRead or Input.ResultDiffers
                or Input.ResultsDropped or Input.WallClockChanged or Input.TimersDue or Input.AlarmChanged =>
                Add(new ScheduleEvent.RuntimeReport(NextEventNumber, at, id, input)),
            Input.DiskSpaceChanged or Input.StateSizesChanged or Input.SnapshotChunkEnded =>
                Add(new ScheduleEvent.SpaceReport(NextEventNumber, at, id, input)),
            Input.Applied => Add(new ScheduleEvent.ApplyCompletion(NextEventNumber, at, id)),
            Input.SnapshotTaken(var snapshot) => Add(new ScheduleEvent.SnapshotCompletion(NextEventNumber, at, id, snapshot.Size)),
            Input.SnapshotFailed(var problem) => Add(new ScheduleEvent.SnapshotFailure(NextEventNumber, at, id, problem)),
            Input.ApplyStopped or Input.CommandFailed => Add(new ScheduleEvent.ApplyFailure(NextEventNumber, at, id, input)),
            Input.Propose or Input.Read or Input.ChangeMembership or Input.TransferLeadership or Input.Bootstrap or Input.TrustStorage
                or Input.BeginShutdown or Input.TakeSnapshot or Input.EndPause or Input.FinishUpgrade or Input.AdmitCommands =>
                Add(new ScheduleEvent.ClientRequest(NextEventNumber, at, id, input)),
        };
        nodes[id].IsBatchOpen |= nodes[id].CurrentEventNumber >= 0;
    }

    private int MarkNodeAsNotified(int writeNumber)
    {
        var write = (ScheduleEvent.WriteCompletion)scheduleEvents[writeNumber];
        var isDelayed = writeNumber < scheduleEvents.Count - 1 || write.At != Now;      // even an event of another node delays it
        if (isDelayed) return Add(new ScheduleEvent.WriteNotification(NextEventNumber, Now, write.Node));

        scheduleEvents[writeNumber] = write with { IsNodeNotified = true };
        return writeNumber;
    }

    private MessageOrigin FindOrigin(NodeId from, NodeId to, RaftMessage message) =>
        messageOrigins.TryGetValue((new(message), from, to), out var origin) ? origin
        : message is RaftMessage.InstallSnapshot chunk
            && chunkOrigins.TryGetValue((from, to, chunk.Round, chunk.Offset), out var chunkOrigin) ? chunkOrigin
        : throw new InvalidOperationException(
            $"{to} received a {Transcript.Describe(message)} from {from}, but no recorded step of {from} sent it");

    private void RecordSentMessages(NodeId node, Transition transition)
    {
        for (var i = 0; i < transition.Effects.Count; i++)
        {
            var origin = new MessageOrigin(nodes[node].CurrentEventNumber, i);
            if (transition.Effects[i] is Effect.Send send) messageOrigins[(new(send.Message), node, send.To)] = origin;
            if (transition.Effects[i] is Effect.SendSnapshotChunk chunk) chunkOrigins[(node, chunk.To, chunk.Round, chunk.Offset)] = origin;
        }
    }

    private sealed class ObservedNode
    {
        public required PersistentState PersistentState { get; set; }

        /// <summary>Whether the batch of its latest event has not ended yet.</summary>
        public bool IsBatchOpen { get; set; }

        /// <summary>That of its latest input.</summary>
        public TimeSpan ClockOffset { get; set; }

        /// <summary>The content of the storage before each start, with the number of that start.</summary>
        public Dictionary<ReferenceKey, int> Backups { get; } = [];

        /// <summary>Number of the event that the node is processing; -1 if the schedule does not contain it.</summary>
        public int CurrentEventNumber { get; set; } = -1;

        /// <summary>Number of the node's last <see cref="ScheduleEvent.WriteCompletion"/>; -1 if there is none.</summary>
        public int LastWriteNumber { get; set; } = -1;
    }
}
