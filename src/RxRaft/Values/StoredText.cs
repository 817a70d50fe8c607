using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace RxRaft;

/// <summary>Shows stored commands and results to operators, whole and in a form that they can search.</summary>
internal static class StoredText
{
    /// <summary>Above the limit of values, for the stored name around a command, and for a state machine that has raised it.</summary>
    private const int MaxDepth = 4 * ValueDepth.Default;

    /// <summary>Options that write JSON with as few escapes as possible.</summary>
    /// <remarks>Stored JSON escapes letters such as ü and the + of an address, so a search for them would find nothing.</remarks>
    public static JsonSerializerOptions Readable { get; } = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,      // not for HTML
        MaxDepth = 2 * MaxDepth,
    };

    /// <summary>Returns a text as <see cref="Readable"/> writes it between quotes.</summary>
    public static string Escape(string text) => JsonValue.Create(text).ToJsonString(Readable)[1..^1];

    /// <summary>Returns a time in UTC, such as <c>2027-01-05T09:30:00.250Z</c>.</summary>
    public static string FormatTime(long utcTicks) => BackupTimes.Format(new(utcTicks, TimeSpan.Zero));

    /// <summary>Returns a command or result without the stored name that <see cref="StoredNameSerializer{TState, T}"/> adds.</summary>
    public static ReadOnlyMemory<byte> GetContent(ReadOnlyMemory<byte> bytes)
    {
        var reader = new Utf8JsonReader(bytes.Span);
        reader.Read();      // the opening brace
        reader.Read();      // the stored name
        return bytes[(int)reader.BytesConsumed..bytes.Span.LastIndexOf((byte)'}')];
    }

    /// <returns>False unless the bytes are JSON that can be written again.</returns>
    public static bool TryParse(ReadOnlySpan<byte> bytes, out JsonNode? json)
    {
        try
        {
            json = JsonNode.Parse(bytes, documentOptions: new() { MaxDepth = MaxDepth });
            _ = json?.ToJsonString(Readable);       // half a surrogate pair fails only here
            return true;
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException or ArgumentException)
        {
            json = null;
            return false;
        }
    }
}
