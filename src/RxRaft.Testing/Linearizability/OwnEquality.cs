using System.Collections.Generic;
using System.Linq;
using System.Runtime.CompilerServices;

namespace RxRaft.Testing;

/// <summary>Assesses the method <c>Equals</c> of a type by its declaration.</summary>
internal static class OwnEquality
{
    /// <summary>These compare their items by the equality of the items.</summary>
    private static readonly Type[] Containers =
    [
        typeof(Nullable<>), typeof(ValueTuple<,>), typeof(ValueTuple<,,>), typeof(Option<>), typeof(Arr<>), typeof(Seq<>), typeof(Lst<>),
        typeof(Set<>), typeof(Map<,>), typeof(HashMap<,>),
    ];

    /// <summary>Returns whether a copy of a value is equal to it; false if that is unknown.</summary>
    public static bool ComparesByValue(Type type)
    {
        var visited = new System.Collections.Generic.HashSet<Type>();
        return Visit(type, level: 0);

        bool Visit(Type part, int level) => !visited.Add(part)
            || (level < DeclaredPart.MaxLevels && FindComparedTypes(part) is { } types && types.All(inner => Visit(inner, level + 1)));
    }

    /// <summary>Returns the types on whose equality that of a type depends; null if it may compare references.</summary>
    private static IEnumerable<Type>? FindComparedTypes(Type type)
    {
        if (type.IsEnum) return [];
        if (ValueShape.IsOneOf(type, Containers)) return type.GenericTypeArguments;
        if (!type.IsSealed || !IsEquatable(type)) return null;
        if (type.GetMethod(nameof(Equals), genericParameterCount: 0, [type]) is not { } equals) return null;

        // The method that the compiler writes for a record compares all fields. A field that can change may be a cache.
        if (equals.IsDefined(typeof(CompilerGeneratedAttribute), inherit: false))
        {
            var fields = DataMember.GetFields(type);
            return fields.All(field => field.IsInitOnly) ? fields.Select(field => field.FieldType) : null;
        }

        // Some generic types, such as ImmutableArray, compare only the reference that they wrap.
        return type.IsGenericType ? null : [];
    }

    private static bool IsEquatable(Type type) => type.IsAssignableTo(typeof(IEquatable<>).MakeGenericType(type));
}
