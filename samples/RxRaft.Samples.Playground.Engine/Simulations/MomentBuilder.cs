namespace RxRaft.Samples.Playground;

/// <summary>Collects the events of one indivisible action, a command or an action of the scheduler, and makes one moment of them.</summary>
/// <remarks>So a run can be continued from every moment. A moment shares all unchanged lists with the one before it.</remarks>
internal sealed class MomentBuilder(Func<SimulatedCluster> getCluster)
{
    private readonly List<NodeMoment> nodes = [];
    private readonly List<MessageInFlight> messages = [];
    private NodeMoment[]? sharedNodes;
    private MessageInFlight[]? sharedMessages;
    private (NodeId From, NodeId To)[] cutLinks = [];
    private bool haveLinksChanged;
    private TimelineEvent? current;
    private int index;

    public void Add(SimulationEvent currentEvent, Input? lastInput)
    {
        switch (currentEvent)
        {
            case SimulationEvent.Stepped(var at, var node, var before, var transition):
                AddStep(new(index, at, node) { Input = lastInput, Reasons = transition.Reasons }, transition.State, before);
                break;
            case SimulationEvent.Started(var at, var node, var transition):
                AddStep(new(index, at, node) { Reasons = transition.Reasons }, transition.State, before: null);
                break;
            case SimulationEvent.Sent(var at, var from, var to, var message):
                messages.Add(new(from, to, message, at, at + getCluster().Network.Faults.MaxLatency));     // the latency is constant
                sharedMessages = null;
                break;
            case SimulationEvent.Delivered(_, var from, var to, var message):
                RemoveMessage(from, to, message);
                break;
            case SimulationEvent.Lost(_, var from, var to, var message, _):
                RemoveMessage(from, to, message);
                break;
            case SimulationEvent.Crashed { Node: var node }:
                SetStatus(node, ProcessStatus.Down);
                break;
            case SimulationEvent.Halted { Node: var node, Cause: var cause }:
                SetStatus(node, ProcessStatus.Down);
                AddText(node, $"Halted: {cause.Message}");
                break;
            case SimulationEvent.Paused { Node: var node, Duration: var duration }:
                SetStatus(node, duration > TimeSpan.Zero ? ProcessStatus.Paused : ProcessStatus.Running);
                break;
            case SimulationEvent.LinksChanged:
                haveLinksChanged = true;
                break;
        }
    }

    public void AddText(NodeId node, string text) => current = current is null
        ? new(index, getCluster().Now, node) { Text = text }
        : current with { Text = current.Text is null ? text : $"{current.Text}\n{text}" };

    /// <summary>Names the command that has caused the events since the last moment.</summary>
    public void SetCommand(NodeId? node, string text) => current = new(index, getCluster().Now, node)
    {
        Reasons = current?.Reasons ?? default,
        Text = current?.Text is { } results ? $"{text}\n{results}" : text,
    };

    /// <summary>Returns the next moment, or null if nothing visible has happened since the last one.</summary>
    public Moment? Build()
    {
        if (current is not { } item) return null;

        if (haveLinksChanged && FindCutLinks() is var links && !links.SequenceEqual(cutLinks)) cutLinks = links;
        (current, haveLinksChanged, index) = (null, false, index + 1);
        return new Moment(item, sharedNodes ??= [.. nodes], sharedMessages ??= [.. messages], cutLinks);
    }

    private void AddStep(TimelineEvent step, NodeState state, NodeState? before)
    {
        var node = new NodeMoment(state, ProcessStatus.Running, step, before);
        var position = 0;
        while (position < nodes.Count && nodes[position].State.Self < state.Self) position++;
        if (position < nodes.Count && nodes[position].State.Self == state.Self) nodes[position] = node;
        else
        {
            nodes.Insert(position, node);
            haveLinksChanged = true;
        }

        sharedNodes = null;
        current = current is null ? step : step with { Text = current.Text, Reasons = (current.Reasons + step.Reasons).Strict() };
    }

    private void SetStatus(NodeId node, ProcessStatus status)
    {
        var position = nodes.FindIndex(candidate => candidate.State.Self == node);
        (nodes[position], sharedNodes) = (nodes[position] with { Status = status }, null);
    }

    private void RemoveMessage(NodeId from, NodeId to, RaftMessage message)
    {
        messages.RemoveAt(messages.FindIndex(flight => flight.From == from && flight.To == to && ReferenceEquals(flight.Message, message)));
        sharedMessages = null;
    }

    /// <summary>Leaves out spare nodes, which are not in the picture.</summary>
    private (NodeId From, NodeId To)[] FindCutLinks()
    {
        var (ids, network) = (nodes.ConvertAll(node => node.State.Self), getCluster().Network);
        return [.. ids.SelectMany(from => ids.Where(to => from != to && !network.IsLinkUp(from, to)).Select(to => (from, to)))];
    }
}
