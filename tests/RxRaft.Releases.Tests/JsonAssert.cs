using System.Text.Json.Nodes;

namespace RxRaft.Releases;

internal static class JsonAssert
{
    /// <summary>Compares every value and the length of every list. Objects may have gained members since the release.</summary>
    public static void HasAllValues(JsonNode? expected, JsonNode? actual)
    {
        var found = Flatten(actual, "$").ToDictionary();
        var differences =
            from entry in Flatten(expected, "$")
            let value = found.GetValueOrDefault(entry.Path, "missing")
            where value != entry.Value
            select $"{entry.Path} was {entry.Value}, but is {value}";
        var report = string.Join(Environment.NewLine, differences);
        Assert.True(report is "", report);
    }

    private static IEnumerable<(string Path, string Value)> Flatten(JsonNode? node, string path) => node switch
    {
        JsonObject members => members.SelectMany(member => Flatten(member.Value, $"{path}.{member.Key}")),
        JsonArray items => items.SelectMany((item, index) => Flatten(item, $"{path}[{index}]")).Prepend((path, $"{items.Count} items")),
        _ => [(path, node?.ToJsonString() ?? "null")],
    };
}
