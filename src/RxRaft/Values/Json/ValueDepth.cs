using System.Collections.Generic;
using System.Linq;
using System.Text.Json;

namespace RxRaft;

/// <summary>The limit for the nesting of objects and arrays in the JSON of any value.</summary>
internal static class ValueDepth
{
    /// <summary>The limit, unless the options of the state machine have a <see cref="JsonSerializerOptions.MaxDepth"/>.</summary>
    public const int Default = 256;

    /// <summary>The deepest command that all nodes can read at library level 1.</summary>
    public const int AtLevel1 = 64;

    /// <summary>So many parts of a path are shown. They include the member that repeats.</summary>
    private const int ShownParts = 8;

    public static bool Exceeds(ReadOnlySpan<byte> json, int limit)
    {
        if (json.Count((byte)'{') + json.Count((byte)'[') <= limit) return false;

        var reader = new Utf8JsonReader(json, new() { MaxDepth = int.MaxValue });
        while (reader.Read())
            if (reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray && reader.CurrentDepth >= limit) return true;
        return false;
    }

    /// <summary>Names the deepest member of a value above the limit. The text has no keys or values, because it is logged.</summary>
    public static string DescribeExcess(object? value, string name, int limit)
    {
        var path = string.Concat(FindDeepestPath(value, maxLength: 2 * limit).Take(ShownParts));
        return TextFormat.Invariant($"{name}{path}... is nested more than {limit} levels deep (MaxDepth), or contains itself: ")
            + "keep such parts in a list or a dictionary, and let them refer to each other by ids";
    }

    /// <remarks>It ends at the first path of the greatest length, because a value with a cycle has no deepest one.</remarks>
    private static string[] FindDeepestPath(object? root, int maxLength)
    {
        var path = new List<string>();
        string[] deepest = [];
        Visit(root);
        return deepest;

        void Visit(object? value)
        {
            if (path.Count > deepest.Length) deepest = [.. path];
            if (value is null) return;

            foreach (var (name, part, _) in UnwritableParts.GetParts(value).TakeWhile(_ => deepest.Length < maxLength))
            {
                path.Add(name);
                Visit(part);
                path.RemoveAt(path.Count - 1);
            }
        }
    }
}
