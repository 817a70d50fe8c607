using System.Collections.Generic;
using System.Linq;
using System.Text.Json;

namespace RxRaft.Testing;

/// <summary>A place where two JSON values differ.</summary>
/// <param name="Path">A path such as <c>state.Orders[2].Status</c>, with the escapes of a JSON string.</param>
/// <param name="Old">The JSON in the first value; null if it has nothing there.</param>
/// <param name="New">The JSON in the second value; null if it has nothing there.</param>
internal sealed record JsonDifference(string Path, string? Old, string? New)
{
    /// <summary>Compares two texts from <see cref="JsonText"/>.</summary>
    public static List<JsonDifference> Find(string old, string current, string path) =>
        [.. Find(JsonText.Parse(old), JsonText.Parse(current), path)];

    private static IEnumerable<JsonDifference> Find(JsonElement? old, JsonElement? current, string path)
    {
        var whole = new JsonDifference(path, old?.GetRawText(), current?.GetRawText());
        if (whole.Old == whole.New) return [];

        return (old, current) switch
        {
            ({ ValueKind: JsonValueKind.Object } first, { ValueKind: JsonValueKind.Object } second) =>
                Compare(GetMembers(first), GetMembers(second), path),

            // If both have the same items, their order or their number differs.
            ({ ValueKind: JsonValueKind.Array } first, { ValueKind: JsonValueKind.Array } second) =>
                Compare(GetOwnItems(first, second), GetOwnItems(second, first), path).DefaultIfEmpty(whole),
            _ => [whole],
        };
    }

    private static IEnumerable<JsonDifference> Compare(
        ILookup<string, JsonElement?> old, ILookup<string, JsonElement?> current, string path) =>
        from step in old.Concat(current).Select(part => part.Key).Distinct()
        from difference in Find(old[step].FirstOrDefault(), current[step].FirstOrDefault(), (path + step).TrimStart('.'))
        select difference;

    private static ILookup<string, JsonElement?> GetMembers(JsonElement value) =>
        value.EnumerateObject().ToLookup(member => $".{JsonText.GetName(member)}", member => (JsonElement?)member.Value);

    /// <summary>Returns the items that another array lacks. So an inserted item is one difference, although it moves all others.</summary>
    private static ILookup<string, JsonElement?> GetOwnItems(JsonElement array, JsonElement other)
    {
        var shared = other.EnumerateArray().Select(item => item.GetRawText()).ToHashSet();
        return array.EnumerateArray().Index().Where(item => !shared.Contains(item.Item.GetRawText()))
            .ToLookup(item => TextFormat.Invariant($"[{item.Index}]"), item => (JsonElement?)item.Item);
    }
}
