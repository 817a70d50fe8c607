using System.Linq;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>S1 holds the results of two commands, and asks the other voters for theirs.</summary>
public class ResultChecksTests
{
    private static readonly ResultDigest[] Own = Results(7, 8);

    [Fact]
    public void Node_asks_all_other_voters_and_releases_nothing_yet()
    {
        var step = Hold(CreateFollower());

        Assert.Equal([S2, S3], step.ReceiversOf<CompareResults>());
        Assert.Null(FindRelease(step));
    }

    [Fact]
    public void One_equal_reply_of_two_releases_the_results()
    {
        var release = FindRelease(Reply(Hold(CreateFollower()).State, S3, Own));

        Assert.Empty(release!.Unconfirmed.Concat(release.Contradicted));
    }

    [Fact]
    public void Each_result_may_have_another_quorum()
    {
        var first = Reply(Hold(CreateFollower()).State, S2, Results(7, 9));
        Assert.Null(FindRelease(first));

        var release = FindRelease(Reply(first.State, S3, Results(9, 8)));

        Assert.Empty(release!.Unconfirmed.Concat(release.Contradicted));
    }

    [Fact]
    public void Result_without_a_quorum_is_contradicted_only_if_a_voter_has_another_one()
    {
        var replies = Results(ResultDigest.Unknown, 9);

        var release = FindRelease(Reply(Reply(Hold(CreateFollower()).State, S2, replies).State, S3, replies));

        Assert.Equal([Own[0].Index], release!.Unconfirmed);
        Assert.Equal([Own[1].Index], release.Contradicted);
    }

    [Fact]
    public void Second_reply_of_the_same_voter_is_ignored()
    {
        var first = Reply(Hold(CreateFollower()).State, S2, Results(9, 9));

        Assert.Single(Reply(first.State, S2, Results(9, 9)).State.StateCheck.Round!.Replies);
    }

    [Fact]
    public void Reply_for_other_entries_confirms_nothing() =>
        Assert.Null(FindRelease(Reply(Hold(CreateFollower()).State, S2, [new(new(1), 7), new(new(3), 8)])));

    [Fact]
    public void Request_is_repeated_after_a_heartbeat_interval_for_the_voters_without_a_reply()
    {
        var waiting = Reply(Hold(CreateFollower()).State, S2, Results(9, 9)).State;

        var step = (waiting with { Now = waiting.Now + waiting.Options.HeartbeatInterval }).Process(new Input.ResultDiffers("any input"));

        Assert.Equal([S3], step.ReceiversOf<CompareResults>());
    }

    [Fact]
    public void Voter_of_the_first_release_is_not_asked_and_counts_as_agreeing()
    {
        var step = Hold(WithPeer(CreateFollower(), S3, info => info with { Build = 0, LibraryLevel = LibraryLevels.First }));

        Assert.DoesNotContain(S3, step.ReceiversOf<CompareResults>());
        Assert.NotNull(FindRelease(step));
    }

    [Theory]
    [InlineData(1u, false), InlineData(0u, false), InlineData(2u, true)]
    public void Results_are_held_only_while_a_voter_has_another_build(uint build, bool holds)
    {
        var node = WithPeer(WithPeer(CreateFollower(), S2, info => info with { Build = 1 }), S3, info => info with { Build = build });

        var step = ResultChecks.OnStart(node, build: 1).State.Receive(S2, Messages.Heartbeat(3, commit: 2) with { PrevLog = node.LastLog });

        Assert.Equal(holds, step.Effects.OfType<Effect.Apply>().Single().HoldsResults);
    }

    [Theory]
    [InlineData(1UL, 2UL), InlineData(2UL, 0UL)]
    public void Request_commits_the_entries_only_if_the_log_has_the_same_ones(ulong term, ulong commitIndex)
    {
        var node = CreateFollower();

        var step = node.Receive(S3, new CompareResults(node.CurrentTerm, new(new(term), new(2)), Own));

        Assert.Equal(new LogIndex(commitIndex), step.State.CommitIndex);
        Assert.IsType<Effect.ReadResults>(step.Effects.Last);
    }

    private static ResultDigest[] Results(uint first, uint second) => [new(new(1), first), new(new(2), second)];

    private static NodeState CreateFollower()
    {
        var node = Given.Follower().Receive(S2, Messages.Heartbeat(3, commit: 0) with { Entries = Logs.Entries(after: 0, 1, 1) }).State;
        return Seq(S2, S3).Fold(node.Persisted().State, (state, peer) => WithPeer(state, peer, info => info with { Build = 2 }));
    }

    private static NodeState WithPeer(NodeState node, NodeId peer, Func<NodeInfo, NodeInfo> change)
    {
        var info = change(node.FindInfo(peer).IfNone(() => FoundedCluster.GetInfo(peer, node.Options)));
        return node.WithStored(node.Identity.Stored with { Peers = node.Identity.Stored.Peers.AddOrUpdate(peer, info) });
    }

    private static Transition Hold(NodeState node) => node.Process(new Input.ResultsHeld(Own));

    private static Transition Reply(NodeState node, NodeId voter, ResultDigest[] results) =>
        node.Receive(voter, new CompareResultsReply(node.CurrentTerm, results));

    private static Effect.ReleaseResults? FindRelease(Transition step) => step.Effects.OfType<Effect.ReleaseResults>().SingleOrDefault();
}
