using System.Globalization;
using System.Linq;

namespace RxRaft.Coordination;

public sealed class JobScheduleTests
{
    private static readonly TimeZoneInfo Berlin = TimeZoneInfo.CreateCustomTimeZone("Berlin", TimeSpan.FromHours(1), "", "", "",
    [
        TimeZoneInfo.AdjustmentRule.CreateAdjustmentRule(
            DateTime.MinValue, DateTime.MaxValue.Date, TimeSpan.FromHours(1), OnLastSunday(month: 3, hour: 2), OnLastSunday(10, 3)),
    ]);

    [Theory]
    [InlineData("30 2 * * *", "2027-03-27T00:00Z", "27 01:30, 28 01:00, 29 00:30")]     // skipped: due when the clocks jump
    [InlineData("30 2 * * *", "2027-10-30T00:00Z", "30 00:30, 31 00:30, 01 01:30")]     // repeated: due once
    [InlineData("30 * * * *", "2027-10-31T00:00Z", "31 00:30, 31 01:30, 31 02:30")]
    public void Change_of_daylight_saving_time_neither_drops_nor_doubles_a_run(string cron, string start, string expected)
    {
        var (schedule, date) = (Create(cron), Parse(start));

        var dates = Enumerable.Range(0, 3).Select(_ => date = schedule.GetNext(date));

        Assert.Equal(expected, string.Join(", ", dates.Select(one => one.ToString("dd HH:mm", CultureInfo.InvariantCulture))));
    }

    [Theory]
    [InlineData("* * * * * *", "2037-01-01T00:00:00.5Z", "2037-01-01T00:00Z")]
    [InlineData("30 2 * * *", "2027-10-31T01:45Z", "2027-10-31T00:30Z")]
    [InlineData("30 2 * * *", "2027-03-28T01:00Z", "2027-03-28T01:00Z")]
    [InlineData("@yearly", "2027-06-01T00:00Z", "2026-12-31T23:00Z")]
    public void Latest_occurrence_is_found(string cron, string now, string expected) =>
        Assert.Equal(Parse(expected), Occurrences.FindLatest(Create(cron).GetNext, Parse("2026-12-01T00:00Z"), Parse(now)));

    [Theory]
    [InlineData(""), InlineData("0 3 * *"), InlineData("0 25 * * *"), InlineData("nightly"), InlineData("0 0 30 2 *")]
    [InlineData("H 3 * * *"), InlineData("0 0 3 * * ? 2030")]
    public void Bad_expression_is_refused_with_the_name_of_its_job(string cron) =>
        Assert.Contains("'report'", Assert.Throws<ArgumentException>(() => Create(cron)).Message);

    [Theory]
    [InlineData("0 5/30 6-21 ? * 2-6", "'0 5/30 6-21 ? * MON-FRI' if it comes from Quartz, and otherwise '0 5/30 6-21 ? * TUE-SAT'")]
    [InlineData("0 0 9 ? * 6#3", "'0 0 9 ? * FRI#3' if it comes from Quartz")]
    [InlineData("0 0 9 ? * 7L", "'0 0 9 ? * SATL' if it comes from Quartz")]
    [InlineData("0 0 8 ? * MON *", "the year of Quartz: remove it, and write '0 0 8 ? * MON'")]
    [InlineData("0 6 1 * 2", "write '*' for one of them")]
    [InlineData("0 6 * * 7-3/2", "write '0-3/2'")]
    [InlineData("0 6 * * MON/2", "write 'MON-SAT/2'")]
    [InlineData("0 12 * * ? *", "six fields are second, minute")]
    public void What_dialects_read_differently_is_refused_with_a_clear_spelling(string cron, string advice) =>
        Assert.Contains(advice, Assert.Throws<ArgumentException>(() => Create(cron)).Message);

    [Theory]
    [InlineData("0 0 9 ? * SATL"), InlineData("0 0 9 ? * FRI#3"), InlineData("0 0 9 * * 1-5"), InlineData("0 0 ? * 7#1")]
    [InlineData("0 0 9 1/1 * ?"), InlineData("0 6 * * 0-3/2"), InlineData("0 6 * * */2"), InlineData("0\t3 * * *")]
    public void What_has_one_meaning_is_accepted(string cron) =>
        Assert.NotEqual(Dates.Never, Create(cron).GetNext(DateTimeOffset.UnixEpoch));

    [Fact]
    public void Expression_that_answers_with_no_later_time_is_an_error_and_no_loop()
    {
        var fake = new JobSchedule("fake", Berlin, findLocal: after => after, isInterval: true);

        Assert.Throws<InvalidOperationException>(() => fake.GetNext(Parse("2027-01-01T00:00Z")));
    }

    [Fact]
    public void Counting_of_missed_occurrences_stops_at_ten_thousand()
    {
        var missed = Occurrences.Find(Create("* * * * * *").GetNext, Parse("2027-01-01T00:00Z"), Parse("2028-01-01T00:00Z"));

        Assert.Equal(new(Parse("2027-01-01T00:00:01Z"), Parse("2028-01-01T00:00Z"), Count: 10_000), missed);
    }

    private static JobSchedule Create(string cron) => JobSchedule.Parse("report", cron, Berlin);

    private static DateTimeOffset Parse(string text) => DateTimeOffset.Parse(text, CultureInfo.InvariantCulture);

    private static TimeZoneInfo.TransitionTime OnLastSunday(int month, int hour) =>
        TimeZoneInfo.TransitionTime.CreateFloatingDateRule(DateTime.MinValue.AddHours(hour), month, week: 5, DayOfWeek.Sunday);
}
