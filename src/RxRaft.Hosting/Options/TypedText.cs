using System.Globalization;
using System.Linq;
using System.Net;

namespace RxRaft.Hosting;

/// <summary>The rules for a value that a person has typed into a file, an environment variable or a command line.</summary>
/// <remarks>A problem is the end of a sentence that begins with the name of the setting. It does not quote the value.</remarks>
internal static class TypedText
{
    /// <summary>Removes what an env file or a script leaves around a value: white space, a carriage return, and a pair of quotes.</summary>
    public static string Unwrap(string text) => text.Trim() switch
    {
        ['"', .. var quoted, '"'] => quoted.Trim(),
        ['\'', .. var quoted, '\''] => quoted.Trim(),
        var plain => plain,
    };

    /// <summary>Quotes a value for a message, so that its control characters can be seen.</summary>
    public static string Quote(string text) => $"'{string.Concat(text.Select(Show))}'";

    /// <summary>Says what to write if .NET would refuse a duration, or read it in other units than a person; otherwise null.</summary>
    public static string? FindDurationProblem(string text)
    {
        const string Syntax = "write hh:mm:ss, as in 00:00:30 for 30 s, 00:00:00.150 for 150 ms, or 1.00:00:00 for a day";
        if (!TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out var duration)) return $"which is not a duration: {Syntax}";
        if (duration == TimeSpan.Zero) return null;

        return text.Split(':') switch
        {
            [_] => $"which would mean days: {Syntax}",
            [_, _] => $"which would mean hours and minutes: {Syntax}",
            [var first, _, _] when duration.Days == 0 || first.Contains('.', StringComparison.Ordinal) => null,
            _ => $"whose first number would mean days: {Syntax}",
        };
    }

    /// <summary>Says what to write if a text is not clearly a value of a type; otherwise null.</summary>
    /// <param name="type">A string, a switch, a number, a duration or an enum.</param>
    public static string? FindProblem(string text, Type type)
    {
        if (type == typeof(string)) return HasOctalAddress(text) ? "whose leading zero would mean an octal number: leave it out" : null;
        if (type == typeof(TimeSpan)) return FindDurationProblem(text);
        if (type == typeof(bool)) return bool.TryParse(text, out _) ? null : "which is not a switch: write true or false";
        if (type == typeof(double)) return IsFraction(text) ? null : "which is not a number: write it with a point, as in 0.05";
        if (type.IsEnum) return FindNameProblem(text, Enum.GetNames(type));

        var (min, max) = GetRange(type);
        return ParseWholeNumber(text) is not { } number ? "which is not a whole number: write only digits, without a unit or separators"
            : number < min || number > max ? TextFormat.Invariant($"which is out of range: it can be {min} to {max}")
            : null;
    }

    private static string Show(char character) => character switch
    {
        '\r' => @"\r",
        '\n' => @"\n",
        '\t' => @"\t",
        _ => char.IsControl(character) ? TextFormat.Invariant($@"\u{(int)character:X4}") : $"{character}",
    };

    private static (Int128 Min, Int128 Max) GetRange(Type type) =>
        type == typeof(int) ? (int.MinValue, int.MaxValue)
        : type == typeof(long) ? (long.MinValue, long.MaxValue)
        : type == typeof(ulong) ? (ulong.MinValue, ulong.MaxValue)
        : throw new NotSupportedException($"There is no rule for a typed {type}");

    private static Int128? ParseWholeNumber(string text) => text is ['0', 'x' or 'X', .. var digits]
        ? ulong.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var bits) ? bits : null
        : Int128.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;

    private static bool IsFraction(string text) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) && double.IsFinite(number);

    /// <remarks>.NET would also take any number, and a list of names.</remarks>
    private static string? FindNameProblem(string text, string[] names) =>
        names.Contains(text, StringComparer.OrdinalIgnoreCase) ? null : $"which is not a choice: write one of {string.Join(", ", names)}";

    /// <remarks>.NET reads 10.0.0.010:7000 as 10.0.0.8:7000.</remarks>
    private static bool HasOctalAddress(string text) =>
        text.Split(':') is [var host, _]
        && IPAddress.TryParse(host, out _)
        && host.Split('.').Any(part => part is ['0', _, ..] && part.TrimStart('0').Length > 1);
}
