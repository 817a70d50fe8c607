using System.Linq;

namespace RxRaft.Tests;

public sealed class FailureToleranceTests
{
    [Theory]
    [InlineData("1", "", 0, 0)]
    [InlineData("12", "", 0, 0)]
    [InlineData("123", "3", 0, 1)]
    [InlineData("123", "123", 0, 1)]
    [InlineData("1234", "", 1, 1)]
    [InlineData("12345", "5", 1, 2)]
    [InlineData("123", "4", 1, 1)]              // a learner
    [InlineData("123 12345", "", 1, 1)]
    [InlineData("123 12345", "5", 1, 1)]
    [InlineData("123 12345", "45", 0, 1)]
    [InlineData("12345 123", "3", 0, 1)]
    public void Tolerance_is_that_of_the_weaker_group_of_voters(string groups, string silent, int current, int max)
    {
        var tolerance = Create(groups, silent, VoterProblem.Silent);

        Assert.Equal((current, max), (tolerance.Current, tolerance.Max));
    }

    [Theory]
    [InlineData("123", "", VoterProblem.Silent, true)]
    [InlineData("123", "1", VoterProblem.Silent, true)]
    [InlineData("123", "2", VoterProblem.Silent, false)]
    [InlineData("123", "2", VoterProblem.Stalled, false)]
    [InlineData("123", "123", VoterProblem.Stalled, true)]
    [InlineData("123", "12", VoterProblem.ShortOfSpace, true)]
    [InlineData("123", "12", VoterProblem.Damaged, true)]
    [InlineData("123", "12", VoterProblem.Stopping, false)]
    [InlineData("12", "", VoterProblem.Silent, false)]
    [InlineData("234", "2", VoterProblem.Silent, true)]
    [InlineData("12345 123", "3", VoterProblem.Behind, false)]
    public void First_node_may_stop_if_the_others_are_a_quorum(string groups, string unavailable, VoterProblem problem, bool mayStop) =>
        Assert.Equal(mayStop, Create(groups, unavailable, problem).FindObstacleToStop(new(1)) is null);

    [Fact]
    public void Missing_link_costs_one_voter_and_none_if_its_other_end_has_failed()
    {
        var (s2, s3) = (new NodeId(2), new NodeId(3));
        var all = Create("12345", "", VoterProblem.Silent);

        Assert.Equal(1, all.WithMissingLinks(s2, NodeSet.Of(s3)).WithMissingLinks(s3, NodeSet.Of(s2)).Current);
        Assert.Equal(1, all.WithProblem(s3, VoterProblem.Silent).WithMissingLinks(s2, NodeSet.Of(s3)).Current);
    }

    [Theory]
    [InlineData("", VoterProblem.Silent, "can tolerate 2 more failures")]
    [InlineData("5", VoterProblem.Behind, "can tolerate 1 more failure, although its size allows 2: S5 is behind")]
    [InlineData("45", VoterProblem.Behind, "can tolerate no more failures, although its size allows 2: S4 is behind, S5 is behind")]
    [InlineData("5", VoterProblem.Silent, "run 'rxraft remove': taking it out of Peers does not remove it")]
    [InlineData("5", VoterProblem.Rejected, "Run 'rxraft replace' for a voter with another disk")]
    public void Description_has_the_number_the_causes_and_the_remedy(string unavailable, VoterProblem problem, string ending) =>
        Assert.EndsWith(ending, Create("12345", unavailable, problem).Describe());

    private static FailureTolerance Create(string groups, string unavailable, VoterProblem problem) => Parse(unavailable).Fold(
        new FailureTolerance(toSeq(groups.Split(' ')).Map(Parse).Strict(), []), (tolerance, node) => tolerance.WithProblem(node, problem));

    private static Set<Ascending<NodeId>, NodeId> Parse(string digits) =>
        NodeSet.From(digits.Select(digit => new NodeId((ulong)(digit - '0'))));
}
