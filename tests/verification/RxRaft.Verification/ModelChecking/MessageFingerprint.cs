namespace RxRaft.Verification.ModelChecking;

/// <summary>Adds every part of a message to a fingerprint.</summary>
internal static class MessageFingerprint
{
    public static FingerprintBuilder Add(this FingerprintBuilder fingerprint, InflightMessage message)
    {
        fingerprint.AddNode(message.From).AddNode(message.To).AddWord(message.Body.Term.Value).Add(message.Body.Sender);
        return message.Body switch
        {
            RaftMessage.PreVote m => fingerprint.AddWord(m.IsEarly ? 14UL : 1UL).AddWord(m.Round.Value).AddPosition(m.LastLog),
            RaftMessage.PreVoteReply m => fingerprint.AddWord(2UL).AddWord(m.Round.Value).AddWord(m.VoteGranted),
            RaftMessage.RequestVote m => fingerprint.AddWord(m.IsEarly ? 15UL : 3UL).AddPosition(m.LastLog)
                .AddWord(m.TransferRound.Match(round => round.Value + 1, () => 0UL)),
            RaftMessage.RequestVoteReply m => fingerprint.AddWord(4UL).AddWord(m.VoteGranted).Add(m.Leases),
            RaftMessage.AppendEntries m => fingerprint.AddWord(5UL).AddWord(m.Round.Value).AddPosition(m.PrevLog)
                .AddWord(m.LeaderCommit.Value).AddOrdered(toSeq(m.Entries), static (builder, entry) => builder.Add(entry)),
            RaftMessage.AppendEntriesReply m => fingerprint.AddWord(6UL).AddWord(m.Round.Value).Add(m.Result),
            RaftMessage.InstallSnapshot m => fingerprint.AddWord(7UL).AddWord(m.Round.Value).Add(m.Snapshot)
                .AddWord(m.Offset).AddBytes(m.Data),
            RaftMessage.InstallSnapshotReply m => fingerprint.AddWord(8UL).AddWord(m.Round.Value).AddPosition(m.LastIncluded)
                .AddWord(m.ReceivedBytes).AddWord(m.Installed),
            RaftMessage.TimeoutNow m => fingerprint.AddWord(9UL).AddWord(m.Round.Value).Add(m.Leases),
            RaftMessage.ReadClock m => fingerprint.AddWord(33UL).AddWord(m.SentAt.SinceStart.Ticks),
            RaftMessage.ReadClockReply m => fingerprint.AddWord(34UL).AddWord(m.SentAt.SinceStart.Ticks).AddWord(m.WallClock)
                .AddWord(m.IsOutvoted ? 1UL : 0UL),
            RaftMessage.ReportDigest(_, var digest) =>
                digest.StateMachines.Fold(
                    fingerprint.AddWord(29UL).AddWord(digest.LastApplied.Index.Value),
                    (sum, machine) => sum.AddWord(machine.Contract).AddWord(machine.Schema).AddWord(machine.Value).AddWord(machine.Data)),
            RaftMessage.CompareResults or RaftMessage.CompareResultsReply or RaftMessage.ShareResults =>
                throw Unreachable.Case(message),        // the nodes of the model have no builds
            RaftMessage.ReadIndex m => fingerprint.AddWord(10UL).AddWord(m.Round.Value),
            RaftMessage.ReadIndexReply m => fingerprint.AddWord(11UL).AddWord(m.Round.Value)
                .AddWord(m.Index.Match(index => index.Value + 1, () => 0UL)),
            RaftMessage.Discover m => fingerprint.AddWord(16UL).AddWord(m.IsBlank).Add(m.ListedMembers).Add(m.Reached),
            RaftMessage.DiscoverReply m => fingerprint.AddWord(17UL).AddStartId(m.StartId).AddWord(m.IsBlank).Add(m.ListedMembers)
                .Add(m.FirstConfiguration),
            RaftMessage.SenderRejected m => fingerprint.AddWord(18UL).AddWord((long)m.Cause).Add(m.Subject),
            RaftMessage.Forward m => fingerprint.AddWord(12UL)
                .AddOrdered(m.Proposals, static (builder, proposal) => builder.AddRequestId(proposal.Request)),
            RaftMessage.ForwardReply m => fingerprint.AddWord(13UL).AddRequestId(m.Request).AddWord(GetNumber(m.Outcome)),
        };
    }

    private static FingerprintBuilder Add(this FingerprintBuilder fingerprint, LeaseReport? leases) =>
        leases is var (all, withReads) ? fingerprint.AddWord(all.Ticks).AddWord(withReads.Ticks) : fingerprint;

    private static FingerprintBuilder Add(this FingerprintBuilder fingerprint, AppendResult result) => result switch
    {
        AppendResult.Success success => fingerprint.AddWord(1UL).AddWord(success.MatchIndex.Value),
        AppendResult.Overloaded overloaded => fingerprint.AddWord(2UL).AddWord(overloaded.MatchIndex.Value),
        AppendResult.Conflict conflict => fingerprint.AddWord(3UL).AddPosition(conflict.Hint),
        AppendResult.NeverJoined => fingerprint.AddWord(4UL),
        AppendResult.StaleTerm => fingerprint.AddWord(5UL),
        AppendResult.Received => fingerprint.AddWord(6UL),
    };

    private static ulong GetNumber(RequestOutcome outcome) => outcome switch
    {
        RequestOutcome.Done => 1,
        RequestOutcome.NotLeader => 2,
        RequestOutcome.Busy => 3,
        RequestOutcome.Unknown => 4,
        RequestOutcome.Rejected => 5,
    };
}
