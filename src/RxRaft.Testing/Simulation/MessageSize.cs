namespace RxRaft.Testing;

/// <summary>Computes the size of messages in the simulated network, in bytes.</summary>
/// <remarks>
/// The format is a simple one, not that of the real transport: a frame with 4 bytes for the length, 1 for the kind and 8
/// each for sender and receiver; then 8 bytes for every number, 1 for every flag or case, 4 for every count, and the bytes
/// of the commands. <see cref="RaftMessage.Sender"/> and <see cref="ClusterMetadata"/> are not counted.
/// </remarks>
internal static class MessageSize
{
    private const int FrameBytes = 4 + 1 + 8 + 8;
    private const int NumberBytes = 8;
    private const int FlagBytes = 1;
    private const int PositionBytes = 2 * NumberBytes;

    /// <summary>Returns the size of a message with its frame, in bytes.</summary>
    public static int GetBytes(RaftMessage message) => FrameBytes + NumberBytes + message switch
    {
        RaftMessage.Discover request => FlagBytes + GetBytes(request.ListedMembers) + 4 + NumberBytes * request.Reached.Count,
        RaftMessage.DiscoverReply reply => NumberBytes + FlagBytes + GetBytes(reply.ListedMembers) + GetBytes(reply.FirstConfiguration),
        RaftMessage.SenderRejected => FlagBytes + 4 * NumberBytes,
        RaftMessage.PreVote => NumberBytes + PositionBytes,
        RaftMessage.PreVoteReply => NumberBytes + FlagBytes,
        RaftMessage.RequestVote => PositionBytes + FlagBytes + NumberBytes,
        RaftMessage.RequestVoteReply => FlagBytes,
        RaftMessage.AppendEntries append => NumberBytes + PositionBytes + NumberBytes + 4 + GetBytes(append.Entries),
        RaftMessage.AppendEntriesReply reply => NumberBytes + FlagBytes + GetBytes(reply.Result),
        RaftMessage.InstallSnapshot chunk =>
            NumberBytes + PositionBytes + GetBytes(chunk.Snapshot.Configuration) + 2 * NumberBytes + 4 + chunk.Data.Length,
        RaftMessage.InstallSnapshotReply => NumberBytes + PositionBytes + NumberBytes + FlagBytes,
        RaftMessage.TimeoutNow or RaftMessage.ReadIndex or RaftMessage.ReadClock => NumberBytes,
        RaftMessage.ReadClockReply => 2 * NumberBytes,
        RaftMessage.ReportDigest m => (2 + 4 * m.Digest.StateMachines.Count) * NumberBytes,
        RaftMessage.CompareResults m => (2 + m.Results.Count) * NumberBytes,
        RaftMessage.CompareResultsReply m => m.Results.Count * NumberBytes,
        RaftMessage.ShareResults m => (1 + m.Results.Count) * NumberBytes,
        RaftMessage.ReadIndexReply => NumberBytes + FlagBytes + NumberBytes,
        RaftMessage.Forward forward => 4 + forward.Proposals.Sum(proposal => FlagBytes + GetBytes(proposal.Payload)),
        RaftMessage.ForwardReply => 2 * NumberBytes + FlagBytes + NumberBytes,
    };

    private static int GetBytes(AppendResult result) => result switch
    {
        AppendResult.Success or AppendResult.Overloaded => NumberBytes,
        AppendResult.Conflict => PositionBytes,
        AppendResult.NeverJoined or AppendResult.StaleTerm or AppendResult.Received => 0,
    };

    private static int GetBytes(LogEntries entries) => entries.IsEmpty ? 0 : toSeq(entries).Sum(GetBytes);

    private static int GetBytes(LogEntry entry) => PositionBytes + FlagBytes + GetBytes(entry.Payload);

    private static int GetBytes(Payload payload) => payload switch
    {
        Payload.Noop or Payload.CheckState => 0,
        Payload.Command command => 3 * NumberBytes + 4 + command.Bytes.Length,
        Payload.ClaimStream claim => claim.Size,
        Payload.ClockTick => NumberBytes,
        Payload.OpenSession => 3 * NumberBytes + 4,
        Payload.Configure configure => GetBytes(configure.Configuration),
    };

    private static int GetBytes(ClusterConfiguration configuration) => FlagBytes + 3 * 4 + configuration switch
    {
        ClusterConfiguration.Simple simple => NumberBytes * (simple.Voters.Count + simple.Learners.Count),
        ClusterConfiguration.Joint joint => NumberBytes * (joint.OldVoters.Count + joint.NewVoters.Count + joint.Learners.Count),
    };
}
