using System.Linq;
using System.Text.RegularExpressions;

namespace RxRaft.Coordination;

/// <summary>Finds what the dialects of cron read in different ways. A job that runs on the wrong days raises no error by itself.</summary>
internal static class CronSyntax
{
    public const int MaxLength = 500;

    private static readonly string[] Weekdays = ["SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT", "SUN"];

    /// <summary>A number after <c>/</c> or <c>#</c> is no weekday.</summary>
    private static readonly Regex WeekdayNumber = new("(?<![/#0-9])[0-9]+");

    /// <summary>Returns what is wrong and what to write instead; null if the fields have one meaning, or are simply invalid.</summary>
    public static string? FindProblem(string[] fields)
    {
        if (fields.Length == 7) return $"the seventh field is the year of Quartz: remove it, and write '{string.Join(' ', fields[..6])}'";
        if (fields is not ([_, _, _, _, _] or [_, _, _, _, _, _])) return null;

        var (day, month, weekday) = (fields[^3], fields[^2], fields[^1]);
        if (month is "?" || fields.AsSpan(..^3).Contains("?"))
            return "'?' can stand only for the day or the weekday: six fields are second, minute, hour, day, month and weekday";
        if (day is not ("*" or "?") && weekday is not ("*" or "?"))
            return "Unix cron runs when the day or the weekday matches, and others only when both do: write '*' for one of them. "
                + "To run on both, add two jobs. For the first Tuesday of each month, write 'TUE#1'";

        // Only Quartz needs the '?', and it counts from Sunday = 1. Spring allows it, and counts from Monday = 1.
        if (fields.Length == 6 && day is "?" && WeekdayNumber.IsMatch(weekday))
            return $"Quartz counts weekdays from Sunday = 1, and others from Monday = 1: write '{Spell(fields, sunday: 1)}' if it comes "
                + $"from Quartz, and otherwise '{Spell(fields, sunday: 0)}'";
        return weekday.Split(',').Select(FindWeekdayProblem).FirstOrDefault(problem => problem is not null);
    }

    /// <summary>Returns whether the schedule follows the clock through an hour that is repeated, as in Cronos.</summary>
    public static bool IsInterval(string[] fields) => fields is [var macro]
        ? macro.ToUpperInvariant() is "@HOURLY" or "@EVERY_MINUTE" or "@EVERY_SECOND"
        : fields[..^3].Any(field => field.AsSpan().ContainsAny("*-/"));

    private static string? FindWeekdayProblem(string item) =>
        item.StartsWith("7-", StringComparison.Ordinal) ? $"dialects differ on a range that begins with 7: write '0{item[1..]}'"
        : item.Split('/') is [not "*" and var first, var step] && !first.Contains('-', StringComparison.Ordinal)
            ? $"dialects differ on whether '{item}' reaches the next Sunday: write '{first}-SAT/{step}', or list the weekdays"
        : null;

    /// <summary>Writes the expression with the names of its weekdays.</summary>
    /// <param name="sunday">The number with which the dialect begins its week.</param>
    private static string Spell(string[] fields, int sunday)
    {
        var names = WeekdayNumber.Replace(fields[^1], number => Weekdays[(number.Value[^1] - '0' - sunday + 7) % 7]);
        return string.Join(' ', [.. fields[..^1], names]);
    }
}
