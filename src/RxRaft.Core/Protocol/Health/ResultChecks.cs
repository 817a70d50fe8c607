using System.Collections.Generic;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Protocol;

/// <summary>While voters run different builds, lets a result leave only when a quorum has computed the same one.</summary>
/// <remarks>
/// §2.1. The node whose clients wait asks the voters for their digests, one round at a time. Both sides store an equal digest
/// before they rely on it. So no quorum can later replay that command with another result. A different result stops no node by itself:
/// <see cref="StateChecks"/> decides that.
/// </remarks>
internal static class ResultChecks
{
    /// <summary>Records the node's own build.</summary>
    public static Transition OnStart(NodeState state, uint build) =>
        CompareBuilds(state.WithInfo(state.Identity.Info with { Build = build })).ToTransition();

    /// <summary>Notices new builds and voters, and repeats a request that has no reply.</summary>
    /// <remarks>A round needs no deadline of its own, because every node takes a step at least once in an election timeout.</remarks>
    public static Transition AfterStep(NodeState state, NodeState before)
    {
        if (state.Identity.Info.IsContradicted && !state.HasAlarm(AlarmKind.ApplyStopped))
            state = state.WithInfo(state.Identity.Info with { IsContradicted = false });

        var isKnown = ReferenceEquals(state.Identity.Stored, before.Identity.Stored)
            && ReferenceEquals(state.Configuration, before.Configuration);
        var noted = isKnown ? state.ToTransition() : ShareWithRestartedPeers(CompareBuilds(state), before);
        return state.StateCheck.Round is { } round && state.Now - round.LastRequest >= state.Options.HeartbeatInterval
            ? noted.Then(SendRequests, round).Then(EndRoundIfDecided)
            : noted;
    }

    /// <summary>Tells the other members if the node has stopped because of its data.</summary>
    /// <remarks>It still votes. A node without a digest of the same commands could otherwise serve alone, by the same rule.</remarks>
    public static Transition OnApplyStopped(NodeState state, Input.ApplyStopped stopped) =>
        (stopped.IsContradicted || state.StateCheck.IsOutvoted) && state.Identity.Info.Build != 0
            ? Discovery.Announce(state.WithInfo(state.Identity.Info with { IsContradicted = true }))
            : state.ToTransition();

    /// <summary>Starts a round.</summary>
    public static Transition OnResultsHeld(NodeState state, IReadOnlyList<ResultDigest> results) =>
        SendRequests(state, new(results, Start: state.Now)).Then(EndRoundIfDecided);

    /// <summary>Passes a request to the state machine. A follower commits its entries, instead of waiting for the next heartbeat.</summary>
    /// <remarks>§3.5: if two logs contain an entry with the same index and term, they are identical up to it.</remarks>
    public static Transition OnCompareResults(NodeState state, NodeId peer, CompareResults request)
    {
        var read = new Transition(state, Seq1<Effect>(new Effect.ReadResults(peer, request.Results)), []);
        var hasEntries = state.Role is Role.Follower && state.Log.Contains(request.Committed);
        return hasEntries ? read.Then(Commitment.OnLeaderCommit, request.Committed.Index) : read;
    }

    /// <summary>Replies to a request.</summary>
    public static Transition OnResultsRead(NodeState state, Input.ResultsRead read) => state
        .Send(read.Peer, new CompareResultsReply(state.CurrentTerm, read.Own))
        .Then(ReportDifference, read.Own, new ResultReply(read.Peer, read.OfPeer));

    /// <summary>Records a reply. One to an earlier request for the same entries is as good.</summary>
    public static Transition OnCompareResultsReply(NodeState state, NodeId voter, CompareResultsReply message)
    {
        if (state.StateCheck.Round is not { } round || HasReplied(round, voter) || !HasSameEntries(round.Results, message.Results))
            return state.WithReason(new Reason.MessageIgnored(voter, message, IgnoreCause.EarlierRound));

        var reply = new ResultReply(voter, message.Results);
        var updated = WithRound(state, round with { Replies = toSeq(round.Replies).Add(reply).ToValueList() });
        return ReportDifference(updated, round.Results, reply).Then(EndRoundIfDecided);
    }

    /// <summary>Sends stored digests to a peer that has restarted, unless it has the build that has computed them.</summary>
    public static Transition OnStoredResultsRead(NodeState state, Input.StoredResultsRead read) => FindBuild(state, read.Peer) == read.Build
        ? state.ToTransition()
        : state.Send(read.Peer, new ShareResults(state.CurrentTerm, read.Build, read.Results));

    /// <summary>Passes the digests of a peer to the replay.</summary>
    public static Transition OnShareResults(NodeState state, ShareResults shared) =>
        new(state, Seq1<Effect>(new Effect.ExpectResults(shared.Build, shared.Results)), []);

    /// <summary>Whether a quorum runs a build. A comparison of the states then keeps what that build has answered.</summary>
    /// <remarks>Two followers may never have exchanged a message. But a voter announces each restart, and so each new build.</remarks>
    public static bool HasQuorum(NodeState state, uint build) => state.Configuration.IsEmpty
        || state.Configuration.GetQuorumValue(voter => FindBuild(state, voter) is not { } known || known == 0 || known == build);

    /// <summary>Returns the build that a node, which may be this one, has last announced; null if it has not.</summary>
    public static uint? FindBuild(NodeState state, NodeId node) => (state.FindInfo(node).Case as NodeInfo)?.Build;

    /// <summary>Returns the command at an index; null if the log does not have it.</summary>
    public static Payload.Command? FindCommand(NodeState state, LogIndex index) =>
        index > state.Log.Base.Index && index <= state.Log.LastIndex ? state.Log[index].Payload as Payload.Command : null;

    private static NodeState CompareBuilds(NodeState state)
    {
        var own = state.Identity.Info.Build;
        var differ = own != 0 && state.GetOtherVoters().Exists(voter => FindBuild(state, voter) is { } build and not 0 && build != own);
        var isRefuted = !state.Configuration.IsEmpty && !state.Configuration.GetQuorumValue(voter =>
            state.FindInfo(voter).Case is not NodeInfo { IsContradicted: true } info || info.Build != own);
        var check = state.StateCheck;
        return differ == check.BuildsDiffer && isRefuted == check.IsBuildRefuted
            ? state
            : state with { StateCheck = check with { BuildsDiffer = differ, IsBuildRefuted = isRefuted } };
    }

    /// <remarks>
    /// With equal builds, a node answers before the others have applied the command. If they restart with a new build just then, only this
    /// node knows the result. They cannot apply it before an election, so the digest usually arrives in time.
    /// </remarks>
    private static Transition ShareWithRestartedPeers(NodeState state, NodeState before)
    {
        var restarted = toSeq(state.Configuration.MemberSet.Remove(state.Self)).Filter(HasRestarted);
        var cluster = state.Configuration.Metadata.Identity;
        return new(state, restarted.Map(Effect (peer) => new Effect.ReadStoredResults(peer, cluster, state.Log.LastIndex)).Strict(), []);

        bool HasRestarted(NodeId peer) => state.FindInfo(peer).Case is NodeInfo { Build: not 0 } info
            && (info.StartCount > 1 || info.Build != state.Identity.Info.Build)     // a new member replays the log too
            && !before.FindInfo(peer).Exists(known => known.StartId == info.StartId);
    }

    private static Transition SendRequests(NodeState state, ResultRound round)
    {
        var request = new CompareResults(state.CurrentTerm, state.Log.PositionAt(state.CommitIndex), round.Results);
        var requested = WithRound(state, round with { LastRequest = state.Now }).ToTransition();
        return FindAwaitedVoters(state, round).Fold(requested, (transition, voter) => transition.Send(voter, request));
    }

    private static Transition EndRoundIfDecided(NodeState state)
    {
        var round = state.StateCheck.Round!;
        Seq<LogIndex> unconfirmed = [], contradicted = [];
        var mayEnd = !AwaitsReplies(state, round);
        for (var position = 0; position < round.Results.Count; position++)
        {
            if (IsConfirmed(state, round, position)) continue;
            if (!mayEnd) return state.ToTransition();

            if (IsContradicted(round, position)) contradicted = contradicted.Add(round.Results[position].Index);
            else unconfirmed = unconfirmed.Add(round.Results[position].Index);
        }

        var release = new Effect.ReleaseResults(unconfirmed.ToValueList(), contradicted.ToValueList());
        var ended = new Transition(WithRound(state, null), Seq1<Effect>(release), []);
        return contradicted.IsEmpty ? ended : ended.Then(StateChecks.OnResultWithheld, contradicted.Last);
    }

    /// <summary>A voter that is away must not delay the results that the others have confirmed. Without a quorum, none can leave.</summary>
    private static bool AwaitsReplies(NodeState state, ResultRound round)
    {
        var awaited = FindAwaitedVoters(state, round);
        var hasQuorum = state.Configuration.GetQuorumValue(voter => !awaited.Exists(other => other == voter));
        return !hasQuorum || (!awaited.IsEmpty && state.Now - round.Start < state.Options.MaxElectionTimeout);
    }

    private static Seq<NodeId> FindAwaitedVoters(NodeState state, ResultRound round) =>
        state.GetOtherVoters().Filter(voter => !CannotCompare(state, voter) && !HasReplied(round, voter)).Strict();

    private static bool IsConfirmed(NodeState state, ResultRound round, int position) => state.Configuration.GetQuorumValue(
        static (voter, at) => voter == at.State.Self
            || FindReply(at.Round, voter)?.Results[at.Position] == at.Round.Results[at.Position] || CannotCompare(at.State, voter),
        (State: state, Round: round, Position: position));

    /// <summary>Such a voter counts as agreeing, because a cluster must also work beside nodes of RxRaft 0.1.0.</summary>
    private static bool CannotCompare(NodeState state, NodeId voter) =>
        state.FindInfo(voter).Case is NodeInfo { Build: 0, LibraryLevel: LibraryLevels.First };

    private static bool IsContradicted(ResultRound round, int position) =>
        round.Replies.Exists(reply => reply.Results[position].Contradicts(round.Results[position]));

    private static bool HasReplied(ResultRound round, NodeId voter) => FindReply(round, voter) is not null;

    private static ResultReply? FindReply(ResultRound round, NodeId voter)
    {
        for (var i = 0; i < round.Replies.Count; i++)
            if (round.Replies[i].Voter == voter) return round.Replies[i];
        return null;
    }

    private static bool HasSameEntries(IReadOnlyList<ResultDigest> own, IReadOnlyList<ResultDigest> other)
    {
        if (own.Count != other.Count) return false;

        for (var i = 0; i < own.Count; i++)
            if (own[i].Index != other[i].Index) return false;
        return true;
    }

    private static Transition ReportDifference(NodeState state, IReadOnlyList<ResultDigest> own, ResultReply other)
    {
        Seq<LogIndex> different = [];
        for (var i = 0; i < own.Count; i++)
            if (own[i].Contradicts(other.Results[i])) different = different.Add(own[i].Index);
        if (different.IsEmpty) return state.ToTransition();

        var builds = $"{DescribeBuild(state, state.Self)} and {DescribeBuild(state, other.Voter)}";
        var command = CommandText.Describe(different.Head, FindCommand(state, different.Head));
        var description = $"{command} has different results at {builds}";
        return StateChecks.OnDifferentResults(state, new(description, different.Last));
    }

    private static string DescribeBuild(NodeState state, NodeId node) =>
        TextFormat.Invariant($"{node} (build {FindBuild(state, node):x8})");

    private static NodeState WithRound(NodeState state, ResultRound? round) =>
        state with { StateCheck = state.StateCheck with { Round = round } };
}
