using System.Linq;
using System.Text;
using System.Text.Json;

namespace RxRaft.Testing;

/// <summary>Converts states, commands or results to the JSON in a recording, and back. Other formats become Base64.</summary>
/// <param name="serializer">The state machine's serializer for these values.</param>
/// <param name="type">The contract of what it writes.</param>
/// <param name="level">The level of the recording.</param>
internal sealed class RecordedFormat<T>(ISerializer<T> serializer, ContractType type, int level)
{
    /// <param name="value">The state, command or result.</param>
    /// <param name="commandName">The stored name of the command; null if the value is a state.</param>
    public string Write(T value, string? commandName = null)
    {
        var bytes = serializer.ToPlain(serializer.ToBytes(value));      // a recording keeps no white space, and so no mark
        var isOwnFormat = (commandName is null ? type : type.Find(commandName)!.Type) == ContractType.Custom;
        if (!isOwnFormat) return JsonText.Normalize(JsonText.Parse(Encoding.UTF8.GetString(bytes.Span)), type);

        return FindExactJson(bytes.Span) ?? JsonText.CreateObject(
            (JsonText.Base64, $"\"{Convert.ToBase64String(bytes.Span)}\""),
            ("of", commandName is null ? null : JsonText.Quote(commandName)));
    }

    public T Read(string json) => serializer.Deserialize(GetBytes(json));

    /// <summary>Returns whether a serializer of the application has written a value.</summary>
    public bool IsOwnFormat(string json) => type == ContractType.Custom || JsonText.IsBase64(json)
        || (type.Form == ContractForm.Cases && JsonText.Parse(json) is { ValueKind: JsonValueKind.Object } named
            && named.EnumerateObject().Any(command => type.Find(command.Name)?.Type == ContractType.Custom));

    /// <summary>Reads the stored data as a node does for its digests.</summary>
    public StoredData Inspect(string json) => StoredData.Inspect(GetBytes(json), type, level);

    /// <summary>Returns the JSON without removed members, as a recording keeps it.</summary>
    /// <remarks>The release that deletes such a member could not distinguish it from data that has changed.</remarks>
    public string DropRemovedMembers(string json) => JsonText.Normalize(JsonText.Parse(json), type, level);

    private static byte[] GetBytes(string json) =>
        JsonText.IsBase64(json) ? JsonText.Parse(json).GetProperty(JsonText.Base64).GetBytesFromBase64() : Encoding.UTF8.GetBytes(json);

    /// <remarks>A serializer of the application must get back exactly its bytes, even if they look like JSON.</remarks>
    private static string? FindExactJson(ReadOnlySpan<byte> bytes)
    {
        try
        {
            var json = JsonText.Normalize(JsonText.Parse(Encoding.UTF8.GetString(bytes)));
            return bytes.SequenceEqual(Encoding.UTF8.GetBytes(json)) ? json : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
