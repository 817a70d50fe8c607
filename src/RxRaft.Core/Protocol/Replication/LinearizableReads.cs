using static RxRaft.Protocol.RaftMessage;
using static RxRaft.Protocol.Role;

namespace RxRaft.Protocol;

/// <summary>
/// Linearizable reads without log entries: a read sees everything that was committed when it was requested.
/// </summary>
/// <remarks>
/// §6.4, the ReadIndex algorithm; §6.4.1, leases. Reads that arrive during a round are queued, and all share the next
/// one.
/// </remarks>
internal static class LinearizableReads
{
    /// <summary>Handles reads of local clients. A follower requests the read index from the leader.</summary>
    public static Transition OnRead(NodeState state, Seq<RequestId> requests) => state.Role switch
    {
        Leader when state.IsServicePaused => state.Answer(requests, new RequestOutcome.NotLeader(None)),
        Leader leader => AcceptWithinLimit(state, requests, CountPendingReads(leader), accepted =>
            AddReads(state, leader, accepted.Map(ReadRequest (request) => new ReadRequest.Local(request)).Strict())),
        Follower { LeaderId.IsSome: true } =>
            AcceptWithinLimit(state, requests, CountPendingReads(state.ForwardedRequests), accepted =>
                SendReadIndex(state with
                {
                    ForwardedRequests = state.ForwardedRequests with
                    {
                        QueuedReads = state.ForwardedRequests.QueuedReads.ConcatStrict(accepted),
                    },
                })),
        Follower or PreCandidate or Candidate => state.Answer(requests, new RequestOutcome.NotLeader(state.LeaderId)),
    };

    /// <summary>Handles a follower's request for the read index.</summary>
    /// <param name="state">A node in the request's term, or in a later one.</param>
    /// <returns>A reply, now or when a quorum has answered.</returns>
    public static Transition OnReadIndex(NodeState state, NodeId follower, ReadIndex request) =>
        state.Role is Leader leader && !state.IsServicePaused && CountPendingReads(leader) < state.Options.Limits.MaxPendingReads
            ? AddReads(state, leader, Seq1<ReadRequest>(new ReadRequest.Remote(follower, request.Round)))
            : state.Send(follower, new ReadIndexReply(state.CurrentTerm, request.Round, None));

    /// <summary>Handles the leader's reply: the reads may proceed when the read index is committed here.</summary>
    public static Transition OnReadIndexReply(NodeState state, NodeId from, ReadIndexReply reply)
    {
        var forwarded = state.ForwardedRequests;
        if (!forwarded.ActiveReadRound.Exists(active => active.Round == reply.Round))
            return state.WithReason(new Reason.MessageIgnored(from, reply, IgnoreCause.EarlierRound));

        var remaining = forwarded with { ActiveReadRound = None, ActiveReads = [] };
        var transition = reply.Index.Case is LogIndex index
            ? OnCommitAdvanced(state with
            {
                ForwardedRequests = remaining with
                {
                    ConfirmedReads = forwarded.ConfirmedReads.Add((index, forwarded.ActiveReads)),
                },
            })
            : (state with { ForwardedRequests = remaining })
                .Answer(forwarded.ActiveReads, new RequestOutcome.NotLeader(state.LeaderId));
        return transition.Then(SendReadIndex);
    }

    /// <summary>Serves a follower's reads as soon as their read index is committed here.</summary>
    public static Transition OnCommitAdvanced(NodeState state)
    {
        if (state.ForwardedRequests.ConfirmedReads.IsEmpty) return state.ToTransition();

        var ready = state.ForwardedRequests.ConfirmedReads.Filter(reads => reads.Index <= state.CommitIndex).Strict();
        var waiting = state.ForwardedRequests.ConfirmedReads.Filter(reads => reads.Index > state.CommitIndex).Strict();
        return ready.IsEmpty ? state.ToTransition() : new(
            state with { ForwardedRequests = state.ForwardedRequests with { ConfirmedReads = waiting } },
            ready.Map(Effect (reads) => new Effect.ServeReads(reads.Requests)).Strict(), []);
    }

    /// <summary>Serves the leader's reads as soon as a quorum has answered their round.</summary>
    /// <param name="state">A leader.</param>
    /// <param name="confirmedRound">The latest round that a quorum has answered.</param>
    public static Transition OnRoundConfirmed(NodeState state, Round confirmedRound)
    {
        if (state.Role is not Leader leader || leader.Requests.Reads.IsEmpty) return state.ToTransition();

        var reads = leader.Requests.Reads.Head;
        if (reads.Round > confirmedRound) return state.ToTransition();

        var updated = state with { Role = leader with { Requests = leader.Requests with { Reads = [] } } };
        return CompleteReads(updated, reads.ReadIndex, reads.Requests).Then(StartRoundForQueuedReads);
    }

    /// <summary>Starts a round for the queued reads, unless earlier reads still wait for their round.</summary>
    /// <remarks>
    /// Does nothing before the first entry of the term is committed. Until then, the leader's commit index may be too low
    /// (§6.4).
    /// </remarks>
    public static Transition StartRoundForQueuedReads(NodeState state)
    {
        if (state.Role is not Leader leader || state.CommitIndex < leader.TermStartIndex) return state.ToTransition();
        if (leader.Requests is not { QueuedReads.IsEmpty: false, Reads.IsEmpty: true } leaderRequests)
            return state.ToTransition();

        var reads = new PendingReads(state.Round.Next, state.CommitIndex, leaderRequests.QueuedReads);
        var updated = leader with { Requests = leaderRequests with { QueuedReads = [], Reads = Seq1(reads) } };
        return Replication.StartRoundWithAll(state with { Role = updated });
    }

    /// <summary>Answers a follower's pending reads when its leader is lost or has changed.</summary>
    public static Transition AbandonReads(NodeState state, ForwardedRequests forwarded) =>
        state.Answer(
            forwarded.ActiveReads
                .ConcatStrict(forwarded.QueuedReads)
                .ConcatStrict(forwarded.ConfirmedReads.Bind(reads => reads.Requests)),
            new RequestOutcome.NotLeader(state.LeaderId));

    /// <summary>Answers the pending reads of the leader's own clients when it has stepped down.</summary>
    public static Transition AbandonReads(NodeState state, LeaderRequests leaderRequests) =>
        state.Answer(
            leaderRequests.Reads.Bind(reads => reads.Requests).ConcatStrict(leaderRequests.QueuedReads)
                .Bind(read => read is ReadRequest.Local local ? Seq1(local.Request) : []),
            new RequestOutcome.NotLeader(state.LeaderId));

    /// <summary>
    /// Answers a follower's reads if the leader has not replied within an election timeout. The clients must retry.
    /// </summary>
    public static Transition ExpireForwardedReads(NodeState state) =>
        state.ForwardedRequests.ActiveReadRound.Case is (Round, MonotonicTime deadline) && state.Now >= deadline
            ? (state with { ForwardedRequests = state.ForwardedRequests with { ActiveReadRound = None, ActiveReads = [] } })
                .Answer(state.ForwardedRequests.ActiveReads, new RequestOutcome.NotLeader(state.LeaderId))
                .Then(SendReadIndex)
            : state.ToTransition();

    private static Transition AddReads(NodeState state, Leader leader, Seq<ReadRequest> reads)
    {
        var hasLease = state.Options.UseLeaseReads && state.LeaseEnd.Exists(end => state.Now < end)
                       && state.CommitIndex >= leader.TermStartIndex;
        if (hasLease) return CompleteReads(state, state.CommitIndex, reads);

        var leaderRequests = leader.Requests with { QueuedReads = leader.Requests.QueuedReads.ConcatStrict(reads) };
        return StartRoundForQueuedReads(state with { Role = leader with { Requests = leaderRequests } });
    }

    /// <summary>Serves the reads of local clients, and sends the read index to followers.</summary>
    private static Transition CompleteReads(NodeState state, LogIndex readIndex, Seq<ReadRequest> reads)
    {
        var local = reads.Fold(Seq<RequestId>(), static (found, read) => read is ReadRequest.Local(var id) ? found.AddCompact(id) : found);
        var effects = local.IsEmpty ? Seq<Effect>() : Seq1<Effect>(new Effect.ServeReads(local));
        var completed = reads.Fold(new Transition(state, effects, []), (transition, read) =>
            read is ReadRequest.Remote(var follower, var round)
                ? (transition with { State = Replication.SetAwaitedCommitIndex(transition.State, follower, readIndex) })
                    .Send(follower, new ReadIndexReply(state.CurrentTerm, round, readIndex))
                : transition);
        return local.Count == reads.Count ? completed : completed.Then(Replication.SendPendingEntries);
    }

    private static Transition SendReadIndex(NodeState state)
    {
        if (state.ForwardedRequests is not { QueuedReads.IsEmpty: false, ActiveReadRound.IsNone: true } forwarded)
            return state.ToTransition();
        if (state.LeaderId.Case is not NodeId leader) return state.ToTransition();

        // The round is random, not counted. A counter would start again after a restart, and a late reply to a request
        // from before the restart could then let these reads see too old a state. With a fixed seed, the random numbers
        // start again, too. So the number is combined with the leader's latest round and the current time.
        var (random, randomness) = state.Randomness.Next();
        var round = new Round(Randomness.Combine(
            random, state.LastLeaderRound.Value, (ulong)state.Now.SinceStart.Ticks));
        var deadline = state.Now + state.Options.MaxElectionTimeout;
        return (state with
        {
            Randomness = randomness,
            ForwardedRequests = forwarded with
            {
                ActiveReadRound = (round, deadline),
                ActiveReads = forwarded.QueuedReads,
                QueuedReads = [],
            },
        }).Send(leader, new ReadIndex(state.CurrentTerm, round));
    }

    private static Transition AcceptWithinLimit(
        NodeState state, Seq<RequestId> requests, int pendingCount, Func<Seq<RequestId>, Transition> accept) =>
        AdmissionControl.AcceptWithinLimit(
            state, requests, static request => request, pendingCount,
            (nameof(Limits.MaxPendingReads), state.Options.Limits.MaxPendingReads), accept);

    private static int CountPendingReads(Leader leader) =>
        leader.Requests.QueuedReads.Count + leader.Requests.Reads.Sum(reads => reads.Requests.Count);

    private static int CountPendingReads(ForwardedRequests forwarded) =>
        forwarded.QueuedReads.Count + forwarded.ActiveReads.Count
        + forwarded.ConfirmedReads.Sum(reads => reads.Requests.Count);
}
