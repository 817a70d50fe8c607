using System.Linq;

namespace RxRaft.Tests;

/// <summary>Inputs of the node under test. By default, each arrives one millisecond after the previous one.</summary>
internal static class When
{
    public static Transition Process(this NodeState state, Input input, double afterMs = 1) =>
        Raft.Step(state, input with { At = state.Now + Ms(afterMs) });

    /// <summary>A message arrives. Unless it names another sender, it comes from the start of that node that this one knows.</summary>
    public static Transition Receive(this NodeState state, NodeId from, RaftMessage message, double afterMs = 1) =>
        state.Process(state.CreateReceive(from, message), afterMs);

    /// <inheritdoc cref="Receive"/>
    public static Input.Receive CreateReceive(this NodeState state, NodeId from, RaftMessage message)
    {
        var known = state.FindInfo(from).IfNone(() => FoundedCluster.GetInfo(from, state.Options));
        return new(from, message.Sender == NodeInfo.None ? message with { Sender = known } : message);
    }

    public static Transition TickAt(this NodeState state, MonotonicTime at) =>
        Raft.Step(state, new Input.Tick { At = at });

    public static Transition TickAfter(this NodeState state, double milliseconds) =>
        state.TickAt(state.Now + Ms(milliseconds));

    public static Transition TickAtDeadline(this NodeState state) => state.TickAt(state.NextDeadline);

    /// <summary>All requested writes become durable, without delay.</summary>
    public static Transition Persisted(this NodeState state) => state.Persisted(state.LastLog);

    /// <summary>The requested writes up to this entry become durable, without delay.</summary>
    public static Transition Persisted(this NodeState state, LogPosition last) =>
        Raft.Step(state, new Input.Persisted(state.CurrentTerm, state.VotedFor, last) { At = state.Now });

    /// <summary>Clients of this node propose commands of these sizes, all in one input.</summary>
    public static Transition Propose(this NodeState state, params int[] bytes) =>
        state.Propose([.. bytes.Select((size, i) => Samples.Proposal(state.LastLog.Index.Value + (ulong)i, size))]);

    public static Transition Propose(this NodeState state, params Proposal[] proposals) =>
        state.Process(new Input.Propose(toSeq(proposals)));

    public static Transition Read(this NodeState state, params ulong[] requests) =>
        state.Process(new Input.Read(toSeq(requests.Select(Samples.Request).ToArray())));

    public static Transition ReadAt(this NodeState state, MonotonicTime at, ulong request) =>
        Raft.Step(state, new Input.Read(Seq1(Samples.Request(request))) { At = at });

    public static Transition ChangeMembership(this NodeState state, MembershipChange change, ulong request = 90) =>
        state.Process(new Input.ChangeMembership(Samples.Request(request), change));

    /// <summary>An operator requests other voters, and the followers answer the check, until the joint entry is appended.</summary>
    public static NodeState EnterJoint(this NodeState state, MembershipChange change) =>
        state.ChangeMembership(change).State.PassReachabilityCheck();

    /// <summary>One follower after the other answers the latest round without delay, until the joint entry is appended.</summary>
    public static NodeState PassReachabilityCheck(this NodeState leader) => leader.GetLeaderRole().Followers.Keys.Aggregate(
        leader, (state, follower) => state.Configuration is ClusterConfiguration.Joint ? state : state.AcknowledgedBy(follower, 0));

    public static Transition TransferLeadership(this NodeState state, NodeId target, ulong request = 80) =>
        state.Process(new Input.TransferLeadership(Samples.Request(request), target));

    /// <summary>The state machine has applied all committed entries, without delay.</summary>
    public static Transition Applied(this NodeState state) =>
        Raft.Step(state, new Input.Applied(state.CommitIndex) { At = state.Now });

    public static Transition Applied(this NodeState state, ulong index) => state.Process(new Input.Applied(Index(index)));

    /// <summary>A snapshot of 10 bytes with all committed entries is durable, without delay.</summary>
    public static Transition SnapshotTaken(this NodeState state) =>
        Raft.Step(state, new Input.SnapshotTaken(
            new Snapshot(state.Log.PositionAt(state.CommitIndex), state.Configuration, Size: 10))
        { At = state.Now });

    public static Transition SnapshotTaken(this NodeState state, Snapshot snapshot) =>
        state.Process(new Input.SnapshotTaken(snapshot));

    /// <summary>A follower answers the latest round of the leader: the logs match.</summary>
    public static NodeState AcknowledgedBy(this NodeState leader, NodeId follower, double afterMs = 1) =>
        leader.Receive(follower, Messages.AppendSucceeded(leader), afterMs).State;

    /// <summary>The time at which the leader steps down if no further reply arrives.</summary>
    public static MonotonicTime GetStepDownTime(this NodeState leader) => leader.GetQuorumDeadline((Role.Leader)leader.Role);

    /// <summary>The node crashes and starts again. By default, all its writes were durable.</summary>
    public static Transition Restart(this NodeState state, PersistentState? storage = null, ProtocolOptions? settings = null) => Raft.Boot(
        state.Self, ClusterConfiguration.Empty, settings ?? state.Options, storage ?? Given.StorageOf(state),
        startId: state.Identity.Info.StartId + 100);
}
