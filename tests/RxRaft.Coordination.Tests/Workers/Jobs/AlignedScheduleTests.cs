namespace RxRaft.Coordination;

/// <summary>A job moves at random between a replica that has daylight saving time, and one that has a fixed offset.</summary>
public sealed class AlignedScheduleTests
{
    private const int Days = 6, StepsPerDay = 24 * 6;

    [Theory]
    [InlineData("0 3 * * *", 1), InlineData("30 2 * * *", 1), InlineData("0,20 5,6 * * *", 4), InlineData("*/10 * * * *", StepsPerDay)]
    [Trait(Category.Name, Category.Slow)]
    public void Each_local_time_runs_once_whichever_rules_the_owner_has(string cron, int runsPerDay)
    {
        for (var seed = 1UL; seed <= 40; seed++)
        {
            var random = new SeededRandom(seed);
            var fixedZone = TimeZoneInfo.CreateCustomTimeZone("Europe/Berlin", TimeSpan.FromHours(1 + random.NextInt(2)), "", "");
            var changing = JobSchedule.Parse("report", cron, TimeZoneInfo.FindSystemTimeZoneById("Europe/Berlin"));
            var unchanging = JobSchedule.Parse("report", cron, fixedZone);

            // The clocks change on 28 March and on 31 October.
            var start = new DateTimeOffset(2027, random.NextBool(0.5) ? 3 : 10, 26, 12, 0, 0, TimeSpan.Zero);
            var job = JobState.Declare(JobDefinition.Create(changing, new()), start);
            for (var step = 0; step <= Days * StepsPerDay; step++)
                job = RunIfDue(job, random.NextBool(0.5) ? changing : unchanging, start.AddMinutes(10 * step));

            Assert.Equal(new JobTotals(Completed: Days * runsPerDay, GivenUp: 0, Skipped: 0), job.Totals);
        }
    }

    private static JobState RunIfDue(JobState job, JobSchedule owner, DateTimeOffset now)
    {
        var current = job.Step(new JobInput.Tick(), now).State;
        var calendar = new AlignedSchedule(owner, current.GetPosition()).CreateCalendar();
        var started = current.Step(new JobInput.Ready(Guid.Empty, "a", Token: 1, job.Definition, calendar), now).State;
        return started.Step(new JobInput.Ended(Guid.Empty, new(Token: 1, AttemptOutcome.Completed, default)), now).State;
    }
}
