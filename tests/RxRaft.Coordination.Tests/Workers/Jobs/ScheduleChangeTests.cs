using System.Globalization;
using System.Linq;
using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.Coordination;

/// <summary>Each period has one occurrence, also when a release changes the schedule. All times are in UTC, in 2027.</summary>
public sealed class ScheduleChangeTests : JobScenario
{
    [Theory]
    [InlineData("0 3 1 * *", "0 3 25 * *", "03-10 12:00", "04-25 03:00, 05-25 03:00")]
    [InlineData("0 3 25 * *", "0 3 1 * *", "03-10 12:00", "03-25 03:00, 04-01 03:00")]
    [InlineData("0 3 15 * *", "0 3 25 * *", "03-10 12:00", "03-25 03:00, 04-25 03:00")]
    [InlineData("0 3 * * *", "0 23 * * *", "03-10 12:00", "03-11 23:00, 03-12 23:00")]
    [InlineData("0 23 * * *", "0 3 * * *", "03-10 12:00", "03-10 23:00, 03-11 03:00")]
    [InlineData("0 3 * * MON", "0 3 * * FRI", "03-10 12:00", "03-19 03:00, 03-26 03:00")]
    [InlineData("0 6,18 * * *", "0 7,19 * * *", "03-10 06:30", "03-10 19:00, 03-11 07:00")]
    [InlineData("0 * * * *", "30 * * * *", "03-10 12:10", "03-10 13:30, 03-10 14:30")]
    [InlineData("0 0 1 1,4,7,10 *", "0 0 1 2,5,8,11 *", "01-10 12:00", "05-01 00:00, 08-01 00:00")]
    public void Period_runs_once_if_only_the_time_changes(string old, string own, string deployed, string expected) =>
        Assert.Equal(expected, Deploy(deployed, Parse(old), Parse(own)));

    [Theory]
    [InlineData("0 3 1 * *", "0 * * * *", "03-10 13:00, 03-10 14:00")]
    [InlineData("0 3 * * *", "* * * * * *", "03-10 12:10, 03-10 12:10")]
    [InlineData("0 * * * *", "0 3 1 * *", "04-01 03:00, 05-01 03:00")]
    public void Another_frequency_counts_from_the_deployment(string old, string own, string expected) =>
        Assert.Equal(expected, Deploy("03-10 12:10", Parse(old), Parse(own)));

    [Theory]
    [InlineData("0 0 1 * *", "UTC", "America/New_York", "02-01 02:00", "03-01 05:00, 04-01 04:00")]
    [InlineData("0 0 1 * *", "UTC", "Asia/Tokyo", "01-31 20:00", "02-01 00:00, 02-28 15:00")]
    [InlineData("0 0 * * *", "Pacific/Pago_Pago", "Pacific/Kiritimati", "02-01 02:00", "02-01 02:00, 02-01 10:00")]
    [InlineData("*/5 * * * *", "UTC", "America/New_York", "02-01 02:01", "02-01 02:05, 02-01 02:10")]
    public void Period_runs_once_if_the_zone_changes(string cron, string old, string own, string deployed, string expected) =>
        Assert.Equal(expected, Deploy(deployed, Parse(cron, old), Parse(cron, own)));

    [Theory]
    [InlineData("0 3 1 * *", "0 3 25 * *", "04-25 03:00, 05-25 03:00")]
    [InlineData("0 3 25 * *", "0 3 1 * *", "03-25 03:00, 04-01 03:00")]
    public void Releases_may_alternate_during_a_rollout(string old, string own, string expected) =>
        Assert.Equal(expected, Deploy("03-10 12:00", Parse(old), Parse(own), Parse(old), Parse(own)));

    [Fact]
    public void Nightly_job_does_not_run_again_on_the_day_of_the_deployment()
    {
        AddReplicas("old");
        Skip(hours: 12, seconds: 15);
        Add("new", raft => raft.AddJob<Report>("report", "0 23 * * *"));
        Cluster.Stop(Owner);
        Fleet.Advance(5);
        Skip(hours: 35, seconds: 15);

        Assert.Equal("1.3#1, 2.23#1", Runs);
    }

    private static JobSchedule Parse(string cron, string zone = "UTC") =>
        JobSchedule.Parse("report", cron, TimeZoneInfo.FindSystemTimeZoneById(zone));

    /// <summary>Gives the job to each schedule in turn, and returns the next two occurrences.</summary>
    private static string Deploy(string time, params JobSchedule[] schedules)
    {
        var now = DateTimeOffset.Parse($"2027-{time}Z", CultureInfo.InvariantCulture);
        var next = schedules[0].GetNext(now);
        var position = new JobPosition(Version: 1, Define(schedules[0]), now, now, next, SkipUntil: default, IsDue: false, default);
        foreach (var schedule in schedules.Skip(1))
        {
            var calendar = ScheduleChange.CreateCalendar(position, schedule);
            position = position with { Definition = Define(schedule), Next = calendar.Next, NextOffset = calendar.NextOffset };
        }

        var second = new AlignedSchedule(schedules[^1], position with { Clock = position.Next }).CreateCalendar().Next;
        return TextFormat.Invariant($"{position.Next:MM-dd HH:mm}, {second:MM-dd HH:mm}");

        static JobDefinition Define(JobSchedule schedule) => JobDefinition.Create(schedule, new());
    }
}
