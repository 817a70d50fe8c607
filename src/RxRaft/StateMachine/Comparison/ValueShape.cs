using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace RxRaft;

/// <summary>The parts by which the values of a type are compared: named members, then items. Thread-safe.</summary>
/// <remarks>
/// Collections are compared by their items, not by their types or their trees: a serializer may restore an array as a list.
/// A change of these rules needs a new version in <see cref="SchemaDigest"/>.
/// </remarks>
internal sealed class ValueShape
{
    private static readonly ConcurrentDictionary<Type, ValueShape> Shapes = new();

    private static readonly Type[] DelegateComparers =
    [
        Comparer<int>.Create((_, _) => 0).GetType().GetGenericTypeDefinition(),
        EqualityComparer<int>.Create((_, _) => true).GetType().GetGenericTypeDefinition(),
    ];

    /// <summary>Computes the digest of a value without parts; null for all others.</summary>
    public Func<object, ulong>? GetScalarDigest { get; private init; }

    /// <summary>Distinguishes types with the same members, such as the cases of a union.</summary>
    public ulong TypeDigest { get; private init; }

    public (string Name, Type Type, Func<object, object?> Read)[] Members { get; private init; } = [];

    /// <summary>Returns the items of a collection; null for all other types.</summary>
    public Func<object, IEnumerable>? GetItems { get; private init; }

    /// <summary>Whether the order of the items is part of the value.</summary>
    public bool IsOrdered { get; private init; }

    public static ValueShape For(Type type) => Shapes.GetOrAdd(type, Create);

    public static bool IsInNamespace(Type type, string root) => type.Namespace?.Split('.')[0] == root;

    /// <summary>Returns whether a type belongs to .NET or to LanguageExt.</summary>
    public static bool IsLibraryType(Type type) =>
        type.IsArray || IsInNamespace(type, nameof(System)) || IsInNamespace(type, nameof(LanguageExt));

    public static bool IsOneOf(Type type, params Type[] definitions) =>
        type.IsGenericType && definitions.Contains(type.GetGenericTypeDefinition());

    private static ValueShape Create(Type type)
    {
        if (ScalarDigests.Find(type) is { } digest) return new() { GetScalarDigest = digest };
        if (type == typeof(JsonElement) || type.IsAssignableTo(typeof(JsonNode))) return new() { Members = [("Json", type, ReadJson)] };
        if (type.IsAssignableTo(typeof(IEnumerable))) return CreateForCollection(type);
        if (IsOneOf(type, typeof(Memory<>), typeof(ReadOnlyMemory<>)) && type.GetMethod(nameof(Memory<>.ToArray)) is { } toArray)
            return new() { GetItems = value => (IEnumerable)toArray.Invoke(value, null)!, IsOrdered = true };

        var isTuple = type.IsAssignableTo(typeof(ITuple)) || IsOneOf(type, typeof(KeyValuePair<,>));
        return new()
        {
            TypeDigest = StableHash.Compute(isTuple ? "" : type.Name),
            Members = [.. DataMember.FindAll(type).Select(CreateMember)],
        };
    }

    private static ValueShape CreateForCollection(Type type)
    {
        // The default values of these types cannot be enumerated.
        var unset = IsOneOf(type, typeof(ImmutableArray<>), typeof(ArraySegment<>)) ? Activator.CreateInstance(type) : null;
        IEnumerable GetItems(object value) => unset?.Equals(value) == true ? System.Array.Empty<byte>() : (IEnumerable)value;

        var isOrdered = HasOrder(type);
        if (isOrdered && type.IsAssignableTo(typeof(IEnumerable<byte>)))
            return new() { GetScalarDigest = value => StableHash.Compute(GetItems(value).Cast<byte>().ToArray()) };

        // Serializers do not write comparers. A dictionary would stop finding its keys, or sort them differently.
        if (IsLibraryType(type) && (type.GetProperty("KeyComparer") ?? type.GetProperty("Comparer")) is { } comparer)
            return new()
            {
                GetItems = value => IsCustom(comparer.GetValue(value))
                    ? GetItems(value).Cast<object>().Prepend(new CustomComparer())
                    : GetItems(value),
            };

        var ownMembers = DataMember.FindAll(type).Where(member =>
            !IsLibraryType(member.Field.DeclaringType!) && member is { IsAutoProperty: true, Property.GetMethod.IsPublic: true });
        return new() { GetItems = GetItems, IsOrdered = isOrdered, Members = [.. ownMembers.Select(CreateMember)] };
    }

    /// <summary>An unknown collection counts as unordered: it may be a hash table.</summary>
    private static bool HasOrder(Type type)
    {
        bool Implements(params Type[] interfaces) => type.GetInterfaces().Any(implemented => IsOneOf(implemented, interfaces));
        bool IsNamed(params string[] words) => words.Any(word => type.Name.Contains(word, StringComparison.Ordinal));

        if (IsInNamespace(type, nameof(LanguageExt)) && !type.IsArray) return !IsNamed("Map", "Set");
        if (Implements(typeof(ISet<>), typeof(IReadOnlySet<>), typeof(IReadOnlyDictionary<,>))) return false;
        return type.IsArray || Implements(typeof(IList<>), typeof(IReadOnlyList<>))
            || (IsLibraryType(type) && IsNamed("Queue", "Stack", "LinkedList"));
    }

    private static (string, Type, Func<object, object?>) CreateMember(DataMember member)
    {
        var type = member.Field.FieldType;
        Func<object, object?> read = member.Field.GetValue;

        // A getter may fill a cache or replace a missing value. A getter of the type itself could create objects without end.
        if (member.HasCustomGetter && !IsLibraryType(member.Field.DeclaringType!))
        {
            var isRecursive = type.IsAssignableFrom(member.Field.DeclaringType);
            var isNullable = !type.IsValueType || IsOneOf(type, typeof(Nullable<>));
            var hasSameType = type.IsAssignableFrom(member.Property!.PropertyType);
            if (member.MayBeCache && (isNullable || hasSameType)) read = value => ReadProperty(member, value);
            else if (hasSameType && !isRecursive) read = value => member.Field.GetValue(value) ?? ReadProperty(member, value);
        }

        return (member.Name, type, DeclaredOrder.FindConversion(type) is { } convert ? value => convert(read(value)) : read);
    }

    /// <summary>Reads the property, which has the same value whether or not its field has been filled.</summary>
    private static object? ReadProperty(DataMember member, object value)
    {
        try
        {
            return member.Property!.GetValue(value);
        }
        catch (System.Reflection.TargetInvocationException)
        {
            return member.Field.GetValue(value);                        // for example, the average of no items
        }
    }

    /// <summary>Returns the content of a JSON value, without its white space and escape sequences.</summary>
    private static object? ReadJson(object value)
    {
        var json = value is JsonElement element ? element : JsonSerializer.SerializeToElement((JsonNode)value);
        return json.ValueKind switch
        {
            JsonValueKind.Object => new UnorderedItems(json.EnumerateObject().Select(property => (property.Name, property.Value))),
            JsonValueKind.Array => json.EnumerateArray().ToArray(),
            _ => (json.ValueKind, json.ToString()),
        };
    }

    /// <summary>Returns whether a comparer ignores case, or runs code of the application.</summary>
    private static bool IsCustom(object? comparer) => comparer is StringComparer strings
        ? strings.Equals("a", "A")
        : comparer?.GetType() is { } type && (!IsLibraryType(type) || IsOneOf(type, DelegateComparers));

    /// <summary>An additional item of each collection that has a custom comparer.</summary>
    internal sealed class CustomComparer;

    internal sealed class UnorderedItems(IEnumerable items) : IEnumerable
    {
        public IEnumerator GetEnumerator() => items.GetEnumerator();
    }
}
