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

        // Serializers do not write comparers. A dictionary that ignored the case of its keys would stop finding them.
        if (IsLibraryType(type) && (type.GetProperty("KeyComparer") ?? type.GetProperty("Comparer")) is { } comparer)
            return new()
            {
                GetItems = value => IgnoresCase(comparer.GetValue(value))
                    ? GetItems(value).Cast<object>().Prepend(new CaseInsensitiveComparer())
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
        var isLazy = member is { MayBeCache: true, Property.PropertyType.IsByRefLike: false }
            && !IsLibraryType(member.Field.DeclaringType!) && (!type.IsValueType || IsOneOf(type, typeof(Nullable<>)));
        Func<object, object?> read = isLazy ? value => ReadLazyMember(member, value) : member.Field.GetValue;

        // These interfaces promise no order: a set in such a member is read back as a list.
        return IsOneOf(type, typeof(IEnumerable<>), typeof(ICollection<>), typeof(IReadOnlyCollection<>))
            ? (member.Name, type, value => read(value) is IEnumerable items ? new UnorderedItems(items) : null)
            : (member.Name, type, read);
    }

    /// <summary>Reads the property, which has the same value whether or not its cache has been filled.</summary>
    private static object? ReadLazyMember(DataMember member, object value)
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

    private static bool IgnoresCase(object? comparer) =>
        comparer is StringComparer strings && strings.Equals("a", "A");

    private static bool IsOneOf(Type type, params Type[] definitions) =>
        type.IsGenericType && definitions.Contains(type.GetGenericTypeDefinition());

    /// <summary>An additional item of each collection that ignores the case of its keys.</summary>
    internal sealed class CaseInsensitiveComparer;

    private sealed class UnorderedItems(IEnumerable items) : IEnumerable
    {
        public IEnumerator GetEnumerator() => items.GetEnumerator();
    }
}
