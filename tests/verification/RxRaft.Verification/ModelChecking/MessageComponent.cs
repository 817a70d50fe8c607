namespace RxRaft.Verification.ModelChecking;

/// <summary>An in-flight message, with the indexes of its sender and receiver.</summary>
internal sealed class MessageComponent(int id, ulong[] fingerprints, InflightMessage message, int senderIndex, int receiverIndex)
    : StateComponent(id, fingerprints)
{
    public InflightMessage Message => message;

    public int SenderIndex => senderIndex;

    public int ReceiverIndex => receiverIndex;

    /// <summary>Whether the effect depends on whether the receiver's minimum election timeout has expired.</summary>
    public bool DependsOnElectionTimeout { get; } = message.Body is RaftMessage.PreVote or RaftMessage.RequestVote;

    public bool IsReply { get; } = message.Body is RaftMessage.PreVoteReply or RaftMessage.RequestVoteReply
        or RaftMessage.AppendEntriesReply or RaftMessage.InstallSnapshotReply or RaftMessage.ReadIndexReply
        or RaftMessage.DiscoverReply or RaftMessage.SenderRejected;

    public bool IsFromLeader { get; } = message.Body is RaftMessage.AppendEntries or RaftMessage.InstallSnapshot;
}
