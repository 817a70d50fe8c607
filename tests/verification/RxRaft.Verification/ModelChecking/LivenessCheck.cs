using System.Collections.Generic;

namespace RxRaft.Verification.ModelChecking;

/// <summary>
/// Checks liveness from one state: without further faults, the nodes must found a cluster if they have none and elect a leader, and a
/// new command must be committed at every voter that still has its disk.
/// </summary>
/// <remarks>
/// §3.4, §9.6, §6.2. Simulates one deterministic run from the state. All clocks advance at the same rate, every message takes
/// one millisecond, and every node has random timeouts of its own. Entries that were committed before prove nothing, so a
/// client proposes a new command to each new leader. If the nodes that have never had another disk are no quorum, the cluster may need
/// an operator, and nothing is required.
/// </remarks>
internal sealed class LivenessCheck(NodeRunner nodeRunner, CheckOptions options, StateEncoding encoding)
{
    private const int MaxInputs = 1000;
    private const ulong RequestNumber = 1;                            // the requests of the search have other numbers
    private static readonly TimeSpan Latency = TimeSpan.FromMilliseconds(1);

    /// <summary>Returns a violation if no new entry is committed at every voter within 1,000 inputs; otherwise null.</summary>
    public PropertyViolation? FindViolation(ReadOnlySpan<int> row)
    {
        var nodes = new (NodeState State, NodeDisks Disks)[encoding.NodeCount];
        for (var i = 0; i < nodes.Length; i++)
        {
            var node = nodeRunner.GetNode(row[i]);
            var randomness = Randomness.For((ulong)i, node.State.Self);
            var state = ClockAbstraction.ExpireDiscoveryDeadline(node.State with { Randomness = randomness });
            nodes[i] = (state.ResetElectionDeadline(), node.Disks);
        }

        if (!HasQuorumOfFirstDisks(nodes)) return null;

        var messages = new PriorityQueue<InflightMessage, (MonotonicTime At, int Number)>();
        for (var i = 0; i < row[encoding.MessageCountOffset]; i++)
            messages.Enqueue(
                nodeRunner.GetMessage(row[encoding.MessagesOffset + i]).Message, (ClockAbstraction.ReferenceTime + Latency, i));
        var violation = RunUntilCommitted(nodes, messages);
        return IsFounderDoubtedByAll(nodes) ? null : violation;
    }

    /// <summary>Whether only the founder has the first configuration, on a disk that all other nodes have seen replaced.</summary>
    /// <remarks>Nothing can have been committed then, and the blank nodes ask for an operator.</remarks>
    private static bool IsFounderDoubtedByAll((NodeState State, NodeDisks Disks)[] nodes) =>
        System.Array.FindAll(nodes, node => !node.State.HasNeverJoined) is [var (founder, _)]
        && System.Array.TrueForAll(nodes, node =>
            node.State.Self == founder.Self
            || node.State.Identity.Stored.ReplacedDisks.Exists(disk => disk == founder.Identity.Info.Disk));

    private bool HasQuorumOfFirstDisks((NodeState State, NodeDisks Disks)[] nodes)
    {
        return options.Configuration.GetQuorumValue(HasFirstDisk) && System.Array.TrueForAll(
            nodes, node => node.State.HasNeverJoined || node.State.Configuration.GetQuorumValue(HasFirstDisk));

        bool HasFirstDisk(NodeId voter) => nodes[nodeRunner.Symmetry.IndexOf(voter)].Disks.Removed.IsEmpty;
    }

    private PropertyViolation? RunUntilCommitted(
        (NodeState State, NodeDisks Disks)[] nodes, PriorityQueue<InflightMessage, (MonotonicTime, int)> messages)
    {
        var proposed = Option<LogPosition>.None;
        for (var number = 0; number < MaxInputs; number++)
        {
            if (proposed.Case is LogPosition entry && IsCommittedEverywhere(entry, nodes)) return null;

            var leader = System.Array.FindIndex(nodes, node => IsNewLeader(node.State, proposed));
            var (index, input) = leader < 0 ? GetNextInput(nodes, messages) : (leader, CreateProposal(nodes[leader].State));
            var stepRunner = new StepRunner(nodes[index].State, nodes[index].Disks, options.Step).ProcessInput(input);
            if (stepRunner.Violation.Case is PropertyViolation violation) return violation;

            nodes[index] = (stepRunner.State, stepRunner.Disks);
            if (leader >= 0) proposed = stepRunner.State.LastLog;
            for (var i = 0; i < stepRunner.SentMessages.Count; i++)
                if (nodeRunner.Symmetry.Contains(stepRunner.SentMessages[i].To))
                    messages.Enqueue(stepRunner.SentMessages[i], (input.At + Latency, (number + 1) * 100 + i));
        }

        // A configuration that was still in flight at the beginning may need a wiped node.
        if (!HasQuorumOfFirstDisks(nodes)) return null;

        return new PropertyViolation("Liveness", TextFormat.Invariant(
            $"without further faults, no leader was elected and committed a new entry within {MaxInputs} inputs"));
    }

    /// <summary>Returns whether the node leads a later term than the leader that received the previous proposal.</summary>
    private static bool IsNewLeader(NodeState state, Option<LogPosition> proposed) =>
        state.Role is Role.Leader { Requests.Transfer.IsNone: true } leader && state.CommitIndex >= leader.TermStartIndex
        && proposed.ForAll(entry => entry.Term < state.CurrentTerm);

    private static Input.Propose CreateProposal(NodeState leader) =>
        new(Seq1(new Proposal(new Payload.Command(new RequestId(SessionId.None, RequestNumber), 0, new byte[1]))))
        {
            At = leader.Now,
        };

    /// <summary>Returns whether all voters in the configuration of the entry's leader have committed the entry.</summary>
    private static bool IsCommittedEverywhere(LogPosition entry, (NodeState State, NodeDisks Disks)[] nodes) =>
        System.Array.Find(nodes, node => node.State.Role is Role.Leader && node.State.CurrentTerm == entry.Term)
            .State is { } leader
        && System.Array.TrueForAll(nodes, node => !CanReplicate(leader, node.State)
            || (node.State.CommitIndex >= entry.Index && node.State.Log.Contains(entry)));

    /// <summary>Returns whether a node is a voter with the right disk. It may be in another cluster if the founder was wiped.</summary>
    private static bool CanReplicate(NodeState leader, NodeState node) =>
        leader.Configuration.Metadata.Disks.Find(node.Self) == Some(node.Identity.Info.Disk)
        && (node.HasNeverJoined || node.Configuration.Metadata.Identity == leader.Configuration.Metadata.Identity);

    /// <summary>Returns the earliest deadline or message, with the index of its node.</summary>
    private (int Node, Input Input) GetNextInput(
        (NodeState State, NodeDisks Disks)[] nodes, PriorityQueue<InflightMessage, (MonotonicTime At, int)> messages)
    {
        var first = 0;
        for (var i = 1; i < nodes.Length; i++)
            if (nodes[i].State.NextDeadline < nodes[first].State.NextDeadline) first = i;

        var deadline = Max(nodes[first].State.NextDeadline, nodes[first].State.Now);
        if (!messages.TryPeek(out var message, out var due) || due.At > deadline)
            return (first, new Input.Tick { At = deadline });

        messages.Dequeue();
        var receiver = nodeRunner.Symmetry.IndexOf(message.To);
        return (receiver, new Input.Receive(message.From, message.Body) { At = Max(due.At, nodes[receiver].State.Now) });
    }

    private static MonotonicTime Max(MonotonicTime a, MonotonicTime b) => a > b ? a : b;
}
