using System.Linq;
using static RxRaft.Coordination.WorkerInput;

namespace RxRaft.Coordination;

/// <summary>A process with one member, which has one work. It has joined, and owns nothing yet. Times are milliseconds.</summary>
public sealed class WorkerScheduleTests
{
    private static readonly Guid Member = new(1, 0, 0, new byte[8]), Second = new(2, 0, 0, new byte[8]);
    private static readonly LeaseId Lease = new(Guid.Empty, 1);
    private static readonly ExecutionKey Run = new(Member, Work: 1, Partition: 0);
    private static readonly Assignment Owned = new(Number: 0, Token: 7, FirstToken: 7);
    private static readonly Assignment Revoked = Owned with { Revocation = Revocation.Rebalance };
    private static readonly Obstacle Timeout = new("timed out", IsRefusal: false);

    private readonly ReducerRun<WorkerSchedule, WorkerInput, WorkerEffect> run = new(new(), new Tick());

    public WorkerScheduleTests() => run.Given(
        new Joined(Member, "g", "", Partitions: 2), new WorkAdded(Member, Work: 1), new LeaseHeld(1, Lease), new Assigned(1, []),
        new ReportApplied(1, default));

    [Fact]
    public void Members_are_announced_only_when_the_process_can_observe_its_assignments()
    {
        Assert.Contains(new WorkerEffect.HoldLease(2), run.When(new LeaseLost(1, "test")));
        Assert.Equal([new WorkerEffect.Observe(2, Lease)], run.When(new LeaseHeld(2, Lease)));

        Assert.True(Assert.Single(GetReport(new Assigned(2, [])).Members).HasWork);
    }

    [Fact]
    public void Changes_during_a_report_go_into_one_further_report()
    {
        run.Given(new Joined(Second, "h", "", Partitions: 1));

        Assert.Empty(run.When(new WorkAdded(Second, Work: 2)));
        Assert.Equal([new WorkerEffect.EndWork(1)], run.When(new WorkRemoved(Member, Work: 1)));

        Assert.Equal([false, true], GetReport(new ReportApplied(2, default)).Members.AsEnumerable().Select(member => member.HasWork));
    }

    [Fact]
    public void Healthy_work_causes_no_report()
    {
        Assert.IsType<WorkerEffect.Start>(Assert.Single(run.When(Assign(Owned))));

        Assert.Empty(run.When(new RunChanged(Run, new SupervisorInput.Progressed())));
        Assert.Equal(MonotonicTime.Never, run.State.Deadline);
    }

    [Fact]
    public void Partition_is_released_only_when_its_run_has_ended()
    {
        run.Given(Assign(Owned));

        Assert.DoesNotContain(GetReport(Assign(Revoked)).Partitions, partition => partition.IsReleased);
        run.Given(new ReportApplied(2, default));

        Assert.True(Assert.Single(GetReport(new RunChanged(Run, new SupervisorInput.Interrupted())).Partitions).IsReleased);
    }

    [Fact]
    public void Partition_has_made_progress_only_when_each_of_its_works_has()
    {
        run.Given(new WorkAdded(Member, Work: 2), new ReportApplied(2, default));
        run.Given(Assign(Owned with { History = new(Failures: 3, Delay: default) }));

        Assert.False(Assert.Single(GetReport(new RunChanged(Run, new SupervisorInput.Progressed())).Partitions).HasProgress);
        run.Given(new ReportApplied(3, default));

        var second = new RunChanged(Run with { Work = 2 }, new SupervisorInput.Progressed());
        Assert.True(Assert.Single(GetReport(second).Partitions).HasProgress);
    }

    [Fact]
    public void Report_that_fails_is_repeated_after_half_a_second_and_logged_once()
    {
        run.Given(new Joined(Second, "h", "", Partitions: 1));

        Assert.IsType<WorkerEffect.Log>(Assert.Single(run.When(new ReportFailed(2, Timeout))));
        var (time, repeated) = Assert.Single(run.WaitUntil(1_000));

        Assert.Equal((500, Second), (time, Assert.Single(((WorkerEffect.Report)repeated).Members).Member.Id));
        Assert.Empty(run.When(new ReportFailed(3, Timeout)));
    }

    [Fact]
    public void Member_that_leaves_after_a_loss_ends_at_once_and_is_reported_under_the_next_lease()
    {
        run.Given(new LeaseLost(1, "test"));

        Assert.Contains(new WorkerEffect.EndMember(Member, TimeSpan.Zero), run.When(new LeaveRequested(Member)));

        run.Given(new LeaseHeld(2, Lease));
        Assert.True(Assert.Single(GetReport(new Assigned(2, [])).Members).HasLeft);
    }

    [Fact]
    public void Process_whose_last_member_has_left_opens_no_further_lease()
    {
        run.Given(new LeaveRequested(Member), new ReportApplied(2, default));

        Assert.Empty(run.When(new LeaseLost(1, "test")).OfType<WorkerEffect.HoldLease>());
    }

    [Fact]
    public void Join_is_logged_only_for_the_first_report_of_a_member()
    {
        run.Given(new Joined(Second, "h", "", Partitions: 1));
        Assert.Equal([new WorkerEffect.Log(WorkerNotice.Joined, "h", $"{Second}")], run.When(new ReportApplied(2, default)));

        run.Given(new WorkAdded(Second, Work: 2));

        Assert.Empty(run.When(new ReportApplied(3, default)));
    }

    [Fact]
    public void Refused_member_tries_again_after_three_seconds_and_logs_only_the_first_refusal()
    {
        var refusals = Prelude.Array(new MemberRefusal(Second, "full"));
        run.Given(new Joined(Second, "h", "", Partitions: 1));
        Assert.Equal([new WorkerEffect.Log(WorkerNotice.JoinRefused, "h", "full")], run.When(new ReportApplied(2, refusals)));

        Assert.True(run.WaitUntil(5_000) is [(3_000, WorkerEffect.Report)]);
        Assert.Empty(run.When(new ReportApplied(3, refusals)));
    }

    [Fact]
    public void Failed_observation_is_logged_only_for_the_current_lease()
    {
        run.Given(new LeaseLost(1, "test"), new LeaseHeld(2, Lease));

        Assert.Empty(run.When(new ObservationFailed(1, Timeout)));
        Assert.Equal([new WorkerEffect.Log(WorkerNotice.JoinDelayed, Group: "", "timed out")], run.When(new ObservationFailed(2, Timeout)));
    }

    [Fact]
    public void Inputs_of_an_earlier_lease_start_nothing()
    {
        run.Given(new LeaseLost(1, "test"), new LeaseHeld(2, Lease), new Assigned(2, []));

        Assert.Empty(run.When(Assign(Owned)));
    }

    [Fact]
    public void Longest_texts_are_spread_over_commands_that_fit()
    {
        var text = new string('<', 256);
        run.Given([.. Enumerable.Range(2, 2_000).Select(number => new Joined(new(number, 0, 0, new byte[8]), text, text, 4_096))]);

        var report = GetReport(new ReportApplied(2, default));

        var command = new WorkerCommand.Report(Lease, long.MaxValue, ulong.MaxValue, report.Members, report.Partitions);
        var bytes = WorkerStateMachine.Instance.CommandSerializer.ToBytes(command).Length;
        Assert.InRange(bytes, 400_000, new Limits().MaxCommandBytes / 2);
    }

    private static Assigned Assign(Assignment assignment) => new(Epoch: 1, [new(Member, MemberStanding.Ready, [assignment])]);

    private WorkerEffect.Report GetReport(WorkerInput input) => Assert.Single(run.When(input).OfType<WorkerEffect.Report>());
}
