using static RxRaft.Tests.Releases;

namespace RxRaft.Tests;

/// <summary>When state machines and feature levels become active, and what a client is told until then.</summary>
public sealed class FeatureLevelsTests
{
    private static readonly StateMachineSupport Main = MainUpTo(1), Locks = LocksUpTo(1) with { IsRequested = true };
    private static readonly StateMachineSupport Settings = Locks with { Name = "settings" };

    private readonly NodeState leader = Given.EstablishedLeader();

    [Fact]
    public void New_cluster_activates_the_common_state_machines_with_its_first_entry()
    {
        var candidate = Given.Candidate().Deploy(Main, Locks, Settings).WithMember(S3, info => info with { StateMachines = [Settings] });

        var first = candidate.Receive(S2, Messages.VoteGranted(4)).State.Configuration.Metadata;

        Assert.Equal(new("settings", 1), Assert.Single(first.ActiveMachines));
    }

    [Fact]
    public void Change_of_members_waits_for_the_first_entry_of_a_new_cluster()
    {
        var elected = Given.Candidate().Deploy().Receive(S2, Messages.VoteGranted(4)).State;

        var waiting = elected.ChangeMembership(new MembershipChange.AddLearner(S4)).State;

        Assert.Equal(elected.LastLog, waiting.LastLog);
        Assert.Contains(S4, waiting.RunHeartbeats(EnoughHeartbeats).Configuration.Members);
    }

    [Fact]
    public void New_cluster_begins_at_the_lowest_level_of_its_program_if_upgrades_are_held()
    {
        var candidate = Given.Candidate().Deploy(MainUpTo(4) with { MinFeatureLevel = 3 }).WithHoldAtS3();

        Assert.Equal(3, candidate.Receive(S2, Messages.VoteGranted(4)).State.Configuration.Metadata.FeatureLevel);
    }

    [Theory]
    [InlineData(2, false, 2)]
    [InlineData(1, false, 1)]
    [InlineData(3, true, 1)]
    [InlineData(4, false, 3)]
    public void Leader_activates_the_levels_that_all_members_allow(int maxOfS3, bool holds, int expected)
    {
        var upgraded = leader.Deploy(Main, Locks).RunUpgrade().Deploy(MainUpTo(3), LocksUpTo(3))
            .WithMember(S3, info => info with { StateMachines = [MainUpTo(maxOfS3), LocksUpTo(maxOfS3)], HoldUpgrades = holds });

        var metadata = upgraded.RunUpgrade().Configuration.Metadata;

        Assert.Equal((expected, expected), (metadata.FeatureLevel, metadata.GetFeatureLevel(Locks.Name)));
    }

    [Fact]
    public void State_machine_keeps_its_number_when_its_level_rises()
    {
        var first = leader.Deploy(Main, Locks, Settings).RunUpgrade();

        var metadata = first.Deploy(Main, Settings, LocksUpTo(3)).RunUpgrade().Configuration.Metadata;

        Assert.Equal([new("locks", 3), new("settings", 1)], metadata.StateMachines);
        Assert.Equal(2, metadata.UpgradeCount);
    }

    [Fact]
    public void State_machine_becomes_active_at_its_first_use_even_if_a_member_is_down()
    {
        var unused = leader.Deploy(Main, LocksUpTo(1), Settings with { IsRequested = false }).RunUpgrade();

        var used = unused.Process(new Input.StateMachineRequested(Locks.Name)).State.RunHeartbeats(EnoughHeartbeats, _ => null);

        Assert.IsType<RequestOutcome.Busy>(UpgradeText.RefuseInactiveMachine(unused, Locks.Name));
        Assert.Empty(unused.Configuration.Metadata.StateMachines);
        Assert.Equal([new("locks", 1)], used.Configuration.Metadata.StateMachines);
    }

    [Theory]
    [InlineData(false, UpgradeDryRunResult.Failed)]
    [InlineData(true, UpgradeDryRunResult.Passed)]
    public void Canary_does_not_hold_back_a_state_machine_that_the_previous_release_has(bool holds, UpgradeDryRunResult dryRun)
    {
        var mixed = leader.Deploy(Main, Locks)
            .WithMember(S3, info => info with { StateMachines = [MainUpTo(2), Locks], HoldUpgrades = holds, UpgradeDryRun = dryRun });

        Assert.IsType<RequestOutcome.Busy>(UpgradeText.RefuseInactiveMachine(mixed, Locks.Name));
        Assert.Equal([new("locks", 1)], mixed.RunUpgrade().Configuration.Metadata.StateMachines);
    }

    [Fact]
    public void Status_tells_a_rollback_that_came_too_late_from_a_rollout()
    {
        var deployed = leader.Deploy(MainUpTo(2));

        Assert.StartsWith("Upgrade in progress", DescribeRollback(deployed));
        Assert.StartsWith("No rollback is possible: S3", DescribeRollback(deployed.RunUpgrade()));

        static string DescribeRollback(NodeState state) =>
            (string)UpgradeText.DescribeProgress(state.WithMember(S3, info => info with { StateMachines = [Main] }));
    }

    [Theory]
    [InlineData("silent")]
    [InlineData("blocked")]
    [InlineData("behind")]
    public void No_level_rises_while_a_member_does_not_apply_the_log(string problem)
    {
        var waiting = leader.Deploy(MainUpTo(2)).RunHeartbeats(EnoughHeartbeats, reply => problem switch
        {
            "silent" => null,
            "blocked" => reply.WithLoad(StateMachineLoad.Blocked),
            _ => reply with { Applied = default },
        });

        Assert.Equal(1, waiting.TryUpgrade().State.Configuration.Metadata.FeatureLevel);
        Assert.Equal(2, waiting.RunUpgrade().Configuration.Metadata.FeatureLevel);
    }

    [Theory]
    [InlineData(false, false, UpgradeDryRunResult.None, "missing at S3")]
    [InlineData(true, true, UpgradeDryRunResult.Passed, "HoldUpgrades at S3")]
    [InlineData(true, false, UpgradeDryRunResult.Failed, "UpgradeState fails at S3")]
    public void Rejection_names_the_member_that_holds_a_state_machine_back(
        bool hasNamed, bool holds, UpgradeDryRunResult dryRun, string text)
    {
        var waiting = leader.Deploy(Main, Locks)
            .WithMember(S3, info => info with
            {
                StateMachines = hasNamed ? info.StateMachines : [Main],
                HoldUpgrades = holds,
                UpgradeDryRun = dryRun,
            })
            .RunUpgrade();

        Assert.Empty(waiting.Configuration.Metadata.StateMachines);
        Assert.Contains(text, Assert.IsType<RequestOutcome.Rejected>(UpgradeText.RefuseInactiveMachine(waiting, Locks.Name)).Reason);
    }

    [Theory]
    [InlineData(2, false, "1 of 3 nodes cannot apply level 3 yet: upgrade S3")]
    [InlineData(3, true, "held back by HoldUpgrades at S3")]
    [InlineData(3, false, "it will be when all members run")]
    public void Node_says_why_a_level_is_not_active(int maxOfS3, bool holds, string text)
    {
        var upgraded = leader.Deploy(MainUpTo(3), LocksUpTo(3))
            .WithMember(S3, info => info with { StateMachines = [MainUpTo(maxOfS3), LocksUpTo(maxOfS3)], HoldUpgrades = holds });

        Assert.Contains(text, UpgradeText.DescribeInactiveLevel(upgraded, 3, StateMachineLevel.Main));
        Assert.Contains(text, UpgradeText.DescribeInactiveLevel(upgraded, 3, Locks.Name));
    }

    [Theory]
    [InlineData(2, true, true)]
    [InlineData(1, true, false)]
    [InlineData(2, false, false)]
    public void New_voter_must_support_all_that_is_active(int level, bool hasNamed, bool isAdded)
    {
        var upgraded = leader.Deploy(MainUpTo(2), Locks).RunUpgrade()
            .WithMember(S4, info => info with { StateMachines = hasNamed ? [MainUpTo(level), Locks] : [MainUpTo(level)] });

        var after = upgraded.ChangeMembership(new MembershipChange.Add(S4)).State.RunHeartbeats(2 * EnoughHeartbeats);

        Assert.Equal(isAdded, after.Configuration.IsVoter(S4));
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
    public void Name_of_a_state_machine_has_up_to_24_lowercase_letters_digits_and_hyphens(string name, bool isValid) =>
        Assert.Equal(isValid, StateMachineLevel.IsValidName(name));
}
