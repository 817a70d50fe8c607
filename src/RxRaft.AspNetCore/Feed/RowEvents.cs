using System.Buffers.Text;
using System.Collections.Generic;
using System.Linq;
using System.Text.Json;

namespace RxRaft.AspNetCore;

/// <summary>Writes the versions of a table for one browser, as their changes. Not thread-safe.</summary>
/// <remarks>Each row has a text as its id, because JavaScript compares objects by identity, and rounds large numbers.</remarks>
internal sealed class RowEvents<TKey, TRow> where TKey : notnull
{
    private readonly RowTracker<TKey, TRow> tracker = new();

    public void Write(EventWriter events, Table<TKey, TRow> table)
    {
        if (tracker.MoveTo(table) is not { } changes) return;

        if (changes.IsReset) events.WriteJson("reset", (json, options) => WriteRows(json, changes.Added, options));
        else events.WriteJson("changes", (json, options) => WriteChanges(json, changes, options));
    }

    private static void WriteChanges(Utf8JsonWriter json, RowChanges<TKey, TRow> changes, JsonSerializerOptions options)
    {
        json.WriteStartObject();
        json.WritePropertyName("changed");
        WriteRows(json, changes.Added.Concat(changes.Updated), options);
        json.WritePropertyName("removed");
        WriteRows(json, changes.Removed, options);
        json.WriteEndObject();
    }

    private static void WriteRows(Utf8JsonWriter json, IEnumerable<KeyValuePair<TKey, TRow>> rows, JsonSerializerOptions options)
    {
        json.WriteStartArray();
        foreach (var (key, row) in rows)
        {
            json.WriteStartObject();
            json.WriteString("id", Base64Url.EncodeToString(TableFormat<TKey, TRow>.EncodeKey(key)));
            json.WritePropertyName("key");
            JsonSerializer.Serialize(json, key, options.GetContract<TKey>());
            json.WritePropertyName("row");
            JsonSerializer.Serialize(json, row, options.GetContract<TRow>());
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }
}
