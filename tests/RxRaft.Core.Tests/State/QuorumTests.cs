using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Tests;

/// <summary>§3.4, §4.3: majorities, compared with a brute-force count over all sets of voters.</summary>
public class QuorumTests
{
    [Fact]
    public void Duplicate_voter_is_rejected()
    {
        var exception = Assert.Throws<ArgumentException>(() => ClusterConfiguration.Of(1, 2, 1));

        Assert.Equal(
            ("voters", "The voters contain S1 twice: each node must have its own id (Parameter 'voters')"),
            (exception.ParamName, exception.Message));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 2)]
    [InlineData(3, 2)]
    [InlineData(4, 3)]
    [InlineData(5, 3)]
    [InlineData(6, 4)]
    [InlineData(7, 4)]
    public void Majority_is_more_than_half_of_the_voters(int voters, int majority) =>
        Assert.Equal(majority, Quorum.Majority(voters));

    [Theory, MemberData(nameof(Sizes))]
    public void Vote_result_equals_brute_force_for_all_votes(int size)
    {
        var voters = Nodes(size);

        foreach (var votes in GetAllVotes(voters))
            Assert.Equal(CountByBruteForce([voters], votes), ClusterOf(size).CountVotes(ToMap(votes)));
    }

    [Fact]
    public void Joint_vote_result_equals_brute_force_for_all_voter_sets_and_votes()
    {
        var subsets = GetSubsets(Nodes(4)).Where(set => set.Length > 0).ToArray();

        foreach (var old in subsets)
            foreach (var @new in subsets)
                foreach (var votes in GetAllVotes(Nodes(4)))
                    Assert.Equal(CountByBruteForce([old, @new], votes), Joint(old, @new).CountVotes(ToMap(votes)));
    }

    [Fact]
    public void Votes_of_learners_and_unknown_nodes_are_not_counted()
    {
        var votes = NodeMap.Of((S1, true), (S4, true), (S5, true), (S9, true));

        Assert.Equal(VoteResult.Pending, WithLearners(3, S4, S5).CountVotes(votes));
    }

    [Theory, MemberData(nameof(Sizes))]
    public void Quorum_value_is_the_largest_value_that_a_quorum_has_reached(int size)
    {
        var voters = Nodes(size);

        foreach (var values in GetAllValues(size, upTo: size <= 5 ? 3ul : 2ul))
            Assert.Equal(CountByBruteForce([voters], values), ClusterOf(size).GetQuorumValue(voter => values[voter.Value - 1]));
    }

    [Fact]
    public void Joint_quorum_value_must_be_reached_by_both_voter_sets()
    {
        var subsets = GetSubsets(Nodes(4)).Where(set => set.Length > 0).ToArray();

        foreach (var old in subsets)
            foreach (var @new in subsets)
                foreach (var values in GetAllValues(size: 4, upTo: 2))
                    Assert.Equal(CountByBruteForce([old, @new], values), Joint(old, @new).GetQuorumValue(voter => values[voter.Value - 1]));
    }

    [Theory, MemberData(nameof(Sizes))]
    public void Two_quorums_always_share_a_voter(int size)
    {
        var quorums = GetSubsets(Nodes(size)).Where(set => Wins(ClusterOf(size), set)).ToArray();

        Assert.NotEmpty(quorums);
        Assert.All(quorums, one => Assert.All(quorums, two => Assert.NotEmpty(one.Intersect(two))));
    }

    [Fact]
    public void Joint_quorum_shares_a_voter_with_every_quorum_of_both_voter_sets()
    {
        ClusterConfiguration old = ClusterConfiguration.Of(1, 2, 3), @new = ClusterConfiguration.Of(3, 4, 5);
        var joint = Joint([S1, S2, S3], [S3, S4, S5]);
        var all = GetSubsets(Nodes(5)).ToArray();

        var jointQuorums = all.Where(set => Wins(joint, set)).ToArray();
        var simpleQuorums = all.Where(set => Wins(old, set) || Wins(@new, set)).ToArray();

        Assert.NotEmpty(jointQuorums);
        Assert.All(jointQuorums, joint => Assert.All(simpleQuorums, simple => Assert.NotEmpty(joint.Intersect(simple))));
    }

    public static TheoryData<int> Sizes => [1, 2, 3, 4, 5, 6, 7];

    private static bool Wins(ClusterConfiguration configuration, NodeId[] voters) =>
        configuration.CountVotes(NodeMap.From(voters.Select(voter => (voter, true)))) == VoteResult.Won;

    private static VoteResult CountByBruteForce(NodeId[][] sides, (NodeId Voter, bool? Vote)[] votes)
    {
        bool Majority(Func<bool?, bool> counts) => sides.All(side =>
            2 * votes.Count(ballot => side.Contains(ballot.Voter) && counts(ballot.Vote)) > side.Length);

        return Majority(vote => vote == true) ? VoteResult.Won
             : Majority(vote => vote != false) ? VoteResult.Pending      // the missing votes can still decide
             : VoteResult.Lost;
    }

    private static ulong CountByBruteForce(NodeId[][] sides, ulong[] values) =>
        values.Append(0ul).Where(value => sides.All(side =>
            2 * side.Count(voter => values[voter.Value - 1] >= value) > side.Length)).Max();

    private static NodeId[] Nodes(int size) => [.. Enumerable.Range(1, size).Select(id => new NodeId((ulong)id))];

    private static IEnumerable<NodeId[]> GetSubsets(NodeId[] nodes) =>
        Enumerable.Range(0, 1 << nodes.Length).Select(bits => nodes.Where((_, i) => (bits >> i & 1) == 1).ToArray());

    private static IEnumerable<(NodeId, bool?)[]> GetAllVotes(NodeId[] voters) =>
        voters.Aggregate<NodeId, IEnumerable<(NodeId, bool?)[]>>([[]], (all, voter) =>
        [
            .. from votes in all
               from vote in new bool?[] { null, true, false }
               select votes.Append((voter, vote)).ToArray(),
        ]);

    private static IEnumerable<ulong[]> GetAllValues(int size, ulong upTo) =>
        Enumerable.Range(0, size).Aggregate<int, IEnumerable<ulong[]>>([[]], (all, _) =>
        [
            .. from values in all
               from value in Enumerable.Range(0, (int)upTo + 1)
               select values.Append((ulong)value).ToArray(),
        ]);

    private static Map<Ascending<NodeId>, NodeId, bool> ToMap((NodeId Voter, bool? Vote)[] votes) =>
        NodeMap.From(votes.Where(ballot => ballot.Vote is not null).Select(ballot => (ballot.Voter, ballot.Vote == true)));
}
