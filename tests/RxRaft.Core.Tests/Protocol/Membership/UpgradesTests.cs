using static RxRaft.Tests.Releases;

namespace RxRaft.Tests;

/// <summary>A level rises only if <c>UpgradeState</c> has worked in every program, and on the final state.</summary>
public sealed class UpgradesTests
{
    private static readonly Seq<Proposal> Command = Seq1(new Proposal(new Payload.Command(Samples.Request(1), 0, new byte[1])));

    private readonly NodeState deployed = Given.EstablishedLeader().Deploy(MainUpTo(2));

    private NodeState InFinalTrial => deployed.RunHeartbeats(EnoughHeartbeats);

    [Theory]
    [InlineData(UpgradeTrialResult.None)]
    [InlineData(UpgradeTrialResult.Failed)]
    public void Commands_do_not_wait_before_every_member_has_passed_its_trial(UpgradeTrialResult ofS3)
    {
        var waiting = deployed.WithMember(S3, info => info with { UpgradeTrial = ofS3 }).RunUpgrade();

        Assert.Equal((1, true), (GetLevel(waiting), TakesCommands(waiting)));
    }

    [Fact]
    public void Neither_a_command_nor_a_timer_changes_the_state_during_the_final_trial()
    {
        var leader = InFinalTrial;

        var afterTimer = leader.Process(new Input.TimersDue(leader.CurrentTerm, leader.LastApplied, Command)).State;

        Assert.False(TakesCommands(leader));
        Assert.Equal(leader.LastLog, afterTimer.LastLog);
    }

    [Theory]
    [InlineData(null, 2)]
    [InlineData("it throws", 1)]
    public void Final_trial_decides_and_commands_continue(string? problem, int level)
    {
        var after = InFinalTrial.TryUpgrade(problem).State.RunHeartbeats(EnoughHeartbeats);

        Assert.Equal((level, true), (GetLevel(after), TakesCommands(after)));
        Assert.Equal(problem is not null, after.HasAlarm(AlarmKind.UpgradeFailed));
    }

    [Fact]
    public void Trial_of_an_earlier_state_does_not_count_as_the_final_one()
    {
        var early = new Input.UpgradeTried(InFinalTrial.Log.LastIndex.Previous, TimeSpan.Zero, None);

        Assert.Equal(1, GetLevel(InFinalTrial.Process(early).State));
    }

    [Fact]
    public void Member_that_is_rolled_back_during_the_final_trial_keeps_the_level_down() =>
        Assert.Equal(1, GetLevel(InFinalTrial.WithMember(S3, info => info with { Parts = [MainUpTo(1)] }).TryUpgrade().State));

    [Fact]
    public void Final_trial_that_hangs_delays_commands_only_once()
    {
        var late = InFinalTrial.RunHeartbeats(100);

        Assert.Equal(InFinalTrial.LastLog, late.LastLog);
        Assert.True(TakesCommands(late));
        Assert.Equal(1, GetLevel(late.TryUpgrade().State));
    }

    private static int GetLevel(NodeState state) => state.Configuration.Metadata.FeatureLevel;

    private static bool TakesCommands(NodeState state) => state.Process(new Input.Propose(Command)).State.LastLog != state.LastLog;
}
