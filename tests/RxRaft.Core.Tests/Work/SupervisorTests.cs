using static RxRaft.SupervisorEffect;
using static RxRaft.SupervisorInput;

namespace RxRaft.Tests;

/// <summary>Times are milliseconds. The work has started at 0, with the token 1.</summary>
public sealed class SupervisorTests
{
    private static readonly Failed Failure = new("TimeoutException");

    private readonly ReducerRun<Supervisor, SupervisorInput, SupervisorEffect> run = new(new(), new Tick());

    public SupervisorTests() => run.Given(new Granted(1));

    private int Failures => run.State.FailureCount;

    [Fact]
    public void Backoffs_double_up_to_ten_seconds()
    {
        foreach (var restart in new[] { 1_000, 3_000, 7_000, 15_000, 25_000, 35_000 })
        {
            run.Given(Failure);
            Assert.Equal([(restart, Start)], run.WaitUntil(restart));
        }
    }

    [Fact]
    public void Progress_ends_the_streak_and_its_backoff()
    {
        FailAt(0, 1_000, 3_000, 7_000);
        run.WaitUntil(15_000);

        run.Given(new Progressed(), Failure);

        Assert.Equal((1, (16_000.0, Start)), (Failures, Assert.Single(run.WaitUntil(16_000))));
    }

    [Theory]
    [InlineData(179_999, 2), InlineData(180_000, 1)]
    public void Run_of_three_minutes_is_the_progress_of_work_that_reports_nothing(int length, int failures)
    {
        FailAt(0, 1_000 + length);

        Assert.Equal(failures, Failures);
    }

    [Fact]
    public void Length_of_a_run_means_nothing_once_the_work_has_reported_progress()
    {
        run.Given(new Progressed());

        FailAt(0, 3_600_000, 7_200_000);

        Assert.Equal(3, Failures);
    }

    [Theory]
    [InlineData(2, 600, false), InlineData(9, 29, false), InlineData(3, 30, true)]
    public void Alarm_needs_three_failures_that_span_half_a_minute(int count, int seconds, bool isNeeded) =>
        Assert.Equal(isNeeded, FailureStreak.NeedsAlarm(count, TimeSpan.FromSeconds(seconds)));

    [Fact]
    public void Next_owner_waits_for_the_rest_of_the_backoff_and_continues_the_streak()
    {
        run.Given(new Granted(2, new(Failures: 3, TimeSpan.FromSeconds(2))), new Interrupted());
        Assert.Equal([(2_000, Start)], run.WaitUntil(60_000));

        run.Given(Failure);

        Assert.Equal((4, (68_000.0, Start)), (Failures, Assert.Single(run.WaitUntil(70_000))));
    }

    [Theory]
    [InlineData(1, 2), InlineData(2, 0)]
    public void Streak_outlasts_a_lease_only_under_the_same_token(long token, int failures)
    {
        FailAt(0, 1_000);

        run.Given(new Withdrawn(), new Granted(token));

        Assert.Equal(failures, Failures);
    }

    [Fact]
    public void Aborted_run_is_cancelled_counts_once_and_starts_again_after_its_backoff()
    {
        Assert.Equal([Cancel], run.When(new Aborted("a progress timeout")));

        run.Given(new Progressed(), Failure);

        Assert.Equal((1, (1_000.0, Start)), (Failures, Assert.Single(run.WaitUntil(5_000))));
    }

    [Fact]
    public void Next_run_waits_for_the_cancelled_one_however_that_ends()
    {
        Assert.Equal([Cancel], run.When(new Granted(2)));
        Assert.Empty(run.WaitUntil(60_000));
        Assert.Equal((true, 1L), (run.State.IsStuck, (long)run.State.ActiveToken));

        Assert.Equal([Start], run.When(Failure));
        Assert.Equal((false, 2L), (run.State.IsStuck, (long)run.State.ActiveToken));
    }

    [Fact]
    public void End_of_the_lease_ends_a_backoff()
    {
        run.Given(Failure, new Withdrawn());

        Assert.IsType<WorkPhase.Idle>(run.State.Phase);
        Assert.Empty(run.WaitUntil(60_000));
    }

    [Fact]
    public void Work_that_has_returned_runs_again_only_with_another_token()
    {
        run.Given(new Returned(), new Withdrawn());

        Assert.Empty(run.When(new Granted(1)));
        Assert.Equal([Cancel, Start], run.When(new Granted(2)));
    }

    [Fact]
    public void Work_that_has_returned_is_cancelled_with_its_lease_and_is_not_awaited()
    {
        run.Given(new Returned());

        Assert.Equal([Cancel], run.When(new Withdrawn()));
        Assert.IsType<WorkPhase.Idle>(run.State.Phase);
    }

    [Fact]
    public void Work_that_has_found_its_lease_over_runs_again_with_the_same_token()
    {
        run.Given(new Interrupted(), new Withdrawn());

        Assert.Equal([Start], run.When(new Granted(1)));
    }

    private void FailAt(params double[] times)
    {
        foreach (var time in times)
        {
            run.WaitUntil(time);
            Assert.IsType<WorkPhase.Running>(run.State.Phase);
            run.Given(Failure);
        }
    }
}
