using System.Buffers;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace RxRaft;

/// <summary>Writes the contract of one feature level as JSON, and reads it for a comparison.</summary>
/// <remarks>
/// A type without parts is written as its kind, such as <c>"Int32"</c>. Any other type is an object with its kind in <c>"$"</c>, and one
/// member for each part. A type that occurs again is a reference to its first occurrence, such as <c>"as state.Orders.value"</c>.
/// </remarks>
internal static class ContractJson
{
    private const string KindName = "$", Reference = "as ", BeforeDefault = " = ", BeforeTuple = " with the items ";
    private const int MaxDepth = 1_000;

    public static string Write(ContractType root, int level)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var paths = new Dictionary<ContractType, string>();
        using (var writer = new Utf8JsonWriter(bytes, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
            WriteType(writer, root, path: "");
        return Encoding.UTF8.GetString(bytes.WrittenSpan);

        void WriteType(Utf8JsonWriter writer, ContractType? type, string path)
        {
            if (type is null || !type.GetParts(level).Any()) writer.WriteStringValue(type?.Kind);
            else if (!paths.TryAdd(type, path)) writer.WriteStringValue(Reference + paths[type]);
            else WriteParts(writer, type, path);
        }

        void WriteParts(Utf8JsonWriter writer, ContractType type, string path)
        {
            writer.WriteStartObject();
            writer.WriteString(KindName, type.Kind);
            foreach (var part in type.GetParts(level))
            {
                writer.WritePropertyName(part.GetKey(level) + (part.TupleNames is null ? "" : BeforeTuple + part.TupleNames));
                WriteType(writer, part.Type, Combine(path, part.Name));
            }

            writer.WriteEndObject();
        }
    }

    /// <summary>Reads a contract. Its types have only their kinds and parts, which is enough for a comparison.</summary>
    /// <exception cref="JsonException">The text is not a contract.</exception>
    public static ContractType Read(string json)
    {
        using var document = JsonDocument.Parse(json, new() { MaxDepth = MaxDepth });
        var byPath = new Dictionary<string, ContractType>();
        return ReadType(document.RootElement, path: "") ?? throw new JsonException("A contract is null");

        ContractType? ReadType(JsonElement element, string path)
        {
            if (element.ValueKind == JsonValueKind.Null) return null;
            if (element.ValueKind != JsonValueKind.Object) return ReadName(element.ToString());

            var type = byPath[path] = new(ContractForm.Object, element.TryGetProperty(KindName, out var kind) ? kind.ToString() : "");
            type.Parts = [.. element.EnumerateObject().Where(member => member.Name != KindName).Select(member => ReadPart(member, path))];
            return type;
        }

        ContractType ReadName(string name) => !name.StartsWith(Reference, StringComparison.Ordinal)
            ? new(ContractForm.Scalar, name)
            : byPath.GetValueOrDefault(name[Reference.Length..]) ?? throw new JsonException($"A contract has no type '{name}'");

        ContractPart ReadPart(JsonProperty member, string path)
        {
            var label = member.Name.Split(BeforeTuple, count: 2);
            var key = label[0].Split(BeforeDefault, count: 2);
            return new(key[0], ReadType(member.Value, Combine(path, key[0])))
            {
                Default = key.ElementAtOrDefault(1),
                TupleNames = label.ElementAtOrDefault(1),
            };
        }
    }

    public static string Combine(string path, string name) =>
        path is "" ? name : name.Contains('.') ? $"{path}['{name}']" : $"{path}.{name}";
}
