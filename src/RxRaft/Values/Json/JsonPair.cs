using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft;

/// <summary>An entry of a map or dictionary, written like a tuple. Both members are required: an empty object means lost data.</summary>
internal sealed class JsonPair<TKey, TValue>
{
    public TKey? Key { get; set; }

    public TValue? Value { get; set; }

    public static JsonTypeInfo<JsonPair<TKey, TValue>> CreateContract(JsonSerializerOptions options)
    {
        var contract = JsonMetadataServices.CreateObjectInfo<JsonPair<TKey, TValue>>(options, new()
        {
            ObjectCreator = () => new(),
            PropertyMetadataInitializer = _ =>
            [
                CreateProperty(options, "Item1", pair => pair.Key, (pair, key) => pair.Key = key),
                CreateProperty(options, "Item2", pair => pair.Value, (pair, value) => pair.Value = value),
            ],
        });
        contract.UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow;
        return contract;
    }

    public static (TKey, TValue) ToTuple(JsonPair<TKey, TValue>? pair) =>
        pair is null ? throw new JsonException("An entry of a map is null") : (pair.Key!, pair.Value!);

    private static JsonPropertyInfo CreateProperty<T>(
        JsonSerializerOptions options, string name, Func<JsonPair<TKey, TValue>, T> get, Action<JsonPair<TKey, TValue>, T?> set)
    {
        var property = JsonMetadataServices.CreatePropertyInfo<T>(options, new()
        {
            DeclaringType = typeof(JsonPair<TKey, TValue>),
            PropertyName = name,
            IsProperty = true,
            IsPublic = true,
            IgnoreCondition = JsonIgnoreCondition.Never,
            Getter = pair => get((JsonPair<TKey, TValue>)pair),
            Setter = (pair, value) => set((JsonPair<TKey, TValue>)pair, value),
        });
        property.IsRequired = true;
        return property;
    }
}
