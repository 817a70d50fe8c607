using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace RxRaft;

/// <summary>The parts by which the values of a type are compared: named members, then items. Thread-safe.</summary>
/// <remarks>
/// Collections are compared by their <see cref="CollectionKind"/> and their items, not by their trees.
/// A change of these rules needs a new version in <see cref="SchemaDigest"/>.
/// </remarks>
[UnconditionalSuppressMessage("Trimming", "IL2067", Justification = Trimming.KeptMembers)]
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimming.KeptMembers)]
internal sealed class ValueShape
{
    private static readonly ConcurrentDictionary<Type, ValueShape> Shapes = new();

    private int optionalBytes = -1;

    /// <summary>Computes the digest of a value without parts; null for all others.</summary>
    public Func<object, ulong>? GetScalarDigest { get; private init; }

    /// <summary>Distinguishes types with the same members, such as the cases of a union.</summary>
    public ulong TypeDigest { get; private init; }

    public ValueMember[] Members { get; private init; } = [];

    /// <summary>Returns the items of a collection; null for all other types.</summary>
    public Func<object, IEnumerable>? GetItems { get; private init; }

    /// <summary>Whether the order of the items is part of the value.</summary>
    public bool IsOrdered { get; private init; }

    /// <summary>The kind of a collection; null for all other types.</summary>
    public CollectionKind? Kind { get; private init; }

    /// <summary>Whether the value itself cannot be changed in place; its parts are assessed separately. False if unknown.</summary>
    public bool IsImmutable { get; private init; }

    /// <summary>What its nullable structs and options take beyond one word each. They need that room also when they are empty.</summary>
    public int OptionalBytes => optionalBytes >= 0 ? optionalBytes : optionalBytes = Members.Sum(member => GetOptionalBytes(member.Type));

    /// <summary>The same for each item of a collection.</summary>
    public int OptionalItemBytes { get; private init; }

    public static ValueShape For(Type type) => Shapes.GetOrAdd(type, Create);

    /// <summary>Returns the shape of a value. A read-only view is replaced by the collection behind it, which has the comparer.</summary>
    public static (object Value, ValueShape Shape) Of(object value)
    {
        var shape = For(value.GetType());
        return shape.Kind is { IsWrapper: true } kind ? Of(kind.Unwrap(value)) : (value, shape);
    }

    /// <summary>Explains why a value, without its parts, would behave differently on another machine; null if it would not.</summary>
    public string? FindMachineDependence(object value) => Kind?.FindCultureDependence(value);

    public static bool IsInNamespace(Type type, string root) => type.Namespace?.Split('.')[0] == root;

    /// <summary>Returns whether a type belongs to .NET, to F# or to LanguageExt.</summary>
    public static bool IsLibraryType(Type type) => type.IsArray || IsInNamespace(type, nameof(System))
        || IsInNamespace(type, nameof(LanguageExt)) || type.Namespace is "Microsoft.FSharp.Core" or "Microsoft.FSharp.Collections";

    public static bool IsOneOf(Type type, params Type[] definitions) =>
        type.IsGenericType && definitions.Contains(type.GetGenericTypeDefinition());

    [DynamicDependency(nameof(Memory<>.ToArray), typeof(Memory<>))]
    [DynamicDependency(nameof(Memory<>.ToArray), typeof(ReadOnlyMemory<>))]
    private static ValueShape Create(Type type)
    {
        if (ScalarDigests.Find(type) is { } digest)
            return new() { GetScalarDigest = digest, IsImmutable = IsImmutableScalar(type) };
        if (TableTypes.IsTable(type)) return new() { GetScalarDigest = GetTableDigest, IsImmutable = true };
        if (type == typeof(JsonElement) || type.IsAssignableTo(typeof(JsonNode)))
            return new() { Members = [new("Json", type, ReadJson)] };
        if (type == typeof(RaftResult))
            return new() { Members = [new(nameof(RaftResult.Value), typeof(object), result => ((RaftResult)result).Value)] };
        if (ResultConverters.FindSides(type) is { } sides)
            return new() { TypeDigest = StableHash.Compute(type.Name), Members = sides, IsImmutable = true };
        if (ErrorConverter.IsLibraryError(type)) return new() { Members = ErrorConverter.Members, IsImmutable = true };
        if (type.IsAssignableTo(typeof(IEnumerable))) return CreateForCollection(type);
        if (IsOneOf(type, typeof(Memory<>), typeof(ReadOnlyMemory<>)) && type.GetMethod(nameof(Memory<>.ToArray)) is { } toArray)
            return new() { GetItems = value => (IEnumerable)toArray.Invoke(value, null)!, IsOrdered = true };

        var isTuple = type.IsAssignableTo(typeof(ITuple)) || IsOneOf(type, typeof(KeyValuePair<,>));
        var (members, fields) = (DataMember.FindAll(type), DataMember.GetFields(type));
        return new()
        {
            TypeDigest = StableHash.Compute(isTuple ? "" : type.Name),
            Members = [.. members.Select(CreateMember)],
            IsImmutable = members.Length == fields.Length && (type.IsValueType || fields.All(field => field.IsInitOnly)),
        };
    }

    private static ValueShape CreateForCollection(Type type)
    {
        // The default values of these types cannot be enumerated.
        var unset = IsOneOf(type, typeof(ImmutableArray<>), typeof(ArraySegment<>)) ? Activator.CreateInstance(type) : null;
        IEnumerable GetItems(object value) => unset?.Equals(value) == true ? System.Array.Empty<byte>() : (IEnumerable)value;

        var kind = CollectionKind.For(type);
        if (kind is { IsOrdered: true, HasKeys: false } && type.IsAssignableTo(typeof(IEnumerable<byte>)))
            return new()
            {
                GetScalarDigest = value => StableHash.Compute(GetItems(value).Cast<byte>().ToArray()),
                IsImmutable = IsImmutableCollection(type),
            };

        var ownMembers = DataMember.FindAll(type).Where(member => member is { IsAutoProperty: true, Property.GetMethod.IsPublic: true });
        return new()
        {
            Kind = kind,
            TypeDigest = kind.IsPlainList ? 0 : StableHash.Compute(kind.Name),
            GetItems = GetItems,
            IsOrdered = kind.IsOrdered,
            IsImmutable = IsImmutableCollection(type),
            Members = [.. ownMembers.Select(CreateMember)],
            OptionalItemBytes = (type.GenericTypeArguments is [var item] ? item : type.GetElementType()) is { } known
                ? GetOptionalBytes(known)
                : 0,
        };
    }

    /// <remarks>An empty table has no format yet, and needs none for this.</remarks>
    private static ulong GetTableDigest(object value) =>
        value is ITable { Rows.Count: > 0 } table ? TableScope.Adopt(table).Content.Digest : 0;

    private static int GetOptionalBytes(Type type) =>
        IsOneOf(type, typeof(Nullable<>), typeof(Option<>)) ? Math.Max(0, RuntimeHelpers.SizeOf(type.TypeHandle) - sizeof(long)) : 0;

    private static bool IsImmutableScalar(Type type) =>
        type.IsValueType ? type != typeof(Memory<byte>)
        : type == typeof(string) || type == typeof(Uri) || type == typeof(Version) || ScalarDigests.IsKnownById(type);

    private static bool IsImmutableCollection(Type type) => !type.IsNested        // builders are nested
        && (type.Namespace == typeof(ImmutableList).Namespace || (type.IsValueType && IsInNamespace(type, nameof(LanguageExt))));

    private static ValueMember CreateMember(DataMember member)
    {
        var type = member.Field.FieldType;
        Func<object, object?> read = member.Field.GetValue;

        // A getter may fill a cache or replace a missing value. A getter of the type itself could create objects without end.
        if (member.HasCustomGetter)
        {
            var isRecursive = type.IsAssignableFrom(member.Field.DeclaringType);
            var isNullable = !type.IsValueType || IsOneOf(type, typeof(Nullable<>));
            var hasSameType = type.IsAssignableFrom(member.Property!.PropertyType);
            if (member.MayBeCache && (isNullable || hasSameType)) read = value => ReadProperty(member, value);
            else if (hasSameType && !isRecursive) read = value => member.Field.GetValue(value) ?? ReadProperty(member, value);
        }

        return new(member.Name, type, read);
    }

    /// <summary>Reads the property, which has the same value whether or not its field has been filled.</summary>
    private static object? ReadProperty(DataMember member, object value)
    {
        try
        {
            return member.Property!.GetValue(value);
        }
        catch (TargetInvocationException)
        {
            return member.Field.GetValue(value);                        // for example, the average of no items
        }
    }

    /// <summary>Returns the content of a JSON value, without its white space and escape sequences.</summary>
    private static object? ReadJson(object value)
    {
        var json = value is JsonElement element
            ? element
            : JsonElement.Parse(((JsonNode)value).ToJsonString(StoredText.Readable), new() { MaxDepth = StoredText.Readable.MaxDepth });
        return json.ValueKind switch
        {
            JsonValueKind.Object => ValueTuple.Create(json.EnumerateObject().Select(property => (property.Name, property.Value)).ToArray()),
            JsonValueKind.Array => json.EnumerateArray().ToArray(),
            _ => (json.ValueKind, json.ToString()),
        };
    }
}

/// <summary>A named part of a value, with the function that reads it from that value.</summary>
internal sealed record ValueMember(string Name, Type Type, Func<object, object?> Read);
