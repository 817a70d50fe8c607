using System.Globalization;
using LanguageExt;
using static LanguageExt.Prelude;

namespace RxRaft.Tool;

/// <summary>The options of the <c>replay</c> command.</summary>
/// <param name="Path">The directory of a journal, or one of its files.</param>
internal sealed record ReplayOptions(string Path)
{
    /// <summary>The number of the last step to replay.</summary>
    public Option<ulong> UntilStep { get; init; }

    /// <summary>The time of the last step to replay, since the start of the node.</summary>
    public Option<TimeSpan> UntilTime { get; init; }

    /// <summary>The name of the reason to stop at.</summary>
    public Option<string> BreakOn { get; init; }

    /// <summary>The two steps to compare by the states after them.</summary>
    public Option<(ulong From, ulong To)> Diff { get; init; }

    /// <param name="find">Returns the value of an option by its name. The two values of --diff are joined by a space.</param>
    /// <returns>The options, or the first problem in one line.</returns>
    public static Either<string, ReplayOptions> Parse(string path, Func<string, Option<string>> find) =>
        find("--break-on").IsSome && find("--diff").IsSome
            ? "--break-on and --diff exclude each other"
            : from until in find("--until").Map(ParseUntil).Sequence()
              from reason in find("--break-on").Map(ParseReason).Sequence()
              from diff in find("--diff").Map(ParseDiff).Sequence()
              select new ReplayOptions(path)
              {
                  UntilStep = until.Bind(limit => limit.Step),
                  UntilTime = until.Bind(limit => limit.Time),
                  BreakOn   = reason,
                  Diff      = diff,
              };

    private static Either<string, (Option<ulong> Step, Option<TimeSpan> Time)> ParseUntil(string text) =>
        ParseStep(text).Case is ulong step ? (Some(step), Option<TimeSpan>.None)
        : ParseTime(text, "ms", 1).Case is TimeSpan milliseconds ? (Option<ulong>.None, Some(milliseconds))
        : ParseTime(text, "s", 1_000).Case is TimeSpan seconds ? (Option<ulong>.None, Some(seconds))
        : $"--until must be the number of a step, or a time like 250ms or 1.5s, not '{text}'";

    private static Either<string, string> ParseReason(string text) =>
        ReasonNames.Find(name => name.Equals(text, StringComparison.OrdinalIgnoreCase))
            .ToEither($"--break-on must be one of {string.Join(", ", ReasonNames)}, not '{text}'");

    private static Either<string, (ulong From, ulong To)> ParseDiff(string text) =>
        text.Split(' ') is [var first, var second]
        && ParseStep(first).Case is ulong from && ParseStep(second).Case is ulong to
            ? (from, to)
            : $"--diff must be the numbers of two steps, not '{text}'";

    private static readonly Seq<string> ReasonNames = toSeq(System.Array.ConvertAll(
        System.Array.FindAll(typeof(Reason).GetNestedTypes(), type => type.IsSubclassOf(typeof(Reason))),
        type => type.Name)).Strict();

    private static Option<ulong> ParseStep(string text) =>
        ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var step) ? step : None;

    private static Option<TimeSpan> ParseTime(string text, string unit, double millisecondsPerUnit) =>
        text.EndsWith(unit, StringComparison.Ordinal)
        && double.TryParse(
            text[..^unit.Length], NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number)
        && number < int.MaxValue
            ? TimeSpan.FromMilliseconds(number * millisecondsPerUnit)
            : None;
}
