using System.Globalization;
using System.Linq;

namespace RxRaft.Hosting;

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
    [InlineData("@yearly", "2027-06-01T00:00Z", "2027-01-01T00:00Z")]
    public void Latest_occurrence_is_found(string cron, string now, string expected) =>
        Assert.Equal(Parse(expected), Create(cron).GetLatest(Parse("2027-01-01T00:00Z"), Parse(now)));

    [Theory]
    [InlineData(""), InlineData("0 3 * *"), InlineData("0 25 * * *"), InlineData("nightly"), InlineData("0 0 30 2 *")]
    [InlineData("H 3 * * *"), InlineData("0 0 3 * * ? 2030")]
    public void Bad_expression_is_refused_with_the_name_of_its_job(string cron) =>
        Assert.Contains("'report'", Assert.Throws<ArgumentException>(() => Create(cron)).Message);

    private static JobSchedule Create(string cron) => new("report", cron, Berlin, maxDuration: null);

    private static DateTimeOffset Parse(string text) => DateTimeOffset.Parse(text, CultureInfo.InvariantCulture);

    private static TimeZoneInfo.TransitionTime OnLastSunday(int month, int hour) =>
        TimeZoneInfo.TransitionTime.CreateFloatingDateRule(DateTime.MinValue.AddHours(hour), month, week: 5, DayOfWeek.Sunday);
}
