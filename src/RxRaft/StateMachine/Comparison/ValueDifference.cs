using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>Compares two objects by value, and names a member in which they differ.</summary>
internal static class ValueDifference
{
    /// <summary>Each level of the path computes the digests below it again.</summary>
    private const int MaxPathLength = 12;

    /// <summary>Returns a path such as <c>state[].Value.Balance</c>; null if the values are equal.</summary>
    /// <remarks>The path contains no keys or values, because it is logged.</remarks>
    public static string? Find(object? expected, object? actual, string path)
    {
        if (AreEqual(expected, actual)) return null;

        for (var level = 0; level < MaxPathLength && FindDifferentPart(expected, actual) is { } part; level++)
            (path, expected, actual) = (path + part.Name, part.Expected, part.Actual);
        return path;
    }

    private static (string Name, object? Expected, object? Actual)? FindDifferentPart(object? expected, object? actual)
    {
        if (expected is null || actual is null) return null;

        var (shape, actualShape) = (ValueShape.For(expected.GetType()), ValueShape.For(actual.GetType()));
        foreach (var (name, _, read) in shape == actualShape ? shape.Members : [])
            if (!AreEqual(read(expected), read(actual))) return ($".{name}", read(expected), read(actual));
        if (shape.GetItems is null || actualShape.GetItems is null) return null;

        var (items, actualItems) = (shape.GetItems(expected).Cast<object?>(), actualShape.GetItems(actual).Cast<object?>());
        if (Subtract(items, actualItems).FirstOrDefault() is not { } missing) return null;
        if (missing is ValueShape.CustomComparer) return (".Comparer", null, null);

        // The first member of an entry of a dictionary is its key.
        var added = Subtract(actualItems, items).ToList();
        var withSameKey = !shape.IsOrdered && ValueShape.For(missing.GetType()).Members is [var key, ..]
            ? added.Find(item => item?.GetType() == missing.GetType() && AreEqual(key.Read(item), key.Read(missing)))
            : null;
        return ("[]", missing, withSameKey ?? added.FirstOrDefault());
    }

    private static IEnumerable<object?> Subtract(IEnumerable<object?> items, IEnumerable<object?> others) =>
        items.ExceptBy(others.Select(ValueDigest.Compute), ValueDigest.Compute);

    private static bool AreEqual(object? first, object? second) => ValueDigest.Compute(first) == ValueDigest.Compute(second);
}
