namespace RxRaft.Tests;

/// <summary>When parts and feature levels become active, and what a client is told until then.</summary>
public sealed class FeatureLevelsTests
{
    private const int EnoughHeartbeats = 8;

    private static readonly PartLevel Locks = new("locks", 1), Settings = new("settings", 1);

    private readonly NodeState leader = Given.EstablishedLeader();

    [Fact]
    public void New_cluster_activates_the_common_parts_with_its_first_entry()
    {
        var candidate = AddParts(Given.Candidate(), Locks, Settings).WithMember(S3, info => info with { Parts = [Settings] });

        Assert.Equal([Settings], candidate.Receive(S2, Messages.VoteGranted(4)).State.Configuration.Metadata.Parts);
    }

    [Fact]
    public void Part_keeps_its_number_when_its_level_rises()
    {
        var first = AddParts(leader, Locks, Settings).RunHeartbeats(EnoughHeartbeats);
        var newLocks = Locks with { FeatureLevel = 3 };

        var metadata = AddParts(first, Settings, newLocks).RunHeartbeats(EnoughHeartbeats).Configuration.Metadata;

        Assert.Equal([newLocks, Settings], metadata.Parts);
        Assert.Equal(2, metadata.UpgradeCount);
    }

    [Theory]
    [InlineData("silent")]
    [InlineData("blocked")]
    [InlineData("behind")]
    public void Nothing_is_activated_while_a_member_does_not_apply_the_log(string problem)
    {
        var waiting = AddParts(leader, Locks).RunHeartbeats(20, reply => problem switch
        {
            "silent" => null,
            "blocked" => reply.WithLoad(StateMachineLoad.Blocked),
            _ => reply with { Applied = default },
        });

        Assert.Empty(waiting.Configuration.Metadata.Parts);
        Assert.IsType<RequestOutcome.Busy>(FeatureLevels.RefuseInactivePart(waiting, Locks.Name));
        Assert.Equal([Locks], waiting.RunHeartbeats(EnoughHeartbeats).Configuration.Metadata.Parts);
    }

    [Theory]
    [InlineData(false, null, "missing at S3")]
    [InlineData(true, 1, "FeatureLevelLimit of S3")]
    public void Rejection_names_the_member_that_holds_a_part_back(bool hasPart, int? limit, string text)
    {
        var waiting = AddParts(leader, Locks)
            .WithMember(S3, info => info with { Parts = hasPart ? [Locks] : [], FeatureLevelLimit = limit })
            .RunHeartbeats(EnoughHeartbeats);

        Assert.Empty(waiting.Configuration.Metadata.Parts);
        Assert.Contains(text, Assert.IsType<RequestOutcome.Rejected>(FeatureLevels.RefuseInactivePart(waiting, Locks.Name)).Reason);
    }

    [Theory]
    [InlineData(2, null, "1 of 3 nodes cannot apply level 3 yet: upgrade S3")]
    [InlineData(3, 2, "held back by the FeatureLevelLimit of S3")]
    [InlineData(3, 3, "it will be when all members run")]
    public void Node_says_why_a_level_is_not_active(int maxOfS3, int? limitOfS3, string text)
    {
        var upgraded = ChangeAll(leader, info => info with { MaxFeatureLevel = 3 })
            .WithMember(S3, info => info with { MaxFeatureLevel = maxOfS3, FeatureLevelLimit = limitOfS3 });

        Assert.Contains(text, FeatureLevels.DescribeInactive(upgraded, 3));
    }

    [Theory]
    [InlineData(2, true, true)]
    [InlineData(1, true, false)]
    [InlineData(2, false, false)]
    public void New_voter_must_support_all_that_is_active(int level, bool hasPart, bool isAdded)
    {
        var upgraded = ChangeAll(leader, info => info with { MaxFeatureLevel = 2, Parts = [Locks] })
            .RunHeartbeats(EnoughHeartbeats)
            .WithMember(S4, info => info with { MaxFeatureLevel = level, Parts = hasPart ? [Locks] : [] });

        var after = upgraded.ChangeMembership(new MembershipChange.Add(S4)).State.RunHeartbeats(EnoughHeartbeats);

        Assert.Equal(isAdded, after.Configuration.IsVoter(S4));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Cluster_has_only_parts_if_all_members_say_so(bool ofS3)
    {
        var started = ChangeAll(leader, info => info with { Parts = [Locks], HasOnlyParts = true })
            .WithMember(S3, info => info with { HasOnlyParts = ofS3 });

        Assert.Equal(ofS3, started.RunHeartbeats(EnoughHeartbeats).Configuration.Metadata.HasOnlyParts);
    }

    [Theory]
    [InlineData("a", true)]
    [InlineData("az-09", true)]
    [InlineData("abcdefghijklmnopqrstuvwx", true)]
    [InlineData("abcdefghijklmnopqrstuvwxy", false)]
    [InlineData("", false)]
    [InlineData("Locks", false)]
    [InlineData("a/b", false)]
    [InlineData("a~", false)]
    public void Name_of_a_part_has_up_to_24_lowercase_letters_digits_and_hyphens(string name, bool isValid) =>
        Assert.Equal(isValid, PartLevel.IsValidName(name));

    [Theory]
    [InlineData(1, "held back by the FeatureLevelLimit of S3")]
    [InlineData(2, "it will be when all members run")]
    public void Limit_is_named_for_a_part_only_if_the_main_level_has_reached_it(int limitOfS3, string text)
    {
        var upgraded = AddParts(leader, Locks with { FeatureLevel = 3 })
            .WithMember(S3, info => info with { FeatureLevelLimit = limitOfS3 });

        Assert.Contains(text, FeatureLevels.DescribeInactive(upgraded, 3, Locks.Name));
    }

    private static NodeState AddParts(NodeState state, params PartLevel[] parts) => ChangeAll(state, info => info with { Parts = parts });

    private static NodeState ChangeAll(NodeState state, Func<NodeInfo, NodeInfo> change) =>
        state.WithMember(S1, change).WithMember(S2, change).WithMember(S3, change);
}
