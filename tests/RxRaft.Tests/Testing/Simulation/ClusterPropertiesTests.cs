using System.Linq;

namespace RxRaft.Tests;

public sealed class ClusterPropertiesTests
{
    private static readonly NodeId[] Nodes = [new(1), new(2), new(3)];

    /// <summary>S2 reports a lower commit index in a later term. The properties must still remember that of S1.</summary>
    [Fact]
    public void Leader_without_a_committed_entry_violates_leader_completeness()
    {
        var properties = new ClusterProperties(new EmptyClusterView());

        properties.CheckEvent(Commit(Boot(Nodes[0], term: 1, entries: 10), commitIndex: 10));
        properties.CheckEvent(Commit(Boot(Nodes[1], term: 2, entries: 5), commitIndex: 5));
        Assert.True(properties.Violation.IsNone);
        properties.CheckEvent(BecomeLeader(Nodes[2], term: 3, entries: 5));

        var violation = properties.Violation.Case as PropertyViolationException;
        Assert.Equal("Leader Completeness", violation?.Property);
        Assert.Contains("without T1#10", violation?.Message);
    }

    private static NodeState Boot(NodeId node, ulong term, int entries) => FoundedCluster.Boot(
        node, ClusterConfiguration.Of(1, 2, 3), ProtocolOptions.Paper with { Seed = 1 },
        PersistentStates.Create(term, None, [.. Enumerable.Repeat(1ul, entries)])).State;

    private static SimulationEvent.Stepped Commit(NodeState node, ulong commitIndex) =>
        new(TimeSpan.Zero, node.Self, node, new(node with { CommitIndex = new LogIndex(commitIndex) }, [], []));

    /// <summary>Returns the step in which a node becomes leader of a term.</summary>
    private static SimulationEvent.Stepped BecomeLeader(NodeId node, ulong term, int entries)
    {
        var state = Boot(node, term - 1, entries);
        while (state.Role is not Role.PreCandidate) state = Step(state, new Input.Tick { At = state.NextDeadline });
        state = Step(state, ReceiveFromS1(new RaftMessage.PreVoteReply(state.CurrentTerm, state.Round, VoteGranted: true)));
        state = Step(state, new Input.Persisted(state.CurrentTerm, state.VotedFor, state.LastLog) { At = state.Now });

        var step = Raft.Step(state, ReceiveFromS1(new RaftMessage.RequestVoteReply(state.CurrentTerm, VoteGranted: true)));
        return new(TimeSpan.Zero, node, state, step);

        Input.Receive ReceiveFromS1(RaftMessage message) =>
            new(Nodes[0], message with { Sender = FoundedCluster.GetInfo(Nodes[0], state.Options) }) { At = state.Now };
    }

    private static NodeState Step(NodeState state, Input input) => Raft.Step(state, input).State;

    private sealed class EmptyClusterView : IClusterView
    {
        public ulong Seed => 0;

        public TimeSpan Now => TimeSpan.Zero;

        public Seq<NodeId> LeaseHolders => [];

        public NodeState GetState(NodeId node) => Boot(node, term: 0, entries: 0);

        public PersistentState GetDurableState(NodeId node) => PersistentState.Empty;

        public TimeSpan GetRemainingTime(NodeId node, MonotonicTime until) => TimeSpan.Zero;
    }
}
