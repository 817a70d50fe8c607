using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Text.Json;
using System.Text.Json.Serialization;
using LanguageExt.TypeClasses;

namespace RxRaft;

/// <summary>Converts <c>Option</c> and the collections of LanguageExt to JSON arrays, and back.</summary>
/// <remarks>System.Text.Json itself writes the same arrays, but cannot read them.</remarks>
[UnconditionalSuppressMessage("Trimming", "IL2026", Justification = Trimming.OwnResolver)]
[UnconditionalSuppressMessage("Trimming", "IL2055", Justification = Trimming.KeptMembers)]
[UnconditionalSuppressMessage("Trimming", "IL2072", Justification = Trimming.KeptMembers)]
internal sealed class LanguageExtConverters : JsonConverterFactory
{
    private static readonly Dictionary<Type, Type> Converters = new()
    {
        [typeof(Option<>)] = typeof(OptionConverter<>),
        [typeof(Seq<>)] = typeof(SeqConverter<>),
        [typeof(Arr<>)] = typeof(ArrConverter<>),
        [typeof(Lst<>)] = typeof(LstConverter<>),
        [typeof(Set<>)] = typeof(SetConverter<>),
        [typeof(Set<,>)] = typeof(SetConverter<,>),
        [typeof(LanguageExt.HashSet<>)] = typeof(HashSetConverter<>),
        [typeof(Map<,>)] = typeof(MapConverter<,>),
        [typeof(Map<,,>)] = typeof(MapConverter<,,>),
        [typeof(HashMap<,>)] = typeof(HashMapConverter<,>),
    };

    /// <summary>Returns whether a converter is one of these.</summary>
    public static bool Contains(JsonConverter converter) => converter.GetType().DeclaringType == typeof(LanguageExtConverters);

    /// <summary>Returns the type arguments of a collection, without the type class that orders its keys.</summary>
    public static Type[] GetItemTypes(Type type) =>
        ValueShape.IsOneOf(type, typeof(Set<,>), typeof(Map<,,>)) ? type.GenericTypeArguments[1..] : type.GenericTypeArguments;

    public override bool CanConvert(Type typeToConvert) =>
        typeToConvert.Namespace == nameof(LanguageExt)      // first, so that other programs need not load the types of the table
        && typeToConvert.IsGenericType && Converters.ContainsKey(typeToConvert.GetGenericTypeDefinition());

    public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
        (JsonConverter)Activator.CreateInstance(
            Converters[typeToConvert.GetGenericTypeDefinition()].MakeGenericType(typeToConvert.GetGenericArguments()))!;

    private abstract class ArrayConverter<TCollection, TItem>(
        Func<TCollection, IEnumerable<TItem>> getItems, Func<List<TItem>, TCollection> create) : JsonConverter<TCollection>
    {
        public override TCollection Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            create(JsonSerializer.Deserialize<List<TItem>>(ref reader, options) ?? []);

        public override void Write(Utf8JsonWriter writer, TCollection value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, new Items<TItem>(getItems(value)), options);
    }

    /// <summary>Hides the class of the items, which <see cref="CollectionConverters"/> would write.</summary>
    private sealed class Items<T>(IEnumerable<T> items) : IEnumerable<T>
    {
        public IEnumerator<T> GetEnumerator() => items.GetEnumerator();

        System.Collections.IEnumerator System.Collections.IEnumerable.GetEnumerator() => GetEnumerator();
    }

    private sealed class OptionConverter<T>() : ArrayConverter<Option<T>, T>(option => option, items => items switch
    {
        [] => None,
        [var item] => Optional(item),
        _ => throw new JsonException($"An Option has at most one item, not {items.Count}"),
    });

    private sealed class SeqConverter<T>() : ArrayConverter<Seq<T>, T>(items => items, items => toSeq(items.ToArray()));

    private sealed class ArrConverter<T>() : ArrayConverter<Arr<T>, T>(items => items, items => toArray(items));

    private sealed class LstConverter<T>() : ArrayConverter<Lst<T>, T>(items => items, items => new(items));

    private sealed class SetConverter<T>() : ArrayConverter<Set<T>, T>(items => items, items => toSet(items));

    private sealed class SetConverter<TOrder, T>() : ArrayConverter<Set<TOrder, T>, T>(items => items, items => new(items))
        where TOrder : struct, Ord<T>;

    private sealed class HashSetConverter<T>() : ArrayConverter<LanguageExt.HashSet<T>, T>(items => items, items => toHashSet(items));

    private sealed class MapConverter<TKey, TValue>() : ArrayConverter<Map<TKey, TValue>, Pair<TKey, TValue>>(
        map => map.AsEnumerable().Select(pair => new Pair<TKey, TValue>(pair.Key, pair.Value)),
        pairs => toMap(pairs.Select(pair => (pair.Item1, pair.Item2))));

    private sealed class MapConverter<TOrder, TKey, TValue>() : ArrayConverter<Map<TOrder, TKey, TValue>, Pair<TKey, TValue>>(
        map => map.AsEnumerable().Select(pair => new Pair<TKey, TValue>(pair.Key, pair.Value)),
        pairs => new(pairs.Select(pair => (pair.Item1, pair.Item2))))
        where TOrder : struct, Ord<TKey>;

    private sealed class HashMapConverter<TKey, TValue>() : ArrayConverter<HashMap<TKey, TValue>, Pair<TKey, TValue>>(
        map => map.AsEnumerable().Select(pair => new Pair<TKey, TValue>(pair.Key, pair.Value)),
        pairs => toHashMap(pairs.Select(pair => (pair.Item1, pair.Item2))));

    /// <summary>A key and its value, written like a tuple. Both are required: an empty object means lost data.</summary>
    private readonly record struct Pair<TKey, TValue>(
        [property: JsonRequired, JsonIgnore(Condition = JsonIgnoreCondition.Never)] TKey Item1,
        [property: JsonRequired, JsonIgnore(Condition = JsonIgnoreCondition.Never)] TValue Item2);
}
