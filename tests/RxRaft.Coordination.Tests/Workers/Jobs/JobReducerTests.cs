using System.Linq;

namespace RxRaft.Coordination;

/// <summary>The rules for wrong clocks, restores and late reports. <see cref="JobModelTests"/> has the others.</summary>
public sealed class JobReducerTests
{
    private static readonly DateTimeOffset Midnight = new(2027, 3, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly JobSchedule Nightly = JobSchedule.Parse("report", "0 3 * * *", TimeZoneInfo.Utc);
    private static readonly JobDefinition Definition = JobDefinition.Create(Nightly, new() { MaxAttempts = 2 });

    private JobState job = JobState.Declare(Definition, Midnight);
    private long token;

    [Fact]
    public void Clock_that_goes_back_a_little_repeats_nothing()
    {
        Run(hours: 3.5);

        Assert.False(Ask(hours: 1));
        Assert.False(Ask(hours: 3.1));
    }

    [Fact]
    public void Attempt_that_a_wrong_clock_has_started_does_not_cover_the_real_occurrences()
    {
        Ask(hours: 24 * 365 + 3);
        End(AttemptOutcome.Completed, hours: 1);

        Assert.True(Ask(hours: 3));
    }

    [Fact]
    public void Pause_that_has_ended_at_a_wrong_time_skips_nothing_after_the_correction()
    {
        Step(new JobInput.Requested(new JobAction.Pause(), "ada"), hours: 1);
        Step(new JobInput.Requested(new JobAction.Resume(), "ada"), hours: 24 * 365);
        Ask(hours: 2);

        Assert.True(Ask(hours: 3));
    }

    [Fact]
    public void Process_that_was_only_cut_off_gets_its_attempt_back()
    {
        for (var outage = 0; outage < 5; outage++)
        {
            Assert.True(Ask(hours: 3));
            Step(new JobInput.OwnerLost(HasCrashed: true), hours: 3);
            End(AttemptOutcome.Interrupted, hours: 3);
        }

        Assert.Equal((0, false), (job.Current!.Failures, job.IsFailing));
    }

    [Fact]
    public void Last_attempt_counts_if_its_process_was_only_cut_off()
    {
        for (var crash = 0; crash < 2; crash++)
        {
            Ask(hours: 3);
            Step(new JobInput.OwnerLost(HasCrashed: true), hours: 3);
        }

        End(AttemptOutcome.Completed, hours: 3);

        Assert.Equal(JobOutcome.Completed, job.History.Single().Outcome);
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public void Skip_of_an_occurrence_that_was_given_up_ends_the_alarm_unless_a_later_one_has_begun(bool hasLaterOne)
    {
        foreach (var hours in new[] { 3, 4 })
        {
            Ask(hours);
            End(AttemptOutcome.Failed, hours);
        }

        if (hasLaterOne) Ask(hours: 27);
        Assert.Equal((JobOutcome.GivenUp, true), (job.History.Single().Outcome, job.IsFailing));

        Step(new JobInput.Requested(new JobAction.Skip(Midnight.AddHours(3)), "ada"), hours: hasLaterOne ? 27 : 5);

        Assert.Equal(hasLaterOne, job.IsFailing);
    }

    [Fact]
    public void Manual_run_just_before_an_occurrence_is_not_overdue_at_once()
    {
        Step(new JobInput.Requested(new JobAction.Run(), "ada"), hours: 2.99);
        Ask(hours: 2.99);
        Step(new JobInput.Tick(), hours: 3.5);

        Assert.False(job.IsOverdue);
    }

    [Fact]
    public void Report_counts_only_until_another_attempt_has_begun()
    {
        Ask(hours: 3);
        var late = new JobInput.Ended(Guid.Empty, new(token, AttemptOutcome.Completed, TimeSpan.Zero));
        Step(new JobInput.OwnerLost(HasCrashed: true), hours: 3);
        Ask(hours: 3);
        Step(late, hours: 3);

        Assert.True(job.IsRunning);
    }

    [Fact]
    public void Restore_uses_up_no_attempt()
    {
        Ask(hours: 3);
        Step(new JobInput.Restored(IsClone: false), hours: 3);
        Step(new JobInput.OwnerLost(HasCrashed: true), hours: 4);

        Assert.Equal((true, 0), (Ask(hours: 4), job.Current!.Failures));
    }

    [Theory]
    [InlineData(1, 99, 3)]
    [InlineData(2, 99, 99)]
    [InlineData(2, 5, 3)]
    public void Restored_occurrence_yields_to_a_later_one_from_library_level_2(int level, int hours, int expected)
    {
        Ask(hours: 3);
        var table = new WorkerTable();
        table = table with { Jobs = table.Jobs.Add("job:report", job) };
        job = JobTable.Restore(table, isClone: false, new() { LibraryLevel = level }).Jobs["job:report"];

        Assert.Equal((true, Midnight.AddHours(expected)), (Ask(hours), job.Current!.Occurrence));
    }

    [Fact]
    public void Clone_runs_no_job_until_it_is_resumed()
    {
        Step(new JobInput.Restored(IsClone: true), hours: 1);
        Assert.False(Ask(hours: 3));

        Step(new JobInput.Requested(new JobAction.Resume(), "ada"), hours: 4);
        Assert.Equal((false, true), (Ask(hours: 4), Ask(hours: 27)));
    }

    [Fact]
    public void Calendar_from_before_an_outage_is_void()
    {
        Step(new JobInput.Tick(), hours: 3);
        var calendar = JobCalendar.Create(job.GetPosition(), Nightly.GetNext, Nightly.GetNext);

        Step(new JobInput.Ready(Guid.Empty, "a", ++token, Definition, calendar), hours: 28);

        Assert.Equal((false, true), (job.IsRunning, job.IsDue));
    }

    [Fact]
    public void Calendar_with_times_outside_of_its_position_is_void()
    {
        Step(new JobInput.Tick(), hours: 3);
        var right = JobCalendar.Create(job.GetPosition(), Nightly.GetNext, Nightly.GetNext);
        JobCalendar[] wrong =
        [
            right with { Latest = Midnight }, right with { Latest = Dates.Never }, right with { Next = Midnight },
            right with { Missed = new(Midnight.AddHours(1), Midnight.AddHours(2), Count: -1) }, right with { Version = 0 },
        ];

        Assert.Equal([true, false, false, false, false, false], wrong.Prepend(right).Select(one => one.Fits(job.GetPosition())));
    }

    private void Step(JobInput input, double hours) => job = job.Step(input, Midnight.AddHours(hours)).State;

    /// <returns>Whether an attempt has started.</returns>
    private bool Ask(double hours)
    {
        Step(new JobInput.Tick(), hours);
        var calendar = JobCalendar.Create(job.GetPosition(), Nightly.GetNext, Nightly.GetNext);
        Step(new JobInput.Ready(Guid.Empty, "a", ++token, Definition, calendar), hours);
        return job.IsRunning;
    }

    private void End(AttemptOutcome outcome, double hours) => Step(new JobInput.Ended(Guid.Empty, new(token, outcome, default)), hours);

    private void Run(double hours)
    {
        Assert.True(Ask(hours));
        End(AttemptOutcome.Completed, hours);
    }
}
