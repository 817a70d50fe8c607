using System.Collections.Generic;
using System.Linq;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using LanguageExt.TypeClasses;

namespace RxRaft;

/// <summary>Converts <c>Option</c> and the collections of LanguageExt to JSON arrays, and back.</summary>
/// <remarks>System.Text.Json itself writes the same arrays, but cannot read them.</remarks>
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
        (JsonConverter)KeptTypes.CreateHelper(
            Converters[typeToConvert.GetGenericTypeDefinition()], typeToConvert, typeToConvert.GenericTypeArguments);

    /// <remarks>It makes the contracts of its arrays itself, because the application's JSON context does not list them.</remarks>
    internal abstract class ArrayConverter<TCollection, TItem>(
        Func<TCollection, IEnumerable<TItem>> getItems, Func<List<TItem>, TCollection> create) : JsonConverter<TCollection>
    {
        private JsonTypeInfo<List<TItem>>? list;
        private JsonTypeInfo<IEnumerable<TItem>>? sequence;

        public override TCollection Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            list ??= JsonMetadataServices.CreateListInfo<List<TItem>, TItem>(
                options, new() { ObjectCreator = () => [], ElementInfo = GetItemContract(options) });
            return create(JsonSerializer.Deserialize(ref reader, list) ?? []);
        }

        public override void Write(Utf8JsonWriter writer, TCollection value, JsonSerializerOptions options)
        {
            sequence ??= JsonMetadataServices.CreateIEnumerableInfo<IEnumerable<TItem>, TItem>(
                options, new() { ElementInfo = GetItemContract(options) });
            JsonSerializer.Serialize(writer, getItems(value), sequence);
        }

        protected virtual JsonTypeInfo GetItemContract(JsonSerializerOptions options) => options.GetTypeInfo<TItem>();
    }

    private abstract class PairsConverter<TMap, TKey, TValue>(
        Func<TMap, IEnumerable<(TKey, TValue)>> getPairs, Func<IEnumerable<(TKey, TValue)>, TMap> create)
        : ArrayConverter<TMap, JsonPair<TKey, TValue>>(
            map => getPairs(map).Select(pair => new JsonPair<TKey, TValue> { Key = pair.Item1, Value = pair.Item2 }),
            pairs => create(pairs.Select(JsonPair<TKey, TValue>.ToTuple)))
    {
        protected override JsonTypeInfo GetItemContract(JsonSerializerOptions options) => JsonPair<TKey, TValue>.CreateContract(options);
    }

    private sealed class OptionConverter<T>() : ArrayConverter<Option<T>, T>(option => option, items => items switch
    {
        [] => None,
        [var item] => Optional(item),
        _ => throw new JsonException($"An Option has at most one item, not {items.Count}"),
    });

    internal sealed class SeqConverter<T>() : ArrayConverter<Seq<T>, T>(items => items, items => toSeq(items.ToArray()));

    private sealed class ArrConverter<T>() : ArrayConverter<Arr<T>, T>(items => items, items => toArray(items));

    private sealed class LstConverter<T>() : ArrayConverter<Lst<T>, T>(items => items, items => new(items));

    private sealed class SetConverter<T>() : ArrayConverter<Set<T>, T>(items => items, items => toSet(items));

    private sealed class SetConverter<TOrder, T>() : ArrayConverter<Set<TOrder, T>, T>(items => items, items => new(items))
        where TOrder : struct, Ord<T>;

    private sealed class HashSetConverter<T>() : ArrayConverter<LanguageExt.HashSet<T>, T>(items => items, items => toHashSet(items));

    private sealed class MapConverter<TKey, TValue>() : PairsConverter<Map<TKey, TValue>, TKey, TValue>(map => map, pairs => toMap(pairs));

    private sealed class MapConverter<TOrder, TKey, TValue>()
        : PairsConverter<Map<TOrder, TKey, TValue>, TKey, TValue>(map => map, pairs => new(pairs))
        where TOrder : struct, Ord<TKey>;

    private sealed class HashMapConverter<TKey, TValue>()
        : PairsConverter<HashMap<TKey, TValue>, TKey, TValue>(map => map, pairs => toHashMap(pairs));
}
