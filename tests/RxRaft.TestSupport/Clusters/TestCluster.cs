using System.Collections.Generic;
using System.Linq;

namespace RxRaft.TestSupport;

/// <summary>A founded cluster in one thread with one clock: nodes with storage, state machine, snapshots and clients.</summary>
/// <remarks>
/// Effects complete immediately. Messages arrive in order unless the test drops them. A node crashes where the test specifies it.
/// A derived class can change when effects run and when messages arrive.
/// </remarks>
public class TestCluster
{
    protected sealed class Member(NodeId id, PersistentState storage, ITestReplica replica)
    {
        public NodeId Id => id;
        public ITestReplica Replica => replica;
        public NodeState State { get; set; } = null!;       // set by the first start
        public PersistentState Storage { get; set; } = storage;
        public LogIndex LastApplied { get; set; }
        public TimeSpan BootedAt { get; set; }
        public bool IsStopped { get; set; }

        /// <summary>Increases with each stop. Completed effects of an earlier run are dropped.</summary>
        public int Run { get; set; }

        public TimeSpan NextDeadline => BootedAt + State.NextDeadline.SinceStart;
    }

    private readonly SortedDictionary<NodeId, Member> members = [];
    private readonly PriorityQueue<Action, (TimeSpan At, long Number)> events = new();
    private readonly ProtocolOptions settings;
    private readonly Func<ITestReplica> createReplica;
    private long eventCount;
    private ulong requests, lastStartId = 100;

    /// <summary>Starts the voters with empty logs.</summary>
    public TestCluster(ProtocolOptions settings, params NodeId[] voters) : this(settings, () => new TextReplica())
    {
        foreach (var voter in voters) StartFounder(voter, ClusterConfiguration.OfNodes(toSeq(voters)));
    }

    /// <summary>Starts S1, S2 and so on with these terms, votes and logs.</summary>
    public TestCluster(ProtocolOptions settings, params PersistentState[] contents) : this(settings, () => new TextReplica())
    {
        var voters = ClusterConfiguration.Of([.. Enumerable.Range(1, contents.Length).Select(id => (ulong)id)]);
        foreach (var (voter, content) in voters.Members.Zip(contents)) StartFounder(voter, voters, content);
    }

    /// <summary>Creates a cluster without nodes.</summary>
    protected TestCluster(ProtocolOptions settings, Func<ITestReplica> createReplica) =>
        (this.settings, this.createReplica) = (settings, createReplica);

    /// <summary>Returns whether a message (sender, receiver, message) is lost.</summary>
    public Func<NodeId, NodeId, RaftMessage, bool> IsLost { get; set; } = (_, _, _) => false;

    /// <summary>The node crashes after this number of further effects, and restarts immediately.</summary>
    public (NodeId Node, int Effects)? CrashPoint { get; set; }

    public List<(NodeId From, NodeId To, RaftMessage Message)> SentMessages { get; } = [];

    /// <summary>The answers to clients.</summary>
    public List<(NodeId Node, RequestId Request, RequestOutcome Outcome)> Answers { get; } = [];

    /// <summary>The served reads, with the state that the client received.</summary>
    public List<(NodeId Node, RequestId Request, string State)> ServedReads { get; } = [];

    public List<(NodeId Node, Reason Reason)> Reasons { get; } = [];

    public NodeState this[NodeId node] => members[node].State;

    /// <summary>The leader; if there are several, the one with the newest term.</summary>
    public NodeId Leader => FindLeader()?.Id ?? throw new InvalidOperationException("there is no leader");

    protected IReadOnlyDictionary<NodeId, Member> Members => members;

    protected TimeSpan Now { get; set; }

    internal ReplicatedState<string> GetReplicatedState(NodeId node) => ((TextReplica)members[node].Replica).State;

    /// <summary>Starts a node on a blank disk. It waits until it is added.</summary>
    public void StartBlank(NodeId node)
    {
        if (members.ContainsKey(node)) Stop(node);
        members[node] = new(node, PersistentState.Empty, createReplica());
        Boot(members[node], ++lastStartId);
    }

    public void Stop(NodeId node)
    {
        members[node].IsStopped = true;
        members[node].Run++;
    }

    /// <summary>Stops a node and starts it again with its storage.</summary>
    public void Restart(NodeId node)
    {
        Stop(node);

        // The others know the first start by its id. It may be repeated, because it has left no trace.
        var member = members[node];
        Boot(member, member.Storage.Metadata is { Info.StartCount: 0 } ? node.Value : ++lastStartId);
    }

    /// <summary>Drops all messages from and to a node, and no others.</summary>
    public void Isolate(NodeId node) => IsLost = (from, to, _) => from == node || to == node;

    public void Reconnect() => IsLost = (_, _, _) => false;

    /// <summary>Advances the clock, and executes all events and deadlines up to the new time.</summary>
    public void Run(double milliseconds)
    {
        var end = Now + TimeSpan.FromMilliseconds(milliseconds);
        while (true)
        {
            var next = FindNextDue();
            var isEventFirst = events.TryPeek(out _, out var nextEvent) && nextEvent.At <= Max(Now, next.NextDeadline);
            var at = Max(Now, isEventFirst ? nextEvent.At : next.NextDeadline);
            if (at > end) break;

            Now = at;
            if (isEventFirst) events.Dequeue()();
            else Step(next, new Input.Tick());
        }

        Now = end;
    }

    /// <summary>Runs until there is exactly one leader and it has committed an entry of its term.</summary>
    public NodeId ElectLeader()
    {
        for (var attempt = 0; attempt < 100; attempt++)
        {
            Run(50);
            var leaders = members.Values.Where(IsRunningLeader).ToList();
            if (leaders is [{ State: { Role: Role.Leader leader } state }] && state.CommitIndex >= leader.TermStartIndex) return state.Self;
        }

        throw new InvalidOperationException("there is no leader after five seconds");
    }

    /// <summary>Passes an input to a node, then executes all events that are due.</summary>
    public void Process(NodeId node, Input input)
    {
        Step(members[node], input);
        while (events.TryPeek(out _, out var next) && next.At <= Now) events.Dequeue()();
    }

    /// <summary>Clients propose this number of commands at the leader. Each appends one letter.</summary>
    public void ProposeCommands(int letters)
    {
        for (var i = 0; i < letters; i++)
        {
            var request = CreateRequest();
            var command = TextStateMachine.CreateCommand(SessionId.None, request.Sequence, $"{(char)('a' + request.Sequence % 26)}");
            Process(Leader, new Input.Propose(Seq1(new Proposal(command))));
        }
    }

    protected static TimeSpan Max(TimeSpan first, TimeSpan second) => first > second ? first : second;

    protected RequestId CreateRequest() => new(SessionId.None, ++requests);

    protected Member? FindLeader() => members.Values.Where(IsRunningLeader).MaxBy(member => member.State.CurrentTerm);

    protected Member FindNextDue() => members.Values.Where(member => !member.IsStopped).MinBy(member => member.NextDeadline)!;

    protected void StartFounder(NodeId node, ClusterConfiguration founders, PersistentState? content = null)
    {
        members[node] = new(node, FoundedCluster.CreateStorage(node, founders, settings, content), createReplica());
        Boot(members[node], startId: node.Value);
    }

    protected void Schedule(TimeSpan at, Action action) => events.Enqueue(action, (at, eventCount++));

    /// <summary>Lets a message arrive at a time, also if its receiver has restarted since.</summary>
    protected void Deliver(TimeSpan at, NodeId from, NodeId to, RaftMessage message) => Schedule(at, () =>
    {
        if (members.TryGetValue(to, out var member) && !member.IsStopped) Step(member, new Input.Receive(from, message));
    });

    protected virtual void Step(Member member, Input input) =>
        Accept(member, Raft.Step(member.State, input with { At = new(Now - member.BootedAt) }));

    /// <summary>Makes a transition that of a node, and starts its effects.</summary>
    protected void Accept(Member member, Transition step)
    {
        var run = member.Run;
        member.State = step.State;
        Reasons.AddRange(step.Reasons.Map(reason => (member.Id, reason)));
        foreach (var effect in step.Effects)
        {
            CrashIfDue(member);
            if (member.Run != run) return;

            Start(member, effect);
        }
    }

    /// <summary>Decides when an effect is executed.</summary>
    protected virtual void Start(Member member, Effect effect) => Execute(member, effect);

    /// <summary>Decides when a message arrives.</summary>
    protected virtual void Send(Member from, NodeId to, RaftMessage message)
    {
        SentMessages.Add((from.Id, to, message));
        if (!IsLost(from.Id, to, message)) Deliver(Now, from.Id, to, message);
    }

    /// <summary>Decides when a node learns the result of an effect.</summary>
    protected virtual void Complete(Member member, Effect effect, Input result) => CompleteAt(Now, member, result);

    protected void CompleteAt(TimeSpan at, Member member, Input result)
    {
        var run = member.Run;
        Schedule(at, () =>
        {
            if (member.Run == run) Step(member, result);
        });
    }

    protected void Execute(Member member, Effect effect)
    {
        switch (effect)
        {
            case Effect.Persist write:
                if (write.Snapshot.Case is Snapshot snapshot) Requirements.Require(snapshot.Size == member.Replica.GetSize(snapshot));
                member.Storage = member.Storage.Apply(write);
                Complete(member, effect, new Input.Persisted(write.CurrentTerm, write.VotedFor, write.LastLog));
                break;
            case Effect.Send(var to, var message): Send(member, to, message); break;
            case Effect.SendSnapshotChunk chunk: Send(member, chunk.To, chunk.ToMessage(member.Replica.ReadChunk(chunk))); break;
            case Effect.WriteSnapshotChunk chunk: member.Replica.WriteChunk(chunk); break;
            case Effect.Answer(var request, var outcome): Answers.Add((member.Id, request, outcome)); break;
            case Effect.ServeReads(var reads):
                ServedReads.AddRange(reads.Map(request => (member.Id, request, GetReplicatedState(member.Id).State)));
                break;
            default: Complete(member, effect, RunStateMachine(member, effect)); break;
        }
    }

    private static Input RunStateMachine(Member member, Effect effect)
    {
        switch (effect)
        {
            case Effect.Apply(var entries):
                foreach (var entry in entries)
                {
                    Requirements.Require(member.LastApplied.Next == entry.Index);
                    member.Replica.Apply(entry);
                    member.LastApplied = entry.Index;
                }

                return new Input.Applied(member.LastApplied);
            case Effect.TakeSnapshot(var last, var configuration):
                Requirements.Require(member.LastApplied == last.Index);
                return new Input.SnapshotTaken(new Snapshot(last, configuration, member.Replica.TakeSnapshot(last)));
            case Effect.RestoreSnapshot(var snapshot):
                member.Replica.RestoreSnapshot(snapshot);
                member.LastApplied = snapshot.LastIncluded.Index;
                return new Input.Applied(member.LastApplied);
            default: throw new InvalidOperationException($"unexpected effect: {effect}");
        }
    }

    private static bool IsRunningLeader(Member member) => !member.IsStopped && member.State.Role is Role.Leader;

    private void Boot(Member member, ulong startId)
    {
        member.IsStopped = false;
        member.BootedAt = Now;
        member.LastApplied = LogIndex.Zero;
        member.Replica.Reset();
        Accept(member, Raft.Boot(member.Id, ClusterConfiguration.Empty, settings, member.Storage, startId));
    }

    private void CrashIfDue(Member member)
    {
        if (CrashPoint is not var (node, effects) || node != member.Id) return;

        CrashPoint = effects == 0 ? null : (node, effects - 1);
        if (effects == 0) Restart(node);
    }
}
