using System.Collections.Generic;
using System.Text.Json;

namespace RxRaft;

/// <summary>The tables of a state whose JSON has only their numbers, from 0. So that JSON is written and read without a row.</summary>
internal sealed class TableHoles(List<TableContent> tables) : TableSink
{
    [ThreadStatic]
    private static List<TableContent>? current;

    /// <summary>Returns the table that the current token names; null unless this thread is within <see cref="Fill"/>.</summary>
    public static TableContent? Find(ref Utf8JsonReader reader) =>
        current is not null && reader.TryGetInt32(out var number) && (uint)number < current.Count ? current[number] : null;

    public override void Write(Utf8JsonWriter writer, ITable table)
    {
        writer.WriteNumberValue(tables.Count);
        tables.Add(table.Content);
    }

    /// <summary>Reads such JSON on this thread.</summary>
    public T Fill<T>(Func<T> read)
    {
        var outer = current;
        current = tables;
        try
        {
            return read();
        }
        finally
        {
            current = outer;
        }
    }
}
