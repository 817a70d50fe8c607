namespace RxRaft.Tests;

/// <summary>A message may leave a node only when everything that it states is durable (§3.8).</summary>
public sealed class DurabilityCheckTests
{
    private static readonly NodeId S1 = new(1), S2 = new(2), S3 = new(3);
    private static readonly Term Three = new(3);

    /// <summary>Term 3, a vote for S2, and two entries of term 3.</summary>
    private static readonly PersistentState Durable = PersistentStates.Create(3, S2, 3, 3);

    [Theory]
    [InlineData(2, true)]
    [InlineData(3, false)]
    public void Acknowledged_entries_must_be_durable(ulong matchIndex, bool canSend)
    {
        Assert.Equal(canSend, CanSend(new RaftMessage.AppendEntriesReply(Three, new(1), new AppendResult.Success(new(matchIndex)))));
        Assert.Equal(canSend, CanSend(new RaftMessage.AppendEntriesReply(Three, new(1), new AppendResult.Overloaded(new(matchIndex)))));
    }

    [Fact]
    public void Vote_and_term_of_a_message_must_be_durable()
    {
        Assert.True(CanSend(new RaftMessage.RequestVoteReply(Three, VoteGranted: true)));
        Assert.False(DurabilityCheck.CanSend(Boot(Durable), S3, new RaftMessage.RequestVoteReply(Three, VoteGranted: true), Durable));
        Assert.False(CanSend(new RaftMessage.RequestVote(Three, Durable.Log.Last)));
        Assert.False(CanSend(new RaftMessage.RequestVoteReply(Three.Next, VoteGranted: false)));
    }

    /// <summary>The node overwrites its second entry, of term 2, with an entry of term 3.</summary>
    [Fact]
    public void Overwriting_entry_is_not_durable_while_the_old_entry_is_stored()
    {
        var before = PersistentStates.Create(3, S2, 2, 2);
        var after  = PersistentStates.Create(3, S2, 2, 3);
        var reply  = new RaftMessage.AppendEntriesReply(Three, new(1), new AppendResult.Success(new(2)));

        Assert.False(DurabilityCheck.CanSend(Boot(after), S2, reply, before));
        Assert.True(DurabilityCheck.CanSend(Boot(after), S2, reply, after));
        // The node has a later term and another entry by now, so the reply no longer refers to its log.
        Assert.True(DurabilityCheck.CanSend(Boot(PersistentStates.Create(4, None, 2, 4)), S2, reply, before));
    }

    private static bool CanSend(RaftMessage message) => DurabilityCheck.CanSend(Boot(Durable), S2, message, Durable);

    private static NodeState Boot(PersistentState storage) =>
        FoundedCluster.Boot(S1, ClusterConfiguration.Of(1, 2, 3), ProtocolOptions.Paper with { Seed = 1 }, storage).State;
}
