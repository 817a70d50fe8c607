namespace RxRaft.Verification.ModelChecking;

/// <summary>Adds the state of a node to a fingerprint: everything except its settings.</summary>
internal static class NodeFingerprint
{
    /// <summary>Adds a node and its disks.</summary>
    /// <param name="fingerprint">The fingerprint to add to.</param>
    /// <param name="state">A state from <see cref="ClockAbstraction.Normalize(NodeState)"/>.</param>
    /// <param name="disks">What the node can restart with.</param>
    public static FingerprintBuilder Add(this FingerprintBuilder fingerprint, NodeState state, NodeDisks disks) => fingerprint
        .AddNode(state.Self).AddWord(state.CurrentTerm.Value).AddNode(state.VotedFor).Add(state.Log)
        .AddWord(state.CommitIndex.Value).AddWord(state.LastApplied.Value).AddWord(state.DurableIndex.Value)
        .Add(state.Role)
        .AddWord(state.LastLeaderTerm.Value).AddWord(state.LastLeaderRound.Value).AddWord(state.Round.Value)
        .Add(state.Compaction).AddWord(state.AppliedSize - state.Compaction.SizeAtSnapshot).Add(state.ForwardedRequests)
        .AddNode(state.Failover.LostLeader).AddWord(state.Failover.DelaysLease)
        .AddWord(state.Role is Role.PreCandidate { IsEarly: true } or Role.Candidate { IsEarly: true })
        .Add(state.Identity)
        .Add(disks.Current).AddOrdered(disks.Removed, static (builder, disk) => builder.Add(disk));

    public static FingerprintBuilder Add(this FingerprintBuilder fingerprint, RaftLog log) => fingerprint
        .Add(log.Snapshot).AddPosition(log.Base)
        .AddOrdered(toSeq(log.EntriesAfter(log.Base.Index)), static (builder, entry) => builder.Add(entry));

    public static FingerprintBuilder Add(this FingerprintBuilder fingerprint, LogEntry entry) =>
        fingerprint.AddPosition(entry.Position).Add(entry.Payload);

    public static FingerprintBuilder Add(this FingerprintBuilder fingerprint, ClusterConfiguration configuration)
    {
        fingerprint.Add(configuration.Metadata);
        return configuration switch
        {
            ClusterConfiguration.Simple simple => fingerprint.AddWord(1UL).Add(simple.Voters).Add(simple.Learners),
            ClusterConfiguration.Joint joint => fingerprint.AddWord(2UL).Add(joint.OldVoters).Add(joint.NewVoters).Add(joint.Learners),
        };
    }

    public static FingerprintBuilder Add(this FingerprintBuilder fingerprint, Snapshot snapshot) =>
        fingerprint.AddPosition(snapshot.LastIncluded).Add(snapshot.Configuration).AddWord(snapshot.Size);

    public static FingerprintBuilder Add(this FingerprintBuilder fingerprint, Set<Ascending<NodeId>, NodeId> nodes) =>
        fingerprint.AddUnordered(nodes, static (builder, node) => builder.AddNode(node));

    private static FingerprintBuilder Add(this FingerprintBuilder fingerprint, PersistentState disk) =>
        fingerprint.AddWord(disk.CurrentTerm.Value).AddNode(disk.VotedFor).Add(disk.Log).Add(disk.Metadata);

    private static FingerprintBuilder Add(this FingerprintBuilder fingerprint, Payload payload) => payload switch
    {
        Payload.Noop => fingerprint.AddWord(1UL),
        Payload.ClockTick(var time) => fingerprint.AddWord(8UL).AddWord(time.Ticks),
        Payload.CheckState => fingerprint.AddWord(5UL),
        Payload.Command command => fingerprint.AddWord(2UL).AddRequestId(command.Request)
            .AddWord(command.FirstUnanswered).AddWord(command.TimeSincePrevious.Ticks).AddBytes(command.Bytes),
        Payload.OpenSession open =>
            fingerprint.AddWord(3UL).AddRequestId(open.Request).AddWord((long)open.MaxSessions).AddWord(open.IsOrdered ? 1UL : 0UL),
        Payload.Configure configure => fingerprint.AddWord(4UL).Add(configure.Configuration),
        _ => throw Unreachable.Case(payload),
    };

    private static FingerprintBuilder Add(this FingerprintBuilder fingerprint, Role role) => role switch
    {
        Role.Follower follower => fingerprint.AddWord(1UL).AddNode(follower.LeaderId),
        Role.PreCandidate preCandidate => fingerprint.AddWord(2UL).AddWord(preCandidate.Round.Value).Add(preCandidate.Votes),
        Role.Candidate candidate => fingerprint.AddWord(3UL).Add(candidate.Votes).AddWord(candidate.RetryDeadline.SinceStart.Ticks)
            .AddWord(candidate.TransferRound.Match(round => round.Value + 1, () => 0UL)),
        Role.Leader leader => fingerprint.AddWord(4UL).AddWord(leader.TermStartIndex.Value)
            .AddUnordered(
                leader.Followers, static (builder, follower) => builder.AddNode(follower.Key).Add(follower.Value))
            .AddUnordered(
                leader.CatchUps, static (builder, each) => builder.AddNode(each.Key).AddWord(each.Value.IsAbandoned))
            .Add(leader.Requests),
    };

    private static FingerprintBuilder Add(this FingerprintBuilder fingerprint, Map<Ascending<NodeId>, NodeId, bool> votes) =>
        fingerprint.AddUnordered(votes, static (builder, vote) => builder.AddNode(vote.Key).AddWord(vote.Value));

    private static FingerprintBuilder Add(this FingerprintBuilder fingerprint, FollowerProgress progress)
    {
        fingerprint.AddWord(progress.LastAnsweredRound.Value).AddWord(progress.MatchIndex.Value);
        return progress switch
        {
            FollowerProgress.Probe probe => fingerprint.AddWord(1UL).AddWord(probe.NextIndex.Value).AddWord(probe.ProbeRound.Value)
                .AddWord(probe.AwaitedCommitIndex.Value),
            FollowerProgress.Replicate replicate => fingerprint.AddWord(2UL).AddWord(replicate.NextIndex.Value)
                .AddOrdered(replicate.InflightAppends, static (builder, sent) => builder.AddWord(sent.LastIndex.Value).AddWord(sent.Size))
                .AddWord(replicate.SentCommitIndex.Value).AddWord(replicate.AwaitedCommitIndex.Value),
            FollowerProgress.Install install => fingerprint.AddWord(3UL).Add(install.Snapshot).AddWord(install.ReceivedBytes)
                .AddWord(install.SentBytes).AddWord(install.HasProgressed)
                .AddWord(install.Window.LastSentRound.Value).AddWord((long)install.Window.Chunks),
            FollowerProgress.Excluded => fingerprint.AddWord(4UL),
        };
    }

    private static FingerprintBuilder Add(this FingerprintBuilder fingerprint, LeaderRequests requests)
    {
        fingerprint.AddOrdered(requests.Reads, static (builder, reads) =>
                builder.AddWord(reads.Round.Value).AddWord(reads.ReadIndex.Value).AddOrdered(reads.Requests, AddReadRequest))
            .AddOrdered(requests.QueuedReads, AddReadRequest).AddWord(requests.LastTransferRound.Value);
        if (requests.Change.Case is PendingMembershipChange change)
            fingerprint.AddWord(1UL).AddRequestId(change.Request).Add(change.Voters).Add(change.Learners)
                .AddWord(change.CheckRound.Value).AddWord(change.RollbackCause.IsSome);
        if (requests.Transfer.Case is PendingTransfer transfer)
            fingerprint.AddWord(2UL).AddRequestId(transfer.Request).AddNode(transfer.Target).AddWord(transfer.IsTargetNotified)
                .AddOrdered(transfer.HeldProposals, static (builder, held) => builder.AddNode(held.From).Add(held.Proposal.Payload));
        return fingerprint;
    }

    private static void AddReadRequest(FingerprintBuilder builder, ReadRequest request) => _ = request switch
    {
        ReadRequest.Local local => builder.AddWord(1UL).AddRequestId(local.Request),
        ReadRequest.Remote remote => builder.AddWord(2UL).AddNode(remote.Follower).AddWord(remote.Round.Value),
    };

    private static FingerprintBuilder Add(this FingerprintBuilder fingerprint, CompactionState compaction)
    {
        if (compaction.SnapshotInProgress.Case is LogPosition lastIncluded) fingerprint.AddWord(1UL).AddPosition(lastIncluded);
        if (compaction.Incoming.Case is IncomingSnapshot incoming)
            fingerprint.AddWord(2UL).Add(incoming.Snapshot).AddWord(incoming.ReceivedBytes);
        return fingerprint;
    }

    private static FingerprintBuilder Add(this FingerprintBuilder fingerprint, ForwardedRequests forwarded)
    {
        if (ReferenceEquals(forwarded, ForwardedRequests.Empty)) return fingerprint.AddWord(0UL);

        fingerprint.AddUnordered(forwarded.Proposals.Keys, static (builder, request) => builder.AddRequestId(request));
        if (forwarded.ActiveReadRound.Case is (Round round, MonotonicTime)) fingerprint.AddWord(1UL).AddWord(round.Value);
        if (forwarded.UnresolvedTransfer.Case is (RequestId request, NodeId target))
            fingerprint.AddWord(2UL).AddRequestId(request).AddNode(target);
        return fingerprint
            .AddOrdered(forwarded.ActiveReads, static (builder, request) => builder.AddRequestId(request))
            .AddOrdered(forwarded.QueuedReads, static (builder, request) => builder.AddRequestId(request))
            .AddOrdered(forwarded.ConfirmedReads, static (builder, reads) =>
                builder.AddWord(reads.Index.Value).AddOrdered(reads.Requests, static (inner, request) => inner.AddRequestId(request)));
    }
}
