using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace RxRaft.Testing;

/// <summary>Writes canonical JSON: without spaces, without needless escapes, and with sets and maps in a fixed order.</summary>
/// <remarks>It copies the text of each value, because a decoded number can lose digits, and a decoded string can be invalid.</remarks>
internal static class JsonText
{
    /// <summary>The first member of an object that stands for bytes which are not JSON.</summary>
    public const string Base64 = "$base64";

    private const int MaxDepth = 2_000, MaxLineLength = 100;

    private static readonly Regex Escape = new(@"\\(u....|.)");

    public static JsonElement Parse(string text) => JsonElement.Parse(text, new() { MaxDepth = MaxDepth });

    public static bool IsBase64(string json) => json.StartsWith($"{{\"{Base64}\":", StringComparison.Ordinal);

    /// <param name="value">Any JSON.</param>
    /// <param name="type">The contract, which identifies sets, maps and removed members; null to keep the order and all members.</param>
    /// <param name="level">Members that are removed at this level or below are left out.</param>
    public static string Normalize(JsonElement value, ContractType? type = null, int level = 0)
    {
        if (type?.Form == ContractForm.Nullable) type = type.Parts[0].Type;
        return value.ValueKind switch
        {
            JsonValueKind.Object => $"{{{string.Join(',', NormalizeMembers(value, type, level))}}}",
            JsonValueKind.Array => $"[{string.Join(',', NormalizeItems(value, type, level))}]",
            _ => Unescape(value.GetRawText()),
        };
    }

    /// <summary>Returns the contract of the derived type that an object names; the declared one if it names none.</summary>
    public static ContractType? FindDerivedType(JsonElement value, ContractType? declared) =>
        declared?.Discriminator is { } discriminator && value.TryGetProperty(discriminator, out var derived)
            ? declared.Find($"{discriminator}={derived}")?.Type
            : declared;

    public static string GetJson(this JsonElement owner, string member) => Normalize(owner.GetProperty(member));

    public static string? FindJson(this JsonElement owner, string member) =>
        owner.TryGetProperty(member, out var value) ? Normalize(value) : null;

    /// <summary>Returns the name as it stands between the quotes.</summary>
    public static string GetName(JsonProperty member) => Unescape(Encoding.UTF8.GetString(JsonMarshal.GetRawUtf8PropertyName(member)));

    public static string Quote(string text) => Unescape($"\"{JsonEncodedText.Encode(text)}\"");

    /// <summary>Returns an object in one line, without the members that are null.</summary>
    public static string CreateObject(params IEnumerable<(string Name, string? Json)> members) =>
        $"{{{string.Join(',', members.Where(member => member.Json is not null).Select(member => $"\"{member.Name}\":{member.Json}"))}}}";

    /// <summary>Returns an object with one line for each member that is not null.</summary>
    public static string CreateBlock(params IEnumerable<(string Name, string? Json)> members) =>
        CreateLines('{', members.Where(member => member.Json is not null).Select(member => $"\"{member.Name}\": {member.Json}"), '}');

    public static string CreateLines(char open, IEnumerable<string> items, char close) =>
        $"{open}\n  {string.Join(",\n", items).Replace("\n", "\n  ", StringComparison.Ordinal)}\n{close}";

    /// <summary>Breaks long objects and arrays into lines.</summary>
    public static string Indent(string json) => Indent(Parse(json));

    private static string Indent(JsonElement value) => value.ValueKind switch
    {
        _ when value.GetRawText() is { Length: <= MaxLineLength } line => line,
        JsonValueKind.Object => CreateBlock(value.EnumerateObject().Select(member => (GetName(member), (string?)Indent(member.Value)))),
        JsonValueKind.Array => CreateLines('[', value.EnumerateArray().Select(Indent), ']'),
        _ => value.GetRawText(),
    };

    private static IEnumerable<string> NormalizeMembers(JsonElement value, ContractType? type, int level)
    {
        type = FindDerivedType(value, type);
        var members =
            from member in value.EnumerateObject()
            let part = type?.Form is ContractForm.Object or ContractForm.Cases ? type.Find(member.Name) : null
            where !(part is { IsMember: true } && part.Levels.Removed <= level)
            let content = type?.Form switch
            {
                ContractForm.Map => type.Parts[1].Type,
                ContractForm.List or ContractForm.Set => type,      // the name is a CollectionLabel
                _ => part?.Type,
            }
            select $"\"{GetName(member)}\":{Normalize(member.Value, content, level)}";
        return type?.Form == ContractForm.Map ? Sort(members) : members;
    }

    private static IEnumerable<string> NormalizeItems(JsonElement value, ContractType? type, int level)
    {
        IEnumerable<string> NormalizeAs(ContractType? item) => value.EnumerateArray().Select(one => Normalize(one, item, level));

        return type?.Form switch
        {
            ContractForm.List => NormalizeAs(type.Parts[0].Type),
            ContractForm.Set => Sort(NormalizeAs(type.Parts[0].Type)),
            ContractForm.Map when value.EnumerateArray().FirstOrDefault().ValueKind != JsonValueKind.String => Sort(NormalizeAs(type.Pair)),
            _ => NormalizeAs(type),     // a map behind its CollectionLabel, or the failures of a Validation
        };
    }

    /// <remarks>With a <c>ReferenceHandler</c>, the order is kept, because an object must stay before the references to it.</remarks>
    private static List<string> Sort(IEnumerable<string> items)
    {
        var list = items.ToList();
        if (!list.Exists(item => item.Contains("\"$id\":", StringComparison.Ordinal))) list.Sort(StringComparer.Ordinal);
        return list;
    }

    private static string Unescape(string json) => Escape.Replace(json, escape =>
        escape.Length > 2 && (char)Convert.ToUInt16(escape.Value[2..], 16) is var character and not ('"' or '\\')
            && (char.IsLetterOrDigit(character) || char.IsPunctuation(character) || char.IsSymbol(character))
            ? character.ToString()
            : escape.Value);
}
