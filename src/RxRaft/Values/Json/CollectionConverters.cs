using System.Collections.Frozen;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Linq;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft;

/// <summary>Restores the class and the comparer of the collections of .NET, which System.Text.Json loses.</summary>
/// <param name="form">
/// Plain JSON only has its sorted collections of strings read with <see cref="StringComparer.Ordinal"/> instead of the culture's order.
/// A message also keeps <see cref="StringComparer.OrdinalIgnoreCase"/>, and a state also the class behind an interface.
/// </param>
/// <remarks>
/// A collection of another kind than its declared type implies is written with its <see cref="CollectionLabel"/>:
/// <c>{"ImmutableList":[1,2]}</c> instead of an array, and <c>["SortedDictionary OrdinalIgnoreCase",{"a":1}]</c> instead of an object.
/// One that cannot be restored is written as usual. The check of the snapshot finds it, unless a constructor restores it.
/// A dictionary whose keys cannot be JSON names, such as typed ids, is an array of <see cref="JsonPair{TKey, TValue}"/>.
/// </remarks>
internal sealed class CollectionConverters(JsonForm form) : JsonConverterFactory
{
    /// <summary>For each declared type that does not say the class, the kind that needs no label.</summary>
    private static readonly Dictionary<Type, CollectionLabel> Abstractions = new()
    {
        [typeof(IEnumerable<>)] = new(CollectionKind.ListName),
        [typeof(ICollection<>)] = new(CollectionKind.ListName),
        [typeof(IList<>)] = new(CollectionKind.ListName),
        [typeof(IReadOnlyCollection<>)] = new(CollectionKind.ListName),
        [typeof(IReadOnlyList<>)] = new(CollectionKind.ListName),
        [typeof(IImmutableList<>)] = new(nameof(ImmutableList)),
        [typeof(ISet<>)] = new("HashSet"),
        [typeof(IReadOnlySet<>)] = new("HashSet"),
        [typeof(ReadOnlySet<>)] = new("HashSet", IsReadOnlyView: true),
        [typeof(IImmutableSet<>)] = new(nameof(ImmutableHashSet)),
        [typeof(FrozenSet<>)] = new(nameof(FrozenSet)),
        [typeof(IDictionary<,>)] = new(nameof(Dictionary<,>)),
        [typeof(IReadOnlyDictionary<,>)] = new(nameof(Dictionary<,>)),
        [typeof(ReadOnlyDictionary<,>)] = new(nameof(Dictionary<,>), IsReadOnlyView: true),
        [typeof(IImmutableDictionary<,>)] = new(nameof(ImmutableDictionary)),
        [typeof(FrozenDictionary<,>)] = new(nameof(FrozenDictionary)),
    };

    private static readonly Type[] SortedClasses =
        [typeof(SortedSet<>), typeof(ImmutableSortedSet<>), typeof(SortedDictionary<,>), typeof(ImmutableSortedDictionary<,>)];

    private static readonly Type[] HashClasses =
        [typeof(System.Collections.Generic.HashSet<>), typeof(ImmutableHashSet<>), typeof(Dictionary<,>), typeof(ImmutableDictionary<,>)];

    /// <summary>System.Text.Json cannot read these. A state can have them, so the answer of a query must be able to.</summary>
    private static readonly Type[] Unreadable =
        [typeof(IReadOnlySet<>), typeof(ReadOnlySet<>), typeof(FrozenSet<>), typeof(ReadOnlyDictionary<,>), typeof(FrozenDictionary<,>)];

    /// <summary>The types of <c>[JsonExtensionData]</c>, which does not work with a converter.</summary>
    private static readonly Type[] ExtensionData =
    [
        typeof(IDictionary<string, JsonElement>), typeof(IDictionary<string, object>),
        typeof(Dictionary<string, JsonElement>), typeof(Dictionary<string, object>),
    ];

    /// <summary>Returns whether a converter is one of these.</summary>
    public static bool Contains(JsonConverter converter) => converter is ICollectionConverter;

    /// <summary>Lets the sets and dictionaries that have no label tell <see cref="MessageNotes"/> of their comparers.</summary>
    public static void NoteComparers(JsonTypeInfo contract)
    {
        if (contract.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary && HasKeys(contract.Type))
            contract.OnSerializing += MessageNotes.AddComparerOf;
    }

    public override bool CanConvert(Type typeToConvert)
    {
        if (!typeToConvert.IsGenericType || ExtensionData.Contains(typeToConvert)) return false;

        var definition = typeToConvert.GetGenericTypeDefinition();
        var hasStringKeys = typeToConvert.GenericTypeArguments[0] == typeof(string);
        if (hasStringKeys && SortedClasses.Contains(definition)) return true;
        if (typeToConvert.GenericTypeArguments is [var key, _] && !FallbackContracts.IsScalar(key))
            return Abstractions.ContainsKey(definition) || SortedClasses.Contains(definition) || HashClasses.Contains(definition);
        if (form == JsonForm.Plain) return Unreadable.Contains(definition);
        if (form == JsonForm.Message)
            return Unreadable.Contains(definition) || definition == typeof(IImmutableSet<>) || definition == typeof(IImmutableDictionary<,>)
                || (hasStringKeys && HasKeys(typeToConvert) && (Abstractions.ContainsKey(definition) || HashClasses.Contains(definition)));

        var mayBeShared = definition == typeof(ImmutableDictionary<,>) || definition == typeof(ImmutableSortedDictionary<,>);
        return mayBeShared || Abstractions.ContainsKey(definition) || (hasStringKeys && HashClasses.Contains(definition));
    }

    public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
        CreateConverter(typeToConvert, options, numberHandling: null);

    /// <summary>Keeps three settings of properties working, which System.Text.Json supports only with its own converters.</summary>
    public void AdaptProperties(JsonTypeInfo contract)
    {
        var options = contract.Options;
        foreach (var property in contract.Properties)
        {
            var type = property.PropertyType;
            var selected = property.CustomConverter ?? options.Converters.FirstOrDefault(other => other.CanConvert(type));
            if (selected != this) continue;

            // System.Text.Json writes read-only collections despite these options, but only with its own converters.
            if (property.Set is null && (options.IgnoreReadOnlyProperties || options.IgnoreReadOnlyFields))
                property.ShouldSerialize ??= static (_, _) => true;

            if ((property.NumberHandling ?? contract.NumberHandling) is { } numberHandling)
            {
                property.CustomConverter = CreateConverter(type, options, numberHandling);
                property.NumberHandling = null;
            }

            if (JsonContractCheck.IsPopulated(contract, property) && property is { Get: { } get, Set: var set })
            {
                var converter = (ICollectionConverter)CreateConverter(type, options);
                property.ObjectCreationHandling = JsonObjectCreationHandling.Replace;
                property.Set = (owner, items) =>
                {
                    if (!converter.TryPopulate(get(owner), items)) set?.Invoke(owner, items);
                };
            }
        }
    }

    /// <summary>Returns whether a declared type is a set or a dictionary. The reader of a list expects no comparer.</summary>
    private static bool HasKeys(Type type) => type.IsInterface
        ? type.Name.Contains("Set`", StringComparison.Ordinal) || type.Name.Contains("Dictionary`", StringComparison.Ordinal)
        : CollectionKind.For(type).HasKeys;

    private JsonConverter CreateConverter(Type type, JsonSerializerOptions options, JsonNumberHandling? numberHandling)
    {
        var usualLabel = Abstractions.GetValueOrDefault(type.GetGenericTypeDefinition()) ?? new(CollectionKind.For(type).Name);
        var converter = type.GenericTypeArguments.Length == 1 ? typeof(SequenceConverter<,>) : typeof(DictionaryConverter<,,>);
        var settings = new Settings(options, numberHandling, usualLabel, form);
        return (JsonConverter)KeptTypes.CreateHelper(converter, type, [type, .. type.GenericTypeArguments], settings);
    }

    private interface ICollectionConverter
    {
        /// <summary>Replaces the items of a collection; false if it cannot be changed.</summary>
        bool TryPopulate(object? target, object? items);
    }

    private sealed record Settings(
        JsonSerializerOptions Options, JsonNumberHandling? NumberHandling, CollectionLabel UsualLabel, JsonForm Form)
    {
        public JsonTypeInfo<T> Configure<T>(JsonTypeInfo<T> contract)
        {
            contract.NumberHandling = NumberHandling;
            return contract;
        }
    }

    /// <param name="labelledToken">Begins a collection with a label. Without a label, no string or name follows this token.</param>
    /// <remarks>The items are converted with contracts from <see cref="JsonMetadataServices"/>, which bypass this converter.</remarks>
    private abstract class LabelConverter<TCollection, TItem>(Settings settings, JsonTokenType labelledToken)
        : JsonConverter<TCollection>, ICollectionConverter
        where TCollection : class, IEnumerable<TItem>
    {
        public override TCollection Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            if (settings.Form == JsonForm.Plain || !HasLabel(reader)) return (TCollection)ReadItems(ref reader, settings.UsualLabel);

            reader.Read();
            var text = reader.GetString() ?? "";
            var label = CollectionLabel.Parse(text);
            reader.Read();
            var collection = CanCreate(label) ? ReadItems(ref reader, label) as TCollection : null;
            reader.Read();
            return collection ?? throw new JsonException($"A '{text}' cannot be read as {typeof(TCollection).Name}");
        }

        public override void Write(Utf8JsonWriter writer, TCollection value, JsonSerializerOptions options)
        {
            var label = FindLabel(value);
            if (label is null || label == settings.UsualLabel)
            {
                WriteItems(writer, value);
                return;
            }

            MessageNotes.RequireMark();
            if (labelledToken == JsonTokenType.StartObject)
            {
                writer.WriteStartObject();
                writer.WritePropertyName(label.ToString());
                WriteItems(writer, value);
                writer.WriteEndObject();
            }
            else
            {
                writer.WriteStartArray();
                writer.WriteStringValue(label.ToString());
                WriteItems(writer, value);
                writer.WriteEndArray();
            }
        }

        public bool TryPopulate(object? target, object? items)
        {
            if (target is not ICollection<TItem> { IsReadOnly: false } collection || items is null) return false;

            collection.Clear();
            foreach (var item in (IEnumerable<TItem>)items) collection.Add(item);
            return true;
        }

        protected abstract bool CanCreate(CollectionLabel label);

        protected abstract object ReadItems(ref Utf8JsonReader reader, CollectionLabel label);

        protected abstract void WriteItems(Utf8JsonWriter writer, TCollection value);

        /// <returns>Null if no label can describe the collection.</returns>
        private CollectionLabel? FindLabel(TCollection value)
        {
            if (settings.Form == JsonForm.Plain) return null;

            var label = CollectionLabel.Find(value);
            if (settings.Form == JsonForm.Message) label = label?.Simplify(settings.UsualLabel);
            if (label is not null && CanCreate(label)) return label;

            if (settings.Form == JsonForm.Message) MessageNotes.AddComparerOf(value);
            return null;
        }

        private bool HasLabel(Utf8JsonReader copy) =>
            copy.TokenType == labelledToken && copy.Read() && copy.TokenType is JsonTokenType.String or JsonTokenType.PropertyName;
    }

    private sealed class SequenceConverter<TCollection, T>(Settings settings)
        : LabelConverter<TCollection, T>(settings, JsonTokenType.StartObject)
        where TCollection : class, IEnumerable<T>
    {
        private readonly JsonTypeInfo<List<T>> list = settings.Configure(
            JsonMetadataServices.CreateListInfo<List<T>, T>(settings.Options, new() { ObjectCreator = () => [] }));

        private readonly JsonTypeInfo<IEnumerable<T>> sequence = settings.Configure(
            JsonMetadataServices.CreateIEnumerableInfo<IEnumerable<T>, T>(settings.Options, new()));

        protected override bool CanCreate(CollectionLabel label) => SequenceFactory<T>.CanCreate(label);

        protected override object ReadItems(ref Utf8JsonReader reader, CollectionLabel label) =>
            SequenceFactory<T>.Create(label, JsonSerializer.Deserialize(ref reader, list) ?? []);

        protected override void WriteItems(Utf8JsonWriter writer, TCollection value) => JsonSerializer.Serialize(writer, value, sequence);
    }

    private sealed class DictionaryConverter<TCollection, TKey, TValue>(Settings settings)
        : LabelConverter<TCollection, KeyValuePair<TKey, TValue>>(settings, JsonTokenType.StartArray)
        where TCollection : class, IEnumerable<KeyValuePair<TKey, TValue>>
        where TKey : notnull
    {
        private readonly JsonTypeInfo<Dictionary<TKey, TValue>> dictionary = settings.Configure(
            JsonMetadataServices.CreateDictionaryInfo<Dictionary<TKey, TValue>, TKey, TValue>(
                settings.Options, new() { ObjectCreator = () => [] }));

        private readonly JsonTypeInfo<IReadOnlyDictionary<TKey, TValue>> readOnly = settings.Configure(
            JsonMetadataServices.CreateIReadOnlyDictionaryInfo<IReadOnlyDictionary<TKey, TValue>, TKey, TValue>(settings.Options, new()));

        private readonly JsonTypeInfo<LargeDictionaries.Collector<TKey, TValue>> collector =
            settings.Configure(CreateCollectorContract(settings.Options));

        private readonly JsonEntries<TKey, TValue> single = new(settings.Options);

        static DictionaryConverter() => SinglePassJson.AddContract(CreateCollectorContract);

        protected override bool CanCreate(CollectionLabel label) => DictionaryFactory<TKey, TValue>.CanCreate(label);

        protected override object ReadItems(ref Utf8JsonReader reader, CollectionLabel label)
        {
            if (!LargeDictionaries.IsImmutable(label))
                return DictionaryFactory<TKey, TValue>.Create(label, ReadEntries(ref reader, dictionary));

            var entries = SinglePassJson.IsActive && collector.NumberHandling is null && reader.TokenType == JsonTokenType.StartObject
                ? SinglePassJson.ReadValue(ref reader, collector.Options.GetContract<LargeDictionaries.Collector<TKey, TValue>>())
                : ReadEntries(ref reader, collector);
            return entries.Complete(label);
        }

        protected override void WriteItems(Utf8JsonWriter writer, TCollection value)
        {
            if (AreKeysNames(value))
            {
                var entries = value as IReadOnlyDictionary<TKey, TValue> ?? ((IDictionary<TKey, TValue>)value).AsReadOnly();
                JsonSerializer.Serialize(writer, entries, readOnly);
                return;
            }

            writer.WriteStartArray();
            foreach (var (key, item) in value) single.Write(writer, key, item);
            writer.WriteEndArray();
        }

        private static JsonTypeInfo<LargeDictionaries.Collector<TKey, TValue>> CreateCollectorContract(JsonSerializerOptions options) =>
            JsonMetadataServices.CreateIDictionaryInfo<LargeDictionaries.Collector<TKey, TValue>, TKey, TValue>(
                options, new() { ObjectCreator = () => [] });

        private T ReadEntries<T>(ref Utf8JsonReader reader, JsonTypeInfo<T> contract) where T : IDictionary<TKey, TValue>
        {
            if (reader.TokenType != JsonTokenType.StartArray)
                return JsonSerializer.Deserialize(ref reader, contract) ?? contract.CreateObject!();

            var entries = contract.CreateObject!();
            while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
            {
                var (key, value) = single.Read(ref reader);
                entries[key] = value;
            }

            return entries;
        }

        private bool AreKeysNames(TCollection entries) => FallbackContracts.IsScalar(typeof(TKey))
            || (single.MayKeysBeNames && (!entries.Any() || single.AreKeysNames(entries.First().Key)));
    }
}
