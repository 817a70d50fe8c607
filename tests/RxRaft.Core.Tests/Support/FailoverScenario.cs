using System.Linq;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>The steps of an early election in T4, after S3 has led T3. Unless stated otherwise, they take no time.</summary>
internal static class FailoverScenario
{
    /// <summary>A node that has just received a heartbeat from S3, by default long after its start.</summary>
    public static NodeState CreateFollower(bool leaseReads = false, int size = 3, double atMs = 1000, NodeId? self = null) =>
        FoundedCluster.Boot(self ?? S1, ClusterOf(size), Given.Settings, new(T(3), None, RaftLog.Empty)).State
            .Receive(S3, Messages.Heartbeat(3) with { Sender = CreateInfo(S3, leaseReads) }, atMs).State;

    public static NodeInfo CreateInfo(NodeId node, bool leaseReads) =>
        FoundedCluster.GetInfo(node, Given.Settings with { UseLeaseReads = leaseReads });

    public static PreVote EarlyPreVote(LogPosition lastLog = default) => Messages.PreVote(3, lastLog) with { IsEarly = true };

    public static RequestVote EarlyRequest(ulong term = 4) => Messages.RequestVote(term, At(term - 1, 9)) with { IsEarly = true };

    public static LeaseReport Report(double allMs, double withReadsMs = 0) => new(Ms(allMs), Ms(withReadsMs));

    public static Transition RefusedBy(this NodeState state, NodeId peer, double afterMs = 0) =>
        state.Process(new Input.ConnectionRefused(peer), afterMs);

    public static NodeState LoseLeader(this NodeState follower, double afterMs = 0) => follower.RefusedBy(S3, afterMs).State;

    public static NodeState PreVotedBy(this NodeState state, NodeId voter) => state.Receive(voter, Messages.PreVoteGranted(state), 0).State;

    public static Transition VotedBy(this NodeState candidate, NodeId voter, LeaseReport report, double afterMs = 0) =>
        candidate.Persisted().State.Receive(voter, Messages.VoteGranted(4) with { Leases = report }, afterMs);

    /// <summary>Whether the node grants this request of S2.</summary>
    public static bool Grants(this NodeState state, RaftMessage request) => state.Receive(S2, request, 0).Sends()
        .Any(send => send.Message is PreVoteReply { VoteGranted: true } or RequestVoteReply { VoteGranted: true });
}
