using System.Linq;
using System.Text.Json;

namespace RxRaft;

/// <summary>Writes the tables that have rows into the JSON of a state. This class copies their pages; others need less, or more.</summary>
internal class TableSink
{
    private static readonly TableSink Plain = new();

    [ThreadStatic]
    private static (Utf8JsonWriter? Writer, TableSink? Sink) current;

    /// <summary>Returns the sink of a writer. A converter of the application may have another writer than the state.</summary>
    public static TableSink For(Utf8JsonWriter writer) => (current.Writer == writer ? current.Sink : null) ?? Plain;

    /// <summary>Sets the sink that this thread uses for a writer, and returns the earlier one.</summary>
    public static (Utf8JsonWriter?, TableSink?) Exchange((Utf8JsonWriter?, TableSink?) next)
    {
        var earlier = current;
        current = next;
        return earlier;
    }

    public virtual void Write(Utf8JsonWriter writer, ITable table)
    {
        var hasPairs = HasPairs(table);
        WriteStart(writer, hasPairs);
        OnStarted(writer);
        foreach (var leaf in table.Rows.Leaves)
        {
            // A writer takes raw JSON only where it expects a value.
            var entries = leaf.Values[..^1];
            var raw = hasPairs ? entries : entries[WriteFirstName(writer, entries)..];
            writer.WriteRawValue(raw, skipInputValidation: true);
            OnCopied(writer, raw.Length);
        }

        WriteEnd(writer, hasPairs);
    }

    protected static bool HasPairs(ITable table) => JsonEntries.IsPair(table.Rows.Leaves.First().Values);

    protected static void WriteStart(Utf8JsonWriter writer, bool hasPairs)
    {
        if (hasPairs) writer.WriteStartArray();
        else writer.WriteStartObject();
    }

    protected static void WriteEnd(Utf8JsonWriter writer, bool hasPairs)
    {
        if (hasPairs) writer.WriteEndArray();
        else writer.WriteEndObject();
    }

    /// <summary>Called when the first bracket of a table was written.</summary>
    protected virtual void OnStarted(Utf8JsonWriter writer) { }

    /// <summary>Called when the end of a leaf was written, without its last comma.</summary>
    protected virtual void OnCopied(Utf8JsonWriter writer, int length) { }

    /// <returns>The number of bytes before the first value.</returns>
    private static int WriteFirstName(Utf8JsonWriter writer, ReadOnlySpan<byte> entries)
    {
        var name = JsonEntries.ReadName(entries);
        if (name.ValueIsEscaped) writer.WritePropertyName(name.GetString()!);
        else writer.WritePropertyName(name.ValueSpan);
        return (int)name.BytesConsumed + 1;
    }
}
