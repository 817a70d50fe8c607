using System.Collections;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace RxRaft.Hosting.Releases;

/// <summary>What a value means to the program that holds it, as words such as <c>Amount=5 Status=Paid</c>.</summary>
/// <remarks>The words let a test compare the values of different releases without a serializer.</remarks>
internal static class Meaning
{
    /// <summary>Members are sorted by name. Those that are computed, null or false are left out.</summary>
    public static string Of(object? value) => string.Join(' ', Describe(value, path: ""));

    /// <summary>Returns whether a reader has seen only words that are true. It may have missed some.</summary>
    public static bool IsPartOf(string seen, string truth) => !seen.Split(' ').Except(truth.Split(' ')).Any();

    private static IEnumerable<string> Describe(object? value, string path) => value switch
    {
        null or false => [],
        Enum flags => $"{flags}".Split(", ").Order(StringComparer.Ordinal).Select(name => $"{path}={name}"),
        IConvertible plain => [$"{path}={plain.ToString(CultureInfo.InvariantCulture)}"],
        IEither either => either.MatchUntyped(right => Describe(right, $"{path}Right"), left => Describe(left, $"{path}Left")),
        ITuple tuple => Describe(Enumerable.Range(0, tuple.Length).Select(index => tuple[index]), path),
        IDictionary map => map.Keys.Cast<object>().SelectMany(key => Describe(map[key], $"{path}[{key}]")).Order(StringComparer.Ordinal),
        IEnumerable items => items.Cast<object>().SelectMany((item, index) => Describe(item, $"{path}[{index}]")),
        _ => DescribeKind(value.GetType(), path).Concat(DescribeMembers(value, path.Length == 0 ? "" : $"{path}.")),
    };

    private static IEnumerable<string> DescribeKind(Type type, string path) =>
        type.GetCustomAttribute<RaftCommandAttribute>() is { } command ? [command.Name]
        : type.BaseType!.IsAbstract ? [$"{path}:{type.Name}"]
        : [];

    private static IEnumerable<string> DescribeMembers(object value, string prefix) => value.GetType().GetProperties()
        .Where(member => member.CanWrite)
        .OrderBy(member => member.Name, StringComparer.Ordinal)
        .SelectMany(member => Describe(member.GetValue(value), prefix + member.Name));
}
