using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>Lets time pass for a leader, in heartbeats of 50 ms.</summary>
internal static class Heartbeats
{
    /// <summary>Before each heartbeat, all members store the whole log and apply what is committed, and the followers say so.</summary>
    /// <param name="changeReplyOfS3">Returns what S3 answers instead; null for silence.</param>
    public static NodeState RunHeartbeats(
        this NodeState leader, int count, Func<AppendEntriesReply, AppendEntriesReply?>? changeReplyOfS3 = null)
    {
        for (var i = 0; i < count; i++)
        {
            leader = leader.Persisted().State;
            foreach (var follower in leader.GetLeaderRole().Followers.Keys)
            {
                var reply = Messages.AppendSucceeded(leader) with { Applied = new(leader.CommitIndex, StateMachineLoad.Low) };
                if (follower == S3 && changeReplyOfS3 is not null) reply = changeReplyOfS3(reply);
                if (reply is not null) leader = leader.Receive(follower, reply, afterMs: 0).State;
            }
            leader = leader.Applied().State.TickAtDeadline().State;
        }
        return leader;
    }

    /// <summary>A member announces other properties, as after a restart with another program or other settings.</summary>
    public static NodeState WithMember(this NodeState state, NodeId member, Func<NodeInfo, NodeInfo> change)
    {
        var info = change((NodeInfo)state.FindInfo(member));
        var announcement = new Discover(state.CurrentTerm, IsBlank: false, ClusterConfiguration.Empty, []) { Sender = info };
        return member == state.Self ? state.WithInfo(info) : state.Receive(member, announcement, afterMs: 0).State;
    }

    public static AppendEntriesReply WithLoad(this AppendEntriesReply reply, StateMachineLoad load) =>
        reply with { Applied = reply.Applied with { Load = load } };
}
