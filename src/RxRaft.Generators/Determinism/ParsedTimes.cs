using System.Collections.Immutable;
using System.Globalization;
using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis.Operations;

namespace RxRaft.Generators;

/// <summary>Decides whether the zone of the machine has a part in a time that is parsed from a text.</summary>
/// <remarks>
/// A <c>DateTimeOffset</c> gets the local offset if its text has no zone. A <c>DateTime</c> is converted to local time if its text has one.
/// Styles and formats that are not constant get no warning.
/// </remarks>
internal static class ParsedTimes
{
    private static readonly Regex ZoneInText = new(@"(\dZ|^Z|GMT|:\d\d(\.\d+)? ?[+-]\d\d(:?\d\d)?|^ ?[+-]\d\d:\d\d)$");
    private static readonly Regex LiteralInFormat = new(@"'[^']*'|""[^""]*""|\\.");

    private enum Zone
    {
        Absent,
        Present,

        /// <summary>The caller's text decides.</summary>
        Either,

        /// <summary>The format is not constant.</summary>
        Unknown,
    }

    public static bool IsParser(ISymbol? member) => member is IMethodSymbol { Parameters.Length: > 0 } method && method.Name switch
    {
        "Parse" or "TryParse" or "ParseExact" or "TryParseExact" => method.ContainingType.IsIn("System.DateTime", "System.DateTimeOffset"),
        "ToDateTime" => method.ContainingType.IsIn("System.Convert") && method.Parameters[0].Type.SpecialType == SpecialType.System_String,
        _ => false,
    };

    public static bool UsesLocalZone(IInvocationOperation call)
    {
        var isOnlyValidated = call.Arguments.Any(argument => argument.Value is IDiscardOperation);
        if (isOnlyValidated || FindStyles(call) is not { } styles) return false;

        var zone = FindZone(call);
        var next = (call.Parent?.GetReceiver() == call ? call.Parent.GetMember() : null)?.Name;
        if (zone == Zone.Unknown) return false;
        if (HasOffset(call))
            return zone != Zone.Present && !styles.HasFlag(DateTimeStyles.AssumeUniversal) && next is not ("DateTime" or "Date");

        var endsInUtc = styles.HasFlag(DateTimeStyles.AdjustToUniversal) || next == nameof(DateTime.ToUniversalTime);
        var isInstant = zone == Zone.Present || styles.HasFlag(DateTimeStyles.AssumeUniversal);
        if (isInstant) return !endsInUtc && !styles.HasFlag(DateTimeStyles.RoundtripKind);
        if (styles.HasFlag(DateTimeStyles.AssumeLocal)) return true;

        return zone == Zone.Either && (styles & (DateTimeStyles.AdjustToUniversal | DateTimeStyles.RoundtripKind)) == 0;
    }

    /// <summary>Whether a call certainly returns a <c>DateTime</c> without a kind.</summary>
    public static bool HasNoKind(IInvocationOperation call) => FindZone(call) == Zone.Absent
        && FindStyles(call) is { } styles && (styles & (DateTimeStyles.AssumeLocal | DateTimeStyles.AssumeUniversal)) == 0;

    private static bool HasOffset(IInvocationOperation call) => call.TargetMethod.ContainingType.Name == nameof(DateTimeOffset);

    /// <returns>Null if they are not constant.</returns>
    private static DateTimeStyles? FindStyles(IInvocationOperation call) =>
        call.Arguments.FirstOrDefault(argument => argument.Parameter?.Type.Name == nameof(DateTimeStyles)) is { } styles
            ? (DateTimeStyles?)(styles.Value.ConstantValue.Value as int?)
            : DateTimeStyles.None;

    private static Zone FindZone(IInvocationOperation call)
    {
        var format = call.Arguments.FirstOrDefault(argument => argument.Parameter?.Name is "format" or "formats");
        if (format is null) return FindZoneInText(call.Arguments.First(argument => argument.Parameter?.Ordinal == 0).Value);

        var zones = GetItems(Unwrap(format.Value)).Select(item => FindZoneInFormat(item, HasOffset(call))).Distinct().ToList();
        return zones.Count == 1 ? zones[0] : zones.Contains(Zone.Unknown) ? Zone.Unknown : Zone.Either;
    }

    private static ImmutableArray<IOperation> GetItems(IOperation formats) => formats switch
    {
        ICollectionExpressionOperation collection => collection.Elements,
        IArrayCreationOperation { Initializer: { } initializer } => initializer.ElementValues,
        _ => [formats],
    };

    /// <remarks>The parser of <c>DateTime</c> takes the zone in the standard formats R and u for mere text.</remarks>
    private static Zone FindZoneInFormat(IOperation format, bool hasOffset) => format.ConstantValue.Value switch
    {
        "O" or "o" or "U" => Zone.Present,
        "R" or "r" or "u" => hasOffset ? Zone.Present : Zone.Absent,
        string custom => LiteralInFormat.Replace(custom, "").IndexOfAny(['z', 'Z', 'K']) >= 0 ? Zone.Present : Zone.Absent,
        _ => Zone.Unknown,
    };

    private static Zone FindZoneInText(IOperation text) => Unwrap(text) switch
    {
        { ConstantValue.Value: string whole } => ZoneInText.IsMatch(whole) ? Zone.Present : Zone.Absent,
        IBinaryOperation concatenation => FindZoneInEnd(concatenation.RightOperand),
        IInterpolatedStringOperation parts when parts.Parts.LastOrDefault() is IInterpolatedStringTextOperation end =>
            FindZoneInEnd(end.Text),
        _ => Zone.Either,
    };

    private static Zone FindZoneInEnd(IOperation end) => FindZoneInText(end) == Zone.Present ? Zone.Present : Zone.Either;

    /// <summary>Also skips the conversion of a string to a span.</summary>
    private static IOperation Unwrap(IOperation value) => value is IConversionOperation conversion ? Unwrap(conversion.Operand) : value;
}
