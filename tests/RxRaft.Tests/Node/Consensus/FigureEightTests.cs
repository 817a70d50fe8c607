using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using static RxRaft.Tests.FigureEight;

namespace RxRaft.Tests;

/// <summary>
/// §3.6.2, Figure 3.7 (Figure 8 of the paper): "a leader cannot determine commitment using log entries from older terms".
/// </summary>
public sealed class FigureEightTests
{
    public static TheoryData<ulong> Seeds => [.. Enumerable.Range(1, 10).Select(seed => (ulong)seed)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Uncommitted_entry_of_an_older_term_on_a_majority_can_be_overwritten(ulong seed)
    {
        using var figure = new FigureEight(seed, Raft.Step);

        RunStepsAToC(figure);

        figure.RunStepD();
        Assert.Equal(["1 3 5", "1 3 5", "1 3 5", "1 3 5", "1 3 5"], figure.Logs);
        Assert.Equal((S5, 5ul), figure.Leader);
        Assert.Null(figure.Cluster.Violation);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Entry_of_an_older_term_is_committed_by_an_entry_of_the_current_term(ulong seed)
    {
        using var figure = new FigureEight(seed, Raft.Step);
        var rejections = new List<(NodeId Voter, VoteRejectionCause Cause)>();
        using var subscription = figure.Cluster.Events.OfType<SimulationEvent.Stepped>().Subscribe(stepped => rejections.AddRange(
            stepped.Transition.Reasons.OfType<Reason.PreVoteRejected>().Where(reason => reason.Candidate == S5)
                .Select(reason => (stepped.Node, reason.Cause))));

        RunStepsAToC(figure);

        figure.RunStepE();
        Assert.Equal(["1 2 4", "1 2 4", "1 2 4", "1", "1 3"], figure.Logs);
        Assert.Equal((S1, 4ul), figure.Leader);
        Assert.Equal(3ul, figure.CommitIndex);                          // includes index 2

        rejections.Clear();
        figure.CampaignWithS5();
        Assert.Empty(figure.Cluster.NodesInLeaderRole);
        Assert.Equal(
            [S2, S3],
            rejections.Where(rejection => rejection.Cause is VoteRejectionCause.LogBehind)
                .Select(rejection => rejection.Voter).Distinct().Order());

        figure.Cluster.Network.HealAll();
        figure.Cluster.RunUntil(cluster => cluster.Leader is not null && figure.CommitIndex > 3, TimeSpan.FromSeconds(10));
        Assert.Contains(figure.Leader.Leader, new[] { S2, S3 });
        Assert.StartsWith("1 2 4", figure.Logs[(int)figure.Leader.Leader.Value - 1], StringComparison.Ordinal);
    }

    [Fact]
    public void Leader_that_commits_entries_of_any_term_is_detected()
    {
        using var figure = new FigureEight(seed: 1, Defects.CommitEntriesOfAnyTerm);
        figure.RunStepA();
        figure.RunStepB();

        figure.RunStepC();
        Assert.Equal(2ul, figure.CommitIndex);
        Assert.Equal("Leader Completeness", Assert.Throws<PropertyViolationException>(figure.RunStepD).Property);
    }

    private static void RunStepsAToC(FigureEight figure)
    {
        figure.RunStepA();
        Assert.Equal(["1 2", "1 2", "1", "1", "1"], figure.Logs);
        Assert.Equal((S1, 2ul), figure.Leader);

        figure.RunStepB();
        Assert.Equal(["1 2", "1 2", "1", "1", "1 3"], figure.Logs);
        Assert.Equal((S5, 3ul), figure.Leader);

        figure.RunStepC();
        Assert.Equal(["1 2 4", "1 2", "1 2", "1", "1 3"], figure.Logs);
        Assert.Equal((S1, 4ul), figure.Leader);
        Assert.Equal(1ul, figure.CommitIndex);                          // not index 2, although it is on a majority
    }
}
