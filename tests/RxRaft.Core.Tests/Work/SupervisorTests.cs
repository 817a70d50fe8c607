using static RxRaft.SupervisorEffect;
using static RxRaft.SupervisorInput;

namespace RxRaft.Tests;

/// <summary>Times are milliseconds. The work has started at 0, with the token 1.</summary>
public sealed class SupervisorTests
{
    private static readonly Failed Failure = new("TimeoutException");

    private readonly ReducerRun<Supervisor, SupervisorInput, SupervisorEffect> run = new(new(), new Tick());

    public SupervisorTests() => run.Given(new Granted(1));

    private WorkHealth Health => run.State.Health;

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
    public void Failure_after_a_long_run_begins_with_the_first_backoff_again()
    {
        FailAt(0, 1_000, 3_000, 7_000, 135_000);

        Assert.Equal([(136_000, Start)], run.WaitUntil(136_000));
        Assert.Equal(WorkHealth.Unproven, Health);
    }

    [Fact]
    public void Work_is_failing_when_its_failures_span_ten_seconds()
    {
        FailAt(0, 1_000, 3_000, 7_000);
        Assert.Equal(WorkHealth.Unproven, Health);

        FailAt(15_000);
        Assert.Equal(WorkHealth.Failing, Health);
    }

    [Fact]
    public void Two_isolated_errors_do_not_make_work_failing()
    {
        FailAt(5_000, 65_000);

        Assert.Equal(WorkHealth.Unproven, Health);
    }

    [Theory]
    [InlineData(130_000, 0, true), InlineData(130_000, 30_000, false), InlineData(3_600_000, 0, false)]
    public void Long_runs_are_failing_if_they_end_as_a_timeout_would(int length, int growth, bool isFailing)
    {
        FailAt(length, 2 * length + growth + 1_000, 3 * (length + growth) + 3_000);

        Assert.Equal(isFailing, Health == WorkHealth.Failing);
    }

    [Fact]
    public void Work_that_fails_after_timeouts_must_outlast_them_to_count_as_working()
    {
        FailAt(30_000, 61_000, 93_000);

        run.WaitUntil(136_999);
        Assert.Equal(WorkHealth.Failing, Health);
        run.WaitUntil(137_000);
        Assert.Equal(WorkHealth.Working, Health);
    }

    [Fact]
    public void Work_that_has_failed_elsewhere_is_unproven_for_its_probation()
    {
        run.Given(new Granted(2, Probation: TimeSpan.FromSeconds(20)), new Interrupted());

        run.WaitUntil(19_999);
        Assert.Equal(WorkHealth.Unproven, Health);
        run.WaitUntil(20_000);
        Assert.Equal(WorkHealth.Working, Health);
    }

    [Fact]
    public void Next_run_waits_for_the_cancelled_one_however_that_ends()
    {
        Assert.Equal([Cancel], run.When(new Granted(2)));
        Assert.Empty(run.WaitUntil(60_000));
        Assert.Equal((WorkHealth.Stuck, 1L), (Health, (long)run.State.ActiveToken));

        Assert.Equal([Start], run.When(Failure));
        Assert.Equal((WorkHealth.Working, 2L), (Health, (long)run.State.ActiveToken));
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
        Assert.Equal([Start], run.When(new Granted(2)));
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
