using System.Collections;
using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>Lets the declared type of a collection decide whether the order of its items counts.</summary>
/// <remarks>A serializer knows only that type: a set or a query in an <see cref="IEnumerable{T}"/> is read back as a list.</remarks>
internal static class DeclaredOrder
{
    /// <summary>Returns the value to compare. A value of another type than <typeparamref name="T"/> is returned unchanged.</summary>
    public static object? Apply<T>(object? value) => value is T && FindConversion(typeof(T)) is { } convert ? convert(value) : value;

    /// <summary>Returns the function that prepares values of a declared type for comparison; null if they need none.</summary>
    public static Func<object?, object?>? FindConversion(Type type)
    {
        var itemType = type.GenericTypeArguments is [var argument] ? argument : type.GetElementType();
        if (itemType is null || !ValueShape.IsLibraryType(type) || !type.IsAssignableTo(typeof(IEnumerable))) return null;

        var convertItem = FindConversion(itemType);
        var isUnordered = ValueShape.IsOneOf(type, typeof(IEnumerable<>), typeof(ICollection<>), typeof(IReadOnlyCollection<>));
        var isList = ValueShape.IsOneOf(type, typeof(IList<>), typeof(IReadOnlyList<>));
        if (convertItem is null && !isUnordered && !isList) return null;

        return value =>
        {
            if (value is not IEnumerable collection) return null;

            var shape = ValueShape.For(value.GetType());
            if (isList && convertItem is null && (shape.IsOrdered || shape.GetScalarDigest is not null)) return value;

            var items = shape.IsOrdered ? shape.GetItems!(value) : collection;      // GetItems knows the default of ImmutableArray
            if (convertItem is not null) items = items.Cast<object?>().Select(convertItem);
            return isList || (shape.IsOrdered && !isUnordered) ? items.Cast<object?>().ToArray() : new ValueShape.UnorderedItems(items);
        };
    }
}
