using System.Collections.Generic;
using System.Linq;
using System.Net;
using Cause = RxRaft.Transport.ConnectionRejectionReason;

namespace RxRaft.Verification.Network;

/// <summary>A shipped transport, with all that it has reported. Without a node, scenarios send numbered messages through it.</summary>
internal class Peer : Host
{
    private bool hasCompleted;

    /// <param name="known">The nodes in its options, each at the host with its number.</param>
    /// <param name="at">The number of its host, if that is not its id.</param>
    /// <param name="owner">The node that its certificate names, if that is a wrong one.</param>
    public Peer(World world, int id, int[] known, int? at = null, int? owner = null) : base(world, at ?? id, owner ?? id)
    {
        Id = new((ulong)id);
        var peers = known.ToDictionary(node => new NodeId((ulong)node), EndPoint (node) => World.GetAddress(node));
        peers[Id] = Address;
        Transport = TcpTransport.Start(new(new(World.ClusterName), Id, Address, world.Options)
        {
            Network = Process,
            Peers = peers,
            AllowPlaintext = true,
            OnEvent = Record,
        });
        Transport.Received.Subscribe(batch => Received.AddRange(batch.SelectMany(GetNumbers)), () => hasCompleted = true);
        Transport.RefusedConnections.Subscribe(Refusals.Add);
        Transport.ForeignPeers.Subscribe(_ => ForeignHints++);
        ((ITransport)Transport).BusyLinks.Subscribe(_ => BusyHints++);
    }

    public NodeId Id { get; }

    public TcpTransport Transport { get; }

    public List<TransportEvent> Events { get; } = [];

    public List<long> Sent { get; } = [];

    public List<long> Received { get; } = [];

    public List<NodeId> Refusals { get; } = [];

    public int BusyHints { get; private set; }

    public int ForeignHints { get; private set; }

    /// <summary>The number of its outbound connections so far.</summary>
    public int Opened { get; private set; }

    /// <summary>How many of them have ended.</summary>
    public int Closed { get; private set; }

    public static (Peer First, Peer Second) StartPair(World world)
    {
        world.UsesTls |= world.Plan.PrefersTls;
        var (first, second) = (new Peer(world, 1, [2]), new Peer(world, 2, [1]));
        world.Await(() => first.Reaches(second) && second.Reaches(first), world.Plan.Connect, "Peers connect at once");
        world.Run(world.Draw(250, 400));
        world.Check(first is { Opened: 1, Events.Count: 2 }, "Both directions are reported");
        return (first, second);
    }

    public bool Reaches(Peer other) => Transport.IsReachable(other.Id);

    public int CountEvents<T>() => Events.OfType<T>().Count();

    public long CountRejected(Cause cause) => Transport.Counters.RejectedConnections.GetValueOrDefault(cause);

    /// <summary>Sends a message that a full queue may drop.</summary>
    public void Append(int to, int bytes = 0)
    {
        var entry = new LogEntry(new(new(1), new(1)), CreateCommand(bytes));
        Send(to, new RaftMessage.AppendEntries(new(1), new(1), default, LogEntries.Create([entry]), default));
    }

    /// <summary>Sends a message that is never repeated.</summary>
    public void Forward(int to, int bytes = 0, int count = 1) =>
        Send(to, new RaftMessage.Forward(new(1), toSeq(Enumerable.Range(0, count)).Map(_ => new Proposal(CreateCommand(bytes))).Strict()));

    public void CheckDelivery(Peer to, double limit)
    {
        Forward((int)to.Id.Value);
        World.Await(() => to.Received.Contains(Sent[^1]), limit, "A message arrives");
    }

    public override void Stop()
    {
        if (!Process.IsRunning) return;

        CheckDisposal(Transport.DisposeAsync().AsTask());
        World.Check(hasCompleted, "Disposal completes the messages");
        if (Events.Count >= 100) return;        // some may have been suppressed

        var counters = Transport.Counters;
        World.Check(Opened == Closed, "Each connection reports its end once");
        World.CheckRange(
            CountEvents<TransportEvent.Connected>() - CountEvents<TransportEvent.Disconnected>(),
            0, CountEvents<TransportEvent.Rejected>(), "Each connection reports its end once");
        World.Check(counters.ConnectionsEstablished == CountEvents<TransportEvent.Connected>(), "Counters agree with events");
        World.Check(counters.RejectedConnections.Values.Sum() == CountEvents<TransportEvent.Rejected>(), "Counters agree with events");
    }

    private static IEnumerable<long> GetNumbers(Input.Receive input)
    {
        var payloads = (input.Message as RaftMessage.AppendEntries)?.Entries.Select(entry => entry.Payload)
            ?? (input.Message as RaftMessage.Forward)?.Proposals.AsEnumerable().Select(proposal => proposal.Payload) ?? [];
        return payloads.OfType<Payload.Command>().Select(command => (long)command.Request.Sequence);
    }

    private Payload.Command CreateCommand(int bytes)
    {
        Sent.Add(World.NextNumber());
        return new(new(new(1), (ulong)Sent[^1]), 1, new byte[bytes]);
    }

    public void Send(int to, RaftMessage message)
    {
        Transport.Send(new((ulong)to), message);
        Transport.Flush();
    }

    private void Record(TransportEvent raised)
    {
        Events.Add(raised);
        if (World.IsTraced) World.Log($"{Id} {raised}");
        if (raised is TransportEvent.Connected { Direction: ConnectionDirection.Outbound }) Opened++;
        if (raised is TransportEvent.Disconnected { Direction: ConnectionDirection.Outbound }) Closed++;
    }
}
