using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Tests;

/// <summary>A cluster that executes random actions and checks the safety properties after each one.</summary>
/// <remarks>
/// The effects of a node wait in a queue and are executed one by one, so a crash can occur between any two of them. Effects
/// that may precede a write are executed immediately. All clocks run at the same rate, so the leases of different nodes can be
/// compared. Snapshots are frequent, and their bytes are zeros.
/// </remarks>
internal sealed class RandomWalk : TestCluster
{
    private static readonly ProtocolOptions Settings = Given.Settings with
    {
        Snapshots = new() { Entries = 4, TrailingEntries = 1 },
        Limits = new() { SnapshotChunkBytes = 2, MaxInflightChunks = 2, MaxInflightAppends = 3, MaxAppendBytes = 100 },
    };

    private readonly Member[] nodes;
    private readonly Dictionary<NodeId, Queue<Effect>> pendingEffects = [], stateMachineWork = [];
    private readonly List<(NodeId From, NodeId To, RaftMessage Message)> network = [];
    private readonly SortedDictionary<Term, NodeId> leaders = [];
    private readonly SortedDictionary<(NodeId Voter, Term Term), NodeId> votes = [];
    private readonly SortedDictionary<LogIndex, LogEntry> committed = [];
    private Member? nodeWithStalledStorage;

    public RandomWalk(int size) : base(Settings, () => new SizedReplica(size: 5))
    {
        foreach (var id in ClusterOf(size).MemberSet)
        {
            pendingEffects[id] = [];
            stateMachineWork[id] = [];
            StartFounder(id, ClusterOf(size));
        }

        nodes = [.. Members.Values];
    }

    /// <summary>All leaders so far, by term.</summary>
    public IReadOnlyDictionary<Term, NodeId> Leaders => leaders;

    /// <summary>The number of committed entries.</summary>
    public int CommittedCount => committed.Count;

    /// <summary>The number of times that a leader gained a lease.</summary>
    public int LeaseCount { get; private set; }

    /// <summary>The number of crashes.</summary>
    public int CrashCount { get; private set; }

    /// <summary>The number of installed snapshots.</summary>
    public int InstalledSnapshotCount => Reasons.Count(entry => entry.Reason is Reason.SnapshotInstalled);

    /// <summary>Executes one action.</summary>
    /// <param name="draw">A random number that selects one of 16 kinds of actions and its node or message.</param>
    public void ExecuteAction(int draw)
    {
        var node = nodes[draw / 16 % nodes.Length];
        var pick = draw / 16;
        switch (draw % 16)
        {
            case 0: DropMessage(pick); break;
            case 1: DuplicateMessage(pick); break;
            case 2: Now += Ms(pick % 50); break;
            case 3 when pick % 16 == 0: Crash(node); break;
            case 3 when pick % 16 == 1: TransferLeadership(node, pick); break;
            case 3 when pick % 16 < 5: nodeWithStalledStorage = nodeWithStalledStorage is null ? LeaderOr(node) : null; break;
            case 3: Propose(pick); break;
            case 4 or 5: ExecuteNextDeadline(); break;
            case 6: ExecuteEffects(node, all: false); break;
            case 7 or 8: ExecuteEffects(node, all: true); break;
            default:
                foreach (var each in nodes.Where(each => each != nodeWithStalledStorage)) ExecuteEffects(each, all: true);
                for (var i = 0; i < nodes.Length; i++) DeliverMessage(pick);
                break;
        }
    }

    /// <summary>Checks the safety properties after the step.</summary>
    protected override void Step(Member member, Input input)
    {
        var before = member.State;
        var step = Raft.Step(before, input with { At = new(Now - member.BootedAt) });
        Accept(member, step);

        SafetyProperties.CheckStep(before, input, step);
        if (before.Role is not Role.Leader && step.State.Role is Role.Leader) CheckNewLeader(member);
        if (before.LeaseEnd.IsNone && step.State.LeaseEnd.IsSome) LeaseCount++;
        for (var index = before.CommitIndex.Next; index <= step.State.CommitIndex; index = index.Next) CheckCommit(member, index);
        if (nodes.Count(HoldsLease) > 1) Assert.Fail($"two nodes have a lease at {Now}");
    }

    protected override void Start(Member member, Effect effect)
    {
        var pending = pendingEffects[member.Id];
        if (effect is Effect.SendSnapshotChunk || (effect is Effect.Send && effect.CanPrecedePersist)) Execute(member, effect);
        else if (effect.DependsOnlyOnCommit && !pending.Any(IsForStateMachine)) ExecuteOrPassOn(member, effect);
        else pending.Enqueue(effect);
    }

    protected override void Send(Member from, NodeId to, RaftMessage message)
    {
        SafetyProperties.CheckDurableBeforeSent(from.Storage, from.Id, new(to, message));
        if (message is RaftMessage.RequestVoteReply { VoteGranted: true } vote) CheckVote(from.Id, vote.Term, to);
        if (message is RaftMessage.RequestVote request) CheckVote(from.Id, request.Term, from.Id);
        if (network.Count >= 8 * nodes.Length) network.RemoveAt(0);
        network.Add((from.Id, to, message));
    }

    protected override void Complete(Member member, Effect effect, Input result) => Step(member, result);

    private void ExecuteNextDeadline()
    {
        var next = FindNextDue();
        Now = Max(Now, next.NextDeadline);
        Step(next, new Input.Tick());
    }

    private void Propose(int pick)
    {
        var proposals = Enumerable.Range(0, pick % 4 + 1).Select(_ => Samples.Proposal(CreateRequest().Sequence, bytes: 10));
        Step(LeaderOr(nodes[0]), new Input.Propose(toSeq(proposals.ToArray())));
    }

    private void TransferLeadership(Member node, int pick) =>
        Step(LeaderOr(node), new Input.TransferLeadership(CreateRequest(), nodes[pick % nodes.Length].Id));

    private Member LeaderOr(Member node) => FindLeader() ?? node;

    private bool HoldsLease(Member node) => node.State.LeaseEnd.Exists(end => node.BootedAt + end.SinceStart > Now);

    private void DeliverMessage(int pick)
    {
        if (network.Count == 0) return;

        var (from, to, message) = network[pick % network.Count];
        DropMessage(pick);
        Now += Ms(0.1);
        Step(Members[to], new Input.Receive(from, message));
    }

    private void DropMessage(int pick)
    {
        if (network.Count > 0) network.RemoveAt(pick % network.Count);
    }

    private void DuplicateMessage(int pick)
    {
        if (network.Count > 0) network.Add(network[pick % network.Count]);
    }

    private void Crash(Member node)
    {
        CrashCount++;
        pendingEffects[node.Id].Clear();
        stateMachineWork[node.Id].Clear();
        Restart(node.Id);
    }

    private void ExecuteEffects(Member node, bool all)
    {
        do
        {
            if (pendingEffects[node.Id].TryDequeue(out var effect)) ExecuteOrPassOn(node, effect);
            else if (stateMachineWork[node.Id].TryDequeue(out var work)) ExecuteStateMachineWork(node, work);
            else return;
        }
        while (all);
    }

    private void ExecuteOrPassOn(Member node, Effect effect)
    {
        if (IsForStateMachine(effect)) stateMachineWork[node.Id].Enqueue(effect);
        else Execute(node, effect);
    }

    private static bool IsForStateMachine(Effect effect) =>
        effect is Effect.Apply or Effect.TakeSnapshot or Effect.RestoreSnapshot;

    /// <summary>Checks State Machine Safety: all nodes apply the same entry at an index.</summary>
    private void ExecuteStateMachineWork(Member node, Effect work)
    {
        if (work is Effect.Apply apply) Assert.All(apply.Entries, entry => Assert.Equal(committed[entry.Index], entry));
        Execute(node, work);
    }

    private void CheckVote(NodeId voter, Term term, NodeId candidate)
    {
        votes.TryAdd((voter, term), candidate);
        Assert.Equal(candidate, votes[(voter, term)]);      // also after a crash
    }

    /// <summary>Checks Election Safety, the leases of the other nodes, and Leader Completeness.</summary>
    private void CheckNewLeader(Member node)
    {
        Assert.True(leaders.TryAdd(node.State.CurrentTerm, node.Id), $"two leaders in {node.State.CurrentTerm}");
        Assert.DoesNotContain(nodes, other => other != node && HoldsLease(other));
        foreach (var entry in committed.Values)
            if (!node.State.Log.Contains(entry.Position)) Assert.Fail($"new leader {node.Id} does not have {entry.Position}");
    }

    private void CheckCommit(Member node, LogIndex index)
    {
        if (index <= node.State.Log.Base.Index) return;         // the entry came with a snapshot

        var entry = node.State.Log[index];
        var isFirst = committed.TryAdd(index, entry);
        Assert.Equal(committed[index], entry);
        if (isFirst && nodes.Count(each => each.Storage.Log.Contains(entry.Position)) <= nodes.Length / 2)
            Assert.Fail($"{entry.Position} is committed, but not durable on a majority");
    }
}
