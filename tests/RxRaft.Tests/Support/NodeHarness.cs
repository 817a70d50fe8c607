using System.Collections.Generic;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using Microsoft.Reactive.Testing;

namespace RxRaft.Tests;

/// <summary>One node in virtual time. The test is its transport, its storage and the other nodes of its cluster.</summary>
internal sealed class NodeHarness : TestStorage, ITransport
{
    public static readonly NodeId Self = new(1);

    private readonly Subject<Input.Receive> messages = new();

    private readonly ClusterConfiguration configuration;

    private readonly ProtocolOptions settings;

    private readonly TimeSpan startDuration;

    /// <summary>Starts a node.</summary>
    /// <param name="configuration">The members of the cluster.</param>
    /// <param name="settings">By default <see cref="SeededSettings"/>.</param>
    /// <param name="startDuration">How much virtual time passes while the node starts.</param>
    public NodeHarness(ClusterConfiguration configuration, ProtocolOptions? settings = null, TimeSpan startDuration = default)
    {
        (this.configuration, this.startDuration) = (configuration, startDuration);
        this.settings = settings ?? SeededSettings;
        Node = RaftNode.Start(new()
        {
            Id = Self,
            InitialConfiguration = configuration,
            Transport = this,
            Storage = this,
            Protocol = this.settings,
            Scheduler = Scheduler,
            Simulation = new() { StartId = Self.Value },
        });
    }

    /// <summary>Default settings with a fixed seed, so that the timeouts are the same in every run.</summary>
    public static readonly ProtocolOptions SeededSettings = ProtocolOptions.Paper with { Seed = 7 };

    public TestScheduler Scheduler { get; } = new();

    public RaftNode Node { get; }

    /// <summary>The node's writes and sent messages, in order.</summary>
    public List<string> RecordedEffects { get; } = [];

    /// <summary>How long a write takes.</summary>
    public TimeSpan WriteDuration { get; set; } = TimeSpan.FromMilliseconds(1);

    NodeId ITransport.NodeId => Self;

    public IObservable<Seq<Input.Receive>> Received
    {
        get
        {
            Scheduler.Sleep(startDuration.Ticks);        // advances the clock without running scheduled work
            return messages.Select(Seq1);
        }
    }

    public bool IsKnownNode(NodeId node) => node.Value <= 8;

    public void Send(NodeId to, RaftMessage message) => RecordedEffects.Add($"{message.GetType().Name} to {to}");

    public override PersistentState Recover() => FoundedCluster.CreateStorage(Self, configuration, settings);

    public override IObservable<Unit> Persist(Effect.Persist change) => Observable.Defer(() =>
    {
        if (change.CurrentTerm == Term.Zero) return Observable.Return(Unit.Default);       // the start: no test is about this write

        RecordedEffects.Add("write");
        return Observable.Timer(WriteDuration, Scheduler).Do(_ => RecordedEffects.Add("durable")).Select(_ => Unit.Default);
    });

    /// <summary>The node receives a message.</summary>
    public void Receive(ulong from, RaftMessage message) =>
        messages.OnNext(new Input.Receive(new(from), message with { Sender = FoundedCluster.GetInfo(new(from), settings) }));

    public void AdvanceBy(double milliseconds) => Scheduler.AdvanceBy(TimeSpan.FromMilliseconds(milliseconds).Ticks);

    /// <summary>The node receives a heartbeat from another node, the leader of the first term.</summary>
    public void ReceiveHeartbeat(ulong leader) => Receive(leader, CreateHeartbeat(term: 1, round: 1));

    public static RaftMessage.AppendEntries CreateHeartbeat(ulong term, ulong round) =>
        new(new Term(term), new Round(round), LogPosition.Zero, [], LogIndex.Zero);

    /// <summary>The node is elected, and a quorum answers its first heartbeat.</summary>
    public void BecomeLeader()
    {
        WinElection();
        AnswerHeartbeat();
        AdvanceBy(1);
    }

    /// <summary>The node is elected: S2 grants the pre-vote and the vote.</summary>
    public void WinElection()
    {
        while (Node.State.Role is Role.Follower) AdvanceBy(1);
        Receive(2, new RaftMessage.PreVoteReply(Node.State.CurrentTerm, Node.State.Round, true));
        AdvanceBy(5);
        Receive(2, new RaftMessage.RequestVoteReply(Node.State.CurrentTerm, true));
        AdvanceBy(0.001);
        Assert.IsType<Role.Leader>(Node.State.Role);
    }

    /// <summary>S2 answers a heartbeat round of the leader, by default the latest one.</summary>
    public void AnswerHeartbeat(ulong? round = null) => Receive(2, new RaftMessage.AppendEntriesReply(
        Node.State.CurrentTerm,
        round is { } number ? new Round(number) : Node.State.Round,
        new AppendResult.Success(LogIndex.Zero)));
}
