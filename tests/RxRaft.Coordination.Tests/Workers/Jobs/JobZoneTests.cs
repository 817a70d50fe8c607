using System.Collections.Generic;
using System.Diagnostics;
using System.Globalization;
using System.Linq;
using System.Text.RegularExpressions;

namespace RxRaft.Coordination;

/// <summary>Compares schedules with a clock that is read each minute, and whose offsets come from <c>zdump</c> and not from .NET.</summary>
[Trait(Category.Name, Category.Slow)]
public sealed class JobZoneTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1), Window = TimeSpan.FromHours(26);

    private static readonly (string Cron, bool FollowsClock, Func<DateTime, bool> Matches)[] Schedules =
    [
        ("* * * * *", true, _ => true),
        ("45 * * * *", true, time => time.Minute == 45),
        ("0 0 * * *", false, time => time is { Hour: 0, Minute: 0 }),
        ("15,30 0,1,2,3,22,23 * * *", false, time => time is { Hour: <= 3 or >= 22, Minute: 15 or 30 }),
    ];

    [Fact]
    public void Each_change_of_the_clocks_in_each_zone_neither_drops_nor_doubles_a_run()
    {
        if (!OperatingSystem.IsLinux()) return;     // Windows has other rules, and no zdump

        var changes = TimeZoneInfo.GetSystemTimeZones(skipSorting: true).SelectMany(ReadChanges).ToList();
        var wrong =
            from change in changes
            from schedule in Schedules
            where !ReadClock(change, schedule.FollowsClock, schedule.Matches).SequenceEqual(Compute(change, schedule.Cron))
            select $"{change.Zone.Id} {change.At:u} {schedule.Cron}";

        Assert.InRange(changes.Count, 500, 10_000);
        Assert.Empty(wrong.ToList());
    }

    private static IEnumerable<DateTimeOffset> Compute(Change change, string cron)
    {
        var schedule = JobSchedule.Parse("report", cron, change.Zone);
        for (var time = schedule.GetNext(change.At - Window); time <= change.At + Window; time = schedule.GetNext(time)) yield return time;
    }

    /// <summary>A schedule is due when the clock first shows or passes its time. One that follows the clock is due each time.</summary>
    private static IEnumerable<DateTimeOffset> ReadClock(Change change, bool followsClock, Func<DateTime, bool> matches)
    {
        var highest = (change.At - Window + change.Before).UtcDateTime;
        for (var time = change.At - Window + Minute; time <= change.At + Window; time += Minute)
        {
            var shown = (time + (time < change.At ? change.Before : change.After)).UtcDateTime;
            var isDue = followsClock && matches(shown);
            while (highest < shown) isDue |= matches(highest += Minute);
            if (isDue) yield return time;
        }
    }

    /// <remarks>It prints two lines for each change: its last second before, and its first one after.</remarks>
    private static IEnumerable<Change> ReadChanges(TimeZoneInfo zone)
    {
        var start = new ProcessStartInfo("zdump", ["-V", "-c", "2027,2031", zone.Id]) { RedirectStandardOutput = true };
        using var zdump = Process.Start(start)!;
        return Regex.Matches(zdump.StandardOutput.ReadToEnd(), @" \w{3} (\w{3} +\d+ \S+ \d{4}) UT = .* gmtoff=(-?\d+)")
            .Select(line => (At: ParseTime(line.Groups[1].Value), Offset: int.Parse(line.Groups[2].Value, CultureInfo.InvariantCulture)))
            .Chunk(2)
            .Select(pair => new Change(zone, pair[1].At, TimeSpan.FromSeconds(pair[0].Offset), TimeSpan.FromSeconds(pair[1].Offset)))
            .ToList();

        static DateTimeOffset ParseTime(string text) => DateTimeOffset.ParseExact(
            text, "MMM d HH:mm:ss yyyy", CultureInfo.InvariantCulture, DateTimeStyles.AllowInnerWhite | DateTimeStyles.AssumeUniversal);
    }

    private sealed record Change(TimeZoneInfo Zone, DateTimeOffset At, TimeSpan Before, TimeSpan After);
}
