using System.Linq;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>Assertions that hold for every step of every node.</summary>
internal static class SafetyProperties
{
    public static void CheckStep(NodeState before, Input input, Transition step)
    {
        var after = step.State;
        var ordered = step.Effects.Filter(effect => effect is not Effect.WriteSnapshotChunk);

        if (after.Role is Role.Candidate or Role.Leader) Assert.Equal(Some(after.Self), after.VotedFor);
        if (input is Input.Receive { Message: PreVote })
        {
            // The sender may have restarted.
            var check = before.StateCheck with { LastMemberStart = after.StateCheck.LastMemberStart };
            Assert.Equal(before with { Now = after.Now, Identity = after.Identity, StateCheck = check }, after);
        }

        if (after.CurrentTerm > before.CurrentTerm) Assert.True(ordered[0] is Effect.Persist);
        Assert.True(step.Effects.OfType<Effect.Persist>().Count() <= 1);
        Assert.All(step.Effects.OfType<Effect.Send>(), send => Assert.NotEqual(after.Self, send.To));
    }

    /// <summary>§3.8: before a message is sent, the term, the vote and the entries that it refers to are durable.</summary>
    public static void CheckDurableBeforeSent(PersistentState storage, NodeId self, Effect.Send send)
    {
        var term = send.Message.Term;

        if (send.Message is not PreVoteReply && storage.CurrentTerm < term) Fail();
        if (storage.CurrentTerm > term) return;

        if (send.Message is RequestVoteReply { VoteGranted: true }) Assert.Equal(Some(send.To), storage.VotedFor);
        if (send.Message is RequestVote or AppendEntries) Assert.Equal(Some(self), storage.VotedFor);
        if (send.Message is AppendEntriesReply { Result: AppendResult.Success(var match) } && storage.Log.LastIndex < match)
            Fail();
        if (send.Message is InstallSnapshotReply { Installed: true } installed && !storage.Log.Contains(installed.LastIncluded))
            Fail();

        void Fail() => Assert.Fail($"{send} was sent before the state it refers to was durable: {storage}");
    }
}
