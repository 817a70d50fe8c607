using System.Linq;

namespace RxRaft.Tests;

/// <summary>§4.1, §4.3: which member lists are valid. RxRaft.Tests checks the same lists for transport and storage.</summary>
public class ConfigurationFactoryTests
{
    [Theory]
    [MemberData(nameof(InvalidConfigurations.All), MemberType = typeof(InvalidConfigurations))]
    public void Invalid_member_lists_are_rejected(
        string voters, string newVoters, string learners, string problem) =>
        Assert.Equal(problem, newVoters == ""
            ? ConfigurationFactory.CreateSimple(Ids(voters), Ids(learners))
            : ConfigurationFactory.CreateJoint(Ids(voters), Ids(newVoters), Ids(learners)));

    [Fact]
    public void Joint_configuration_without_new_voters_is_rejected() => Assert.Equal(
        "Old voters S2 S3, new voters none: a joint configuration needs at least one of each",
        ConfigurationFactory.CreateJoint(Ids("2 3"), [], []));

    [Fact]
    public void Select_on_the_members_calls_its_function_in_the_order_of_the_ids()
    {
        var calls = "";

        _ = ClusterConfiguration.Of(1, 2, 3).Members.Select(id => calls += id).ToList();

        Assert.Equal("S1S2S3", calls);
    }

    [Fact]
    public void Every_member_is_either_a_voter_or_a_learner()
    {
        var simple = ClusterConfiguration.OfNodes([S3, S1], learners: [S2]);
        ClusterConfiguration joint = new ClusterConfiguration.Joint(NodeSet.Of(S1, S2), NodeSet.Of(S2, S3), Learners: NodeSet.Of(S1, S4));

        Assert.Equal("[S1, S3] [S2] [[S1, S3]]", $"{simple.Voters} {simple.Learners} {simple.VoterGroups}");
        Assert.Equal("[S1, S2, S3] [S4] [[S1, S2], [S2, S3]]", $"{joint.Voters} {joint.Learners} {joint.VoterGroups}");
    }

    [Fact]
    public void Replacements_with_the_same_members_are_equal()
    {
        var change = new MembershipChange.Replace([S1, S2], [S3]);

        Assert.Equal(change, change with { Voters = [S2, S1, S2] });
        Assert.NotEqual(change, change with { Learners = [S4] });
    }

    [Fact]
    public void Valid_member_lists_become_a_configuration()
    {
        Assert.Equal(ClusterConfiguration.Empty, ConfigurationFactory.CreateSimple([], []));
        Assert.Equal(new ClusterConfiguration.Simple(NodeSet.Of(S1, S3), NodeSet.Empty), ConfigurationFactory.CreateSimple(Ids("3 1"), []));
        Assert.Equal(WithLearners(2, S3, S4), ConfigurationFactory.CreateSimple(Ids("2 1"), Ids("4 3")));
        Assert.Equal(
            new ClusterConfiguration.Joint(NodeSet.Of(S1, S2), NodeSet.Of(S2, S3), NodeSet.Of(S1, S4)),
            ConfigurationFactory.CreateJoint(Ids("1 2"), Ids("2 3"), Ids("1 4")));
    }

    [Fact]
    public void Membership_change_names_the_nodes_that_become_members()
    {
        Assert.Equal(Seq1(S4), new MembershipChange.Add(S4).NamedMembers);
        Assert.Equal(Seq1(S4), new MembershipChange.AddLearner(S4).NamedMembers);
        Assert.Equal(Seq<NodeId>(), new MembershipChange.Remove(S4).NamedMembers);
        Assert.Equal(Seq(S1, S2, S3), new MembershipChange.Replace(Set(S1, S2), Set(S3)).NamedMembers);
    }

    private static Seq<NodeId> Ids(string ids) =>
        toSeq(ids.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(id => new NodeId(ulong.Parse(id, null))).ToArray());
}
