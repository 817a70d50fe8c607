using System.Collections.Generic;
using System.Linq;
using System.Text.Json;

namespace RxRaft.Testing;

/// <summary>Compares the comparers of two stored states, by the <see cref="CollectionLabel"/> of each set and dictionary.</summary>
/// <remarks>
/// Digests leave the labels out, because a release may change the class of a collection. Reading the recorded state would not do either:
/// a constructor can replace its comparers with today's.
/// </remarks>
internal static class RecordedComparers
{
    /// <summary>Names a collection that has another comparer; null if there is none. Both texts must have the same data.</summary>
    public static string? DescribeDifference(string recorded, string current, ContractType type)
    {
        var (before, after) = (CountIgnoringCase(recorded, type), CountIgnoringCase(current, type));

        // A member that has its default may be absent on one side.
        var path = before.Keys.Where(after.ContainsKey).Order(StringComparer.Ordinal).FirstOrDefault(key => before[key] != after[key]);
        return path is null ? null
            : after[path] > before[path] ? $"{path} has the comparer {CollectionKind.IgnoreCase}, but was recorded with another"
            : $"{path} was recorded with the comparer {CollectionKind.IgnoreCase}, but has another";
    }

    /// <remarks>The items of a collection share one path, because labels can change their order in the text.</remarks>
    private static Dictionary<string, int> CountIgnoringCase(string json, ContractType type) =>
        FindCollections(JsonText.Parse(json), type, "state")
            .GroupBy(collection => collection.Path)
            .ToDictionary(place => place.Key, place => place.Count(collection => collection.IgnoresCase));

    private static IEnumerable<(string Path, bool IgnoresCase)> FindCollections(JsonElement value, ContractType? type, string path)
    {
        if (type is null || value.ValueKind is not (JsonValueKind.Object or JsonValueKind.Array)) return [];
        if (type.Form == ContractForm.Nullable) return FindCollections(value, type.Parts[0].Type, path);
        if (type.Form is not (ContractForm.List or ContractForm.Set or ContractForm.Map)) return FindInMembers(value, type, path);

        var (label, items) = SplitLabel(value, type.Form);
        var ignoresCase = label is not null && CollectionLabel.Parse(label).IgnoresCase;
        var inner = items.ValueKind switch
        {
            JsonValueKind.Array => items.EnumerateArray()
                .SelectMany(item => FindCollections(item, type.Form == ContractForm.Map ? type.Pair : type.Parts[0].Type, $"{path}[]")),
            JsonValueKind.Object when type.Form == ContractForm.Map =>
                items.EnumerateObject().SelectMany(entry => FindCollections(entry.Value, type.Parts[1].Type, $"{path}[]")),
            _ => [],
        };
        return inner.Prepend((path, ignoresCase));
    }

    private static IEnumerable<(string Path, bool IgnoresCase)> FindInMembers(JsonElement value, ContractType type, string path)
    {
        if (value.ValueKind != JsonValueKind.Object || type.Form is not (ContractForm.Object or ContractForm.Cases)) return [];

        var actual = JsonText.FindDerivedType(value, type);
        return value.EnumerateObject()
            .SelectMany(member => FindCollections(member.Value, actual?.Find(member.Name)?.Type, $"{path}.{JsonText.GetName(member)}"));
    }

    /// <summary>Takes <c>["label",{...}]</c> or <c>{"label":[...]}</c> apart.</summary>
    private static (string? Label, JsonElement Items) SplitLabel(JsonElement value, ContractForm form) => (form, value.ValueKind) switch
    {
        (ContractForm.Map, JsonValueKind.Array) when value.GetArrayLength() == 2 && value[0].ValueKind == JsonValueKind.String =>
            (value[0].GetString(), value[1]),
        (not ContractForm.Map, JsonValueKind.Object) when value.EnumerateObject().ToList() is [var labelled] =>
            (labelled.Name, labelled.Value),
        _ => (null, value),
    };
}
