using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Testing;

/// <summary>Replays a schedule: applies its events to the nodes of a cluster, and checks every property after each step.</summary>
internal sealed class ScheduleRunner : IClusterView
{
    private readonly RecordedRun schedule;
    private readonly ManualScheduler scheduler = new();
    private readonly Map<Ascending<NodeId>, NodeId, ScheduledNode> nodes;
    private readonly Dictionary<MessageOrigin, (NodeId From, NodeId To, RaftMessage Message)> sentMessages = [];
    private readonly ClusterProperties properties;
    private readonly Func<SimulationEvent, Option<string>> additionalProperty;
    private readonly List<SimulationEvent> events = [];
    private readonly List<(ScheduleEvent Event, int FirstResult)> appliedEvents = [];
    private readonly Dictionary<NodeId, ScheduleEvent.NodeStart> lastStarts = [];
    private NodeIds nodesWithLostStorage = [];
    private List<(MessageOrigin Origin, NodeId From, NodeId To)> undeliveredMessages = [];
    private int lastEventNumber;

    private ScheduleRunner(
        RecordedRun schedule, Func<NodeState, Input, Transition> step, Func<SimulationEvent, Option<string>> additionalProperty)
    {
        (this.schedule, this.additionalProperty) = (schedule, additionalProperty);
        properties = new ClusterProperties(this);
        nodes = NodeMap.From(schedule.Nodes.Map(node => (node, new ScheduledNode(
            node, schedule.ClockRates[node], step, () => Now, scheduler, RecordEvent,
            (origin, to, message) => RecordSentMessage(origin, node, to, message)))).Strict());
        foreach (var (node, start) in schedule.FirstStarts) nodes[node].KeepBootstrapOf(start);
    }

    public ulong Seed => schedule.Seed;

    public TimeSpan Now { get; private set; }

    public Seq<NodeId> Nodes => schedule.Nodes;

    /// <summary>The events that were applied, each with the index of its first result in <see cref="Events"/>.</summary>
    public IReadOnlyList<(ScheduleEvent Event, int FirstResult)> AppliedEvents => appliedEvents;

    /// <summary>The results of the applied events: steps, messages and crashes of the nodes.</summary>
    public IReadOnlyList<SimulationEvent> Events => events;

    /// <summary>The first violated property, if any.</summary>
    public Option<SimulationFailure> Failure { get; private set; }

    /// <summary>Returns a new number for an event that is not part of the schedule.</summary>
    public int NextEventNumber => ++lastEventNumber;

    public Seq<NodeId> LeaseHolders => schedule.Nodes.Filter(node => nodes[node].HoldsLease).Strict();

    public PersistentState GetDurableState(NodeId node) => nodes[node].PersistentState;

    public TimeSpan GetRemainingTime(NodeId node, MonotonicTime until) => until - nodes[node].Clock;

    /// <summary>Returns the state of a running node; none if it is down.</summary>
    public Option<NodeState> FindState(NodeId node) => nodes[node].State;

    NodeState IClusterView.GetState(NodeId node) =>
        FindState(node).IfNone(() => throw new InvalidOperationException($"{node} is not running"));

    /// <summary>Returns whether the node has lost its storage, and has not been added again since.</summary>
    public bool HasLostStorage(NodeId node) =>
        (nodesWithLostStorage.Contains(node) && GetDurableState(node).Log.Configuration.IsEmpty)
        || FindState(node).Exists(state =>
            Nodes.Exists(other => GetDurableState(other).Log.Configuration.Metadata.HasOtherDisk(node, state.Identity.Info.Disk)));

    /// <summary>Creates an event that starts a node as it last started, with its current storage.</summary>
    /// <remarks>A node that has not started yet starts as in the original simulation.</remarks>
    public ScheduleEvent.NodeStart CreateRestart(NodeId node)
    {
        var start = lastStarts.TryGetValue(node, out var last)
            ? last with { PreparedState = None, BackupNumber = null }
            : schedule.FirstStarts[node];
        return start with { Number = NextEventNumber, At = Now };
    }

    /// <summary>Returns the messages that were sent since the previous call.</summary>
    public IReadOnlyList<(MessageOrigin Origin, NodeId From, NodeId To)> TakeSentMessages()
    {
        var messages = undeliveredMessages;
        undeliveredMessages = [];
        return messages;
    }

    /// <summary>Replays events until the first violation, or until the end, where the final check runs.</summary>
    /// <param name="schedule">The recorded simulation that the events belong to.</param>
    /// <param name="scheduleEvents">The events to apply: all events of the simulation, or a part of them.</param>
    /// <param name="step">The algorithm.</param>
    /// <param name="additionalProperty">An additional property: returns its name if an event violates it.</param>
    /// <param name="finalCheck">The check at the end.</param>
    public static ScheduleResult Run(
        RecordedRun schedule, IEnumerable<ScheduleEvent> scheduleEvents, Func<NodeState, Input, Transition> step,
        Func<SimulationEvent, Option<string>> additionalProperty, RunCheck finalCheck)
    {
        var runner = new ScheduleRunner(schedule, step, additionalProperty)
        {
            lastEventNumber = schedule.Events.Fold(0, (maximum, scheduleEvent) => Math.Max(maximum, scheduleEvent.Number)),
        };
        var applied = scheduleEvents.TakeWhile(_ => runner.Failure.IsNone).Where(runner.TryApply).ToArray();
        var events  = runner.events.ToArray();
        runner.TakeSentMessages();
        var failure = runner.Failure || finalCheck.FindFailure(runner);
        foreach (var node in runner.nodes.Values) node.Dispose();
        return new(applied, events, failure);
    }

    /// <summary>Applies an event, and returns true. Skips an event that is not possible now, and returns false.</summary>
    public bool TryApply(ScheduleEvent scheduleEvent)
    {
        Now = scheduleEvent.At > Now ? scheduleEvent.At : Now;
        var firstResult = events.Count;
        if (!nodes[scheduleEvent.Node].TryApply(scheduleEvent, FindMessage(scheduleEvent))) return false;

        appliedEvents.Add((scheduleEvent, firstResult));
        if (scheduleEvent is not ScheduleEvent.NodeStart start) return true;

        if (IsRestartWithLostStorage(start)) nodesWithLostStorage = nodesWithLostStorage.TryAdd(start.Node);
        lastStarts[start.Node] = start;
        return true;
    }

    /// <summary>Returns whether the node had started before in the original simulation, and has lost its storage since.</summary>
    /// <remarks>The part of the simulation that is replayed need not contain the earlier start.</remarks>
    private bool IsRestartWithLostStorage(ScheduleEvent.NodeStart start)
    {
        var first = schedule.FirstStarts[start.Node];
        return start.Number != first.Number && start.ListedMembers.IsEmpty
            && (!first.ListedMembers.IsEmpty
                || start.PreparedState.Exists(persistentState => persistentState.Log.Configuration.IsEmpty));
    }

    private Option<RaftMessage> FindMessage(ScheduleEvent scheduleEvent) =>
        scheduleEvent is ScheduleEvent.MessageDelivery delivery
        && sentMessages.TryGetValue(delivery.Origin, out var sent) && sent.To == delivery.Node
            ? sent.Message
            : None;

    private void RecordSentMessage(MessageOrigin origin, NodeId from, NodeId to, RaftMessage message)
    {
        if (!nodes.ContainsKey(to)) return;

        sentMessages[origin] = (from, to, message);
        undeliveredMessages.Add((origin, from, to));
        RecordEvent(new SimulationEvent.Sent(Now, from, to, message));
    }

    private void RecordEvent(SimulationEvent simulationEvent)
    {
        if (Failure.IsSome) return;

        events.Add(simulationEvent);
        properties.CheckEvent(simulationEvent);
        Failure = properties.Violation.Map(SimulationFailure.FromException)
            || additionalProperty(simulationEvent).Map(name =>
                new SimulationFailure(name, $"{name} violated at {Transcript.FormatTime(simulationEvent.At)}"));
    }
}
