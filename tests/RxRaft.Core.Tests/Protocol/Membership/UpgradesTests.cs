using static RxRaft.Tests.Releases;

namespace RxRaft.Tests;

/// <summary>A level rises only if <c>UpgradeState</c> has worked in every program, and on the final state.</summary>
public sealed class UpgradesTests
{
    private static readonly Seq<Proposal> Command = Seq1(new Proposal(new Payload.Command(Samples.Request(1), 0, new byte[1])));

    private readonly NodeState deployed = Given.EstablishedLeader().Deploy(MainUpTo(2));

    private NodeState InFinalDryRun => deployed.RunHeartbeats(EnoughHeartbeats);

    [Theory]
    [InlineData(UpgradeDryRunResult.None)]
    [InlineData(UpgradeDryRunResult.Failed)]
    public void Commands_do_not_wait_before_every_member_has_passed_its_dry_run(UpgradeDryRunResult ofS3)
    {
        var waiting = deployed.WithMember(S3, info => info with { UpgradeDryRun = ofS3 }).RunUpgrade();

        Assert.Equal((1, true), (GetLevel(waiting), TakesCommands(waiting)));
    }

    [Fact]
    public void Neither_a_command_nor_a_timer_changes_the_state_during_the_final_dry_run()
    {
        var leader = InFinalDryRun;

        var afterTimer = leader.Process(new Input.TimersDue(leader.CurrentTerm, leader.LastApplied, Command)).State;

        Assert.False(TakesCommands(leader));
        Assert.Equal(leader.LastLog, afterTimer.LastLog);
    }

    [Theory]
    [InlineData(null, 2)]
    [InlineData("it throws", 1)]
    public void Final_dry_run_decides_and_commands_continue(string? problem, int level)
    {
        var after = InFinalDryRun.TryUpgrade(problem).State.RunHeartbeats(EnoughHeartbeats);

        Assert.Equal((level, true), (GetLevel(after), TakesCommands(after)));
        Assert.Equal(problem is not null, after.HasAlarm(AlarmKind.UpgradeFailed));
    }

    [Fact]
    public void Dry_run_of_an_earlier_state_does_not_count_as_the_final_one()
    {
        var early = new Input.UpgradeTried(InFinalDryRun.Log.LastIndex.Previous, TimeSpan.Zero, None);

        Assert.Equal(1, GetLevel(InFinalDryRun.Process(early).State));
    }

    [Fact]
    public void Member_that_is_rolled_back_during_the_final_dry_run_keeps_the_level_down() =>
        Assert.Equal(1, GetLevel(InFinalDryRun.WithMember(S3, info => info with { StateMachines = [MainUpTo(1)] }).TryUpgrade().State));

    [Fact]
    public void Level_rises_although_commands_keep_arriving()
    {
        var leader = deployed;
        for (var i = 0; i < EnoughHeartbeats; i++) leader = leader.Process(new Input.Propose(Command)).State.RunHeartbeats(1);

        Assert.Equal(2, GetLevel(leader.TryUpgrade().State));
    }

    [Fact]
    public void Final_dry_run_that_hangs_delays_commands_only_once()
    {
        var late = InFinalDryRun.RunHeartbeats(100);

        Assert.Equal(InFinalDryRun.LastLog, late.LastLog);
        Assert.True(TakesCommands(late));
        Assert.Equal(1, GetLevel(late.TryUpgrade().State));
    }

    [Fact]
    public void Request_of_an_operator_is_done_as_soon_as_the_level_has_risen()
    {
        var risen = RequestUpgrade(deployed.WithHoldAtS3()).State.RunHeartbeats(EnoughHeartbeats).TryUpgrade().State;

        var next = risen.Persisted().State.AcknowledgedBy(S2).AcknowledgedBy(S3).TickAtDeadline();

        Assert.Equal(2, GetLevel(next.State));
        next.Answer<RequestOutcome.Done>();
    }

    [Fact]
    public void Request_of_an_operator_is_rejected_at_its_deadline_if_a_dry_run_is_missing()
    {
        var leader = RequestUpgrade(deployed.WithMember(S3, info => info with { UpgradeDryRun = UpgradeDryRunResult.None })).State;
        var deadline = leader.GetLeaderRole().Requests.Upgrade!.Deadline;
        while (leader.Now + leader.Options.HeartbeatInterval < deadline) leader = leader.RunHeartbeats(1);

        Assert.Equal(RejectionCause.UnsupportedFeatureLevel, leader.TickAtDeadline().Answer<RequestOutcome.Rejected>().Cause);
    }

    [Fact]
    public void Second_request_of_an_operator_is_rejected()
    {
        var second = RequestUpgrade(RequestUpgrade(deployed).State);

        Assert.Equal(RejectionCause.ChangeInProgress, second.Answer<RequestOutcome.Rejected>().Cause);
    }

    private static Transition RequestUpgrade(NodeState leader) => leader.Process(new Input.FinishUpgrade(Samples.Request(2)));

    private static int GetLevel(NodeState state) => state.Configuration.Metadata.FeatureLevel;

    private static bool TakesCommands(NodeState state) => state.Process(new Input.Propose(Command)).State.LastLog != state.LastLog;
}
