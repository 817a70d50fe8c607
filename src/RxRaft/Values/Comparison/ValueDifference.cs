using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>Compares two objects by value, and names a member in which they differ.</summary>
internal static class ValueDifference
{
    /// <summary>Each level of the path computes the digests below it again.</summary>
    private const int MaxPathLength = 12;

    private static readonly ConcurrentDictionary<Type, bool> ContainsFin = new();

    /// <summary>Returns a path such as <c>state[].Value.Balance</c>; null if the values are equal.</summary>
    /// <remarks>The path contains no keys or values, because it is logged.</remarks>
    public static string? Find(object? expected, object? actual, string path) =>
        AreEqual(expected, actual) ? null : Locate(expected, actual, path).Path;

    /// <summary>Like <see cref="Find"/>, but values that differ only in the classes or the order of collections are equal.</summary>
    public static string? FindInContent(object? expected, object? actual, string path) =>
        ValueDigest.ComputeForContent(expected) == ValueDigest.ComputeForContent(actual) ? null : Locate(expected, actual, path).Path;

    /// <summary>Returns whether the values' own <c>Equals</c>, which may leave out a cache, calls them equal and can be believed.</summary>
    /// <remarks>
    /// In LanguageExt.Core 4.4.9 all failed <c>Fin</c> are equal (tests/findings/languageext-failed-fins-are-all-equal.sh).
    /// </remarks>
    public static bool AreDeclaredEqual<T>(T first, T second) =>
        EqualityComparer<T>.Default.Equals(first, second) && !MayContainFin(first is RaftResult typed ? typed.Value : first);

    /// <summary>Returns the path at which the copy of a command, result, argument or answer fails a check; otherwise null.</summary>
    public static string? FindInCopy<T>(T original, T copy, CopyCheck check, string path) =>
        check == CopyCheck.EqualsOrContent && AreDeclaredEqual(original, copy) ? null : FindInContent(original, copy, path);

    /// <summary>Says where and how the copy of a state differs from its original, and what to write instead. They must differ.</summary>
    public static string DescribeLoss(object? original, object? copy, string path = "state")
    {
        (path, original, copy) = Locate(original, copy, path);
        var (expected, actual) = (DescribeCollection(original), DescribeCollection(copy));
        if (expected is null || actual is null || expected == actual)
            return $"{path} is read back with another value: "
                + "correct the serializer or, if that member is only a cache, leave it out in GetComparedValue";

        return expected.Comparer != actual.Comparer
            ? $"{path} has the comparer {expected.Comparer ?? "of its keys"}, which is not restored: use a key type that implements "
                + "IComparable or IEquatable, or StringComparer.Ordinal. Only the default JSON serializer "
                + "also restores OrdinalIgnoreCase"
            : $"{path} is of the class {expected.Class}, but is read back as {actual.Class}: "
                + $"declare it as {expected.Class}, or convert it to {actual.Class}";
    }

    private static (string Path, object? Expected, object? Actual) Locate(object? expected, object? actual, string path)
    {
        for (var level = 0; level < MaxPathLength && FindDifferentPart(expected, actual) is { } part; level++)
            (path, expected, actual) = (path + part.Name, part.Expected, part.Actual);
        return (path, expected, actual);
    }

    private static (string Name, object? Expected, object? Actual)? FindDifferentPart(object? expected, object? actual)
    {
        if (expected is null || actual is null || DescribeCollection(expected) != DescribeCollection(actual)) return null;

        (expected, var shape) = ValueShape.Of(expected);
        (actual, var actualShape) = ValueShape.Of(actual);
        foreach (var (name, _, read) in shape == actualShape ? shape.Members : [])
            if (!AreEqual(read(expected), read(actual))) return ($".{name}", read(expected), read(actual));
        if (shape.GetItems is null || actualShape.GetItems is null) return null;

        var (items, actualItems) = (shape.GetItems(expected).Cast<object?>(), actualShape.GetItems(actual).Cast<object?>());
        if (Subtract(items, actualItems).FirstOrDefault() is not { } missing) return null;

        // The first member of an entry of a dictionary is its key.
        var added = Subtract(actualItems, items).ToList();
        var withSameKey = shape.Kind is { HasKeys: true } && ValueShape.For(missing.GetType()).Members is [var key, ..]
            ? added.Find(item => item?.GetType() == missing.GetType() && AreEqual(key.Read(item), key.Read(missing)))
            : null;
        return ("[]", missing, withSameKey ?? added.FirstOrDefault());
    }

    private static Collection? DescribeCollection(object? value) =>
        value is not null && ValueShape.Of(value) is (var collection, { Kind: { } kind })
            ? new(kind.IsPlainList ? CollectionKind.ListName : kind.Name, kind.DescribeComparer(collection))
            : null;

    private static IEnumerable<object?> Subtract(IEnumerable<object?> items, IEnumerable<object?> others) =>
        items.ExceptBy(others.Select(ValueDigest.Compute), ValueDigest.Compute);

    private static bool MayContainFin(object? value) => value is not null && ContainsFin.GetOrAdd(
        value.GetType(), static type => DeclaredPart.FindPossibleTypes(type).Any(part => ValueShape.IsOneOf(part, typeof(Fin<>))));

    private static bool AreEqual(object? first, object? second) => ValueDigest.Compute(first) == ValueDigest.Compute(second);

    private sealed record Collection(string Class, string? Comparer);
}
