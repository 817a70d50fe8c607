using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Reactive.Subjects;

namespace RxRaft.Testing;

/// <summary>The network between the nodes of a <see cref="SimulatedCluster"/>.</summary>
public sealed class SimulatedNetwork
{
    private readonly IScheduler scheduler;
    private readonly IStopwatch stopwatch;
    private readonly SimulatedCluster cluster;
    private readonly SeededRandom random, clockRandom;
    private readonly Dictionary<NodeId, Subject<Input.Receive>> inboxes;
    private readonly Dictionary<NodeId, Subject<SimulationEvent.Delivered>> deliveries;
    private readonly Map<Ascending<NodeId>, NodeId, Subject<NodeId>> refusals, busyLinks;
    private ImmutableHashSet<(NodeId From, NodeId To)> blockedLinks = [];
    private NodeIds isolatedNodes = [];
    private ImmutableSortedSet<string> isolatedClients = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);
    private readonly Dictionary<(NodeId From, NodeId To), TimeSpan> lastArrivals = [];

    internal SimulatedNetwork(SimulatedCluster cluster, SeededRandom random, SeededRandom clockRandom, NetworkFaults faults)
    {
        (this.cluster, scheduler, this.random, this.clockRandom) = (cluster, cluster.ProtocolClock, random, clockRandom);
        stopwatch = scheduler.StartStopwatch();
        var nodes = toSeq(cluster.Nodes);
        Faults = faults;
        inboxes = nodes.ToDictionary(node => node, _ => new Subject<Input.Receive>());
        deliveries = nodes.ToDictionary(node => node, _ => new Subject<SimulationEvent.Delivered>());
        refusals = NodeMap.From(nodes.Map(node => (node, new Subject<NodeId>())).Strict());
        busyLinks = NodeMap.From(nodes.Map(node => (node, new Subject<NodeId>())).Strict());
    }

    /// <summary>Latency and random faults. A change applies to messages that are sent after it.</summary>
    public NetworkFaults Faults
    {
        get;
        set
        {
            cluster.Skips.NoteActivity();
            field = value;
            OnChanged?.Invoke();
        }
    }

    /// <summary>Called after a change of the links or of <see cref="Faults"/>.</summary>
    internal Action? OnChanged { get; set; }

    /// <summary>Counters of all messages since the cluster was created.</summary>
    public NetworkTraffic Traffic { get; private set; }

    /// <summary>Returns whether messages pass from one node to another at the moment.</summary>
    public bool IsLinkUp(NodeId from, NodeId to) =>
        (blockedLinks.IsEmpty && isolatedNodes.IsEmpty) || (!blockedLinks.Contains((from, to)) && !IsIsolated(from) && !IsIsolated(to));

    /// <summary>Returns whether a node is isolated by <see cref="IsolateNode"/>.</summary>
    public bool IsIsolated(NodeId node) => isolatedNodes.Contains(node);

    /// <summary>Blocks one direction of a link, which creates a one-way network partition. Messages in flight are lost too.</summary>
    public void BlockLink(NodeId from, NodeId to) =>
        UpdateLinks(blockedLinks.Add((from, to)), isolatedNodes, $"link from {from} to {to} blocked");

    /// <summary>Restores one direction of a link. No message passes while either node is isolated.</summary>
    public void HealLink(NodeId from, NodeId to) =>
        UpdateLinks(blockedLinks.Remove((from, to)), isolatedNodes, $"link from {from} to {to} restored");

    /// <summary>Isolates a node from all others and from all clients, in both directions. Messages in flight are lost too.</summary>
    public void IsolateNode(NodeId node) => UpdateLinks(blockedLinks, isolatedNodes.TryAdd(node), $"{node} isolated");

    /// <summary>Ends the isolation of a node. Links that were blocked by <see cref="BlockLink"/> stay blocked.</summary>
    public void ReconnectNode(NodeId node) => UpdateLinks(blockedLinks, isolatedNodes.Remove(node), $"{node} reconnected");

    /// <summary>Restores all links and ends the isolation of all nodes and clients.</summary>
    public void HealAll()
    {
        UpdateLinks([], [], "all links restored");
        foreach (var client in isolatedClients) SetIsolated(client, isIsolated: false);
    }

    /// <summary>Ends the connection from one node to another and refuses a new one, as an ended process or a proxy does.</summary>
    /// <param name="from">
    /// The node that gets <see cref="Input.ConnectionRefused"/>, after the messages that are in flight to it in order.
    /// </param>
    /// <param name="to">The node that refuses. It may be running. Its messages still pass, unless the link is also blocked.</param>
    public void RefuseConnection(NodeId from, NodeId to)
    {
        var latency = random.NextBetween(Faults.MinLatency, Faults.MaxLatency);
        var untilLastMessage = lastArrivals.GetValueOrDefault((to, from)) - stopwatch.Elapsed;
        scheduler.Schedule(latency > untilLastMessage ? latency : untilLastMessage, () => refusals[from].OnNext(to));
    }

    internal IObservable<SimulationEvent.Delivered> ObserveDeliveries(NodeId to) => deliveries[to];

    internal bool IsClientIsolated(string client) => isolatedClients.Contains(client);

    internal void SetIsolated(string client, bool isIsolated)
    {
        if (isIsolated == IsClientIsolated(client)) return;

        isolatedClients = isIsolated ? isolatedClients.Add(client) : isolatedClients.Remove(client);
        PublishChange(isIsolated ? $"{client} isolated" : $"{client} reconnected");
    }

    /// <summary>Gives <see cref="Input.LinkBusy"/> to both ends of a link, whether or not messages pass.</summary>
    internal void ReportBusyLink(NodeId first, NodeId second)
    {
        scheduler.Schedule(TimeSpan.Zero, () => busyLinks[first].OnNext(second));
        scheduler.Schedule(TimeSpan.Zero, () => busyLinks[second].OnNext(first));
    }

    /// <param name="processEnded">Disconnects a node that dies without unsubscribing.</param>
    internal ITransport CreateTransport(NodeId node, IObservable<Unit>? processEnded = null) =>
        new NodeTransport(this, node, processEnded);

    private void UpdateLinks(ImmutableHashSet<(NodeId, NodeId)> links, NodeIds nodes, string description)
    {
        if (links.SetEquals(blockedLinks) && nodes.Equals(isolatedNodes)) return;

        (blockedLinks, isolatedNodes) = (links, nodes);
        PublishChange(description);
    }

    private void PublishChange(string description)
    {
        OnChanged?.Invoke();
        cluster.PublishEvent(new SimulationEvent.LinksChanged(cluster.Now, description));
    }

    private void Send(NodeId from, NodeId to, RaftMessage message)
    {
        CountMessage(message);
        cluster.PublishEvent(new SimulationEvent.Sent(cluster.Now, from, to, message));

        var dice = GetRandom(message);
        var isLost = dice.NextBool(Faults.LossProbability);
        var isDuplicated = dice.NextBool(Faults.DuplicationProbability);
        if (!IsLinkUp(from, to)) DropMessage(from, to, message, LossCause.LinkBlocked);
        else if (isLost) DropMessage(from, to, message, LossCause.RandomLoss);
        else
        {
            ScheduleDelivery(from, to, message, mayBeReordered: dice.NextBool(Faults.ReorderingProbability));
            if (isDuplicated) ScheduleDelivery(from, to, message, mayBeReordered: true);
        }
    }

    /// <summary>Only nodes with a state machine compare clocks. That should not change what a seed does to the other messages.</summary>
    private SeededRandom GetRandom(RaftMessage message) => message.IsAboutClocks ? clockRandom : random;

    private void ScheduleDelivery(NodeId from, NodeId to, RaftMessage message, bool mayBeReordered)
    {
        var dice = GetRandom(message);
        var arrival = stopwatch.Elapsed + dice.NextBetween(Faults.MinLatency, Faults.MaxLatency);
        if (mayBeReordered) arrival += dice.NextBetween(TimeSpan.Zero, Faults.MaxReorderingDelay);
        else
        {
            var previousArrival = lastArrivals.GetValueOrDefault((from, to));
            arrival = arrival < previousArrival ? previousArrival : arrival;
            if (!message.IsAboutClocks) lastArrivals[(from, to)] = arrival;
        }

        scheduler.Schedule(new Flight(this, from, to, message), arrival - stopwatch.Elapsed, static (_, flight) => flight.Arrive());
    }

    private void DeliverOrDrop(NodeId from, NodeId to, RaftMessage message)
    {
        if (!IsLinkUp(from, to)) DropMessage(from, to, message, LossCause.LinkBlocked);
        else if (!inboxes[to].HasObservers) DropMessage(from, to, message, LossCause.NodeDown);
        else
        {
            var delivery = new SimulationEvent.Delivered(cluster.Now, from, to, message);
            deliveries[to].OnNext(delivery);
            cluster.PublishEvent(delivery);
            inboxes[to].OnNext(new Input.Receive(from, message));
        }
    }

    private void DropMessage(NodeId from, NodeId to, RaftMessage message, LossCause cause)
    {
        Traffic = Traffic with { LostMessageCount = Traffic.LostMessageCount + 1 };
        cluster.PublishEvent(new SimulationEvent.Lost(cluster.Now, from, to, message, cause));
    }

    private void CountMessage(RaftMessage message)
    {
        var isRequest = message is RaftMessage.PreVote or RaftMessage.RequestVote or RaftMessage.AppendEntries
            or RaftMessage.InstallSnapshot or RaftMessage.TimeoutNow or RaftMessage.ReadIndex or RaftMessage.Forward
            or RaftMessage.Discover or RaftMessage.ReadClock or RaftMessage.ReportDigest or RaftMessage.CompareResults
            or RaftMessage.ShareResults;
        Traffic = Traffic with
        {
            RpcCount = Traffic.RpcCount + (isRequest ? 1 : 0),
            ByteCount = Traffic.ByteCount + MessageSize.GetBytes(message),
            MessageCount = Traffic.MessageCount + 1,
        };
    }

    /// <summary>A message on its way.</summary>
    private sealed class Flight(SimulatedNetwork network, NodeId from, NodeId to, RaftMessage message)
    {
        public IDisposable Arrive()
        {
            network.DeliverOrDrop(from, to, message);
            return Disposable.Empty;
        }
    }

    private sealed class NodeTransport(SimulatedNetwork network, NodeId self, IObservable<Unit>? processEnded) : ITransport
    {
        public NodeId NodeId => self;

        public IObservable<Seq<Input.Receive>> Received => UntilEnd(network.inboxes[self]).Select(message => new[] { message }.AsSeq());

        public IObservable<NodeId> RefusedConnections => UntilEnd(network.refusals[self]);

        public IObservable<NodeId> BusyLinks => UntilEnd(network.busyLinks[self]);

        public bool IsKnownNode(NodeId node) => network.inboxes.ContainsKey(node);

        public bool IsReachable(NodeId node) =>
            IsKnownNode(node) && network.IsLinkUp(self, node) && network.IsLinkUp(node, self) && network.inboxes[node].HasObservers;

        public void Send(NodeId to, RaftMessage message) => network.Send(self, to, message);

        private IObservable<T> UntilEnd<T>(IObservable<T> source) => processEnded is null ? source : source.TakeUntil(processEnded);
    }
}
