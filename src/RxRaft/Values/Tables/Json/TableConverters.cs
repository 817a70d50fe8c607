using System.Linq;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace RxRaft;

/// <summary>Converts a table to the JSON of a dictionary, and back.</summary>
/// <param name="given">The options of the state machine, which determine the format of the rows within a table.</param>
/// <param name="form">Only in that of a state can the rows be written as they are.</param>
/// <param name="checks">What a table that is read must satisfy. Stored rows are never refused.</param>
internal sealed class TableConverters(JsonSerializerOptions given, JsonForm form, EditKind checks = EditKind.Load) : JsonConverterFactory
{
    public JsonSerializerOptions Given => given;

    public JsonForm Form => form;

    public EditKind Checks => checks;

    /// <summary>Returns converters that refuse what <c>SetItem</c> would refuse.</summary>
    public TableConverters ForRequests() => new(given, form, EditKind.Set);

    public override bool CanConvert(Type typeToConvert) => TableTypes.IsTable(typeToConvert);

    public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
        TableTypes.CreateEmpty(typeToConvert).CreateConverter(this);
}

/// <summary>A <see cref="TableConverter{TKey, TRow}"/> of any types.</summary>
internal interface ITableConverter;

/// <inheritdoc cref="TableConverters" path="/summary"/>
internal sealed class TableConverter<TKey, TRow>(TableConverters settings)
    : JsonConverter<Table<TKey, TRow>>, ITableConverter where TKey : notnull
{
    private JsonEntries<TKey, TRow>? entries;

    private TableFormat<TKey, TRow> Format => field ??= TableFormat<TKey, TRow>.For(settings.Given);

    public override Table<TKey, TRow> Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        if (reader.TokenType == JsonTokenType.Number && TableHoles.Find(ref reader) is { } content) return new(Format, content);
        if (reader.TokenType is not (JsonTokenType.StartObject or JsonTokenType.StartArray)) throw new JsonException();

        try
        {
            return new(Format, ReadRows(ref reader, entries ??= new(options)));
        }
        catch (ArgumentException refusal) when (settings.Checks != EditKind.Load && LoggableMessages.IsMarked(refusal))
        {
            throw LoggableMessages.Mark(new JsonException(refusal.Message));
        }
    }

    public override void Write(Utf8JsonWriter writer, Table<TKey, TRow> value, JsonSerializerOptions options)
    {
        entries ??= new(options);
        if (value.IsEmpty) WriteEmpty(writer, entries.MayKeysBeNames);
        else if (settings.Form != JsonForm.State) WriteRows(writer, value, entries);
        else if (writer.CurrentDepth <= Format.MaxDepth) TableSink.For(writer).Write(writer, value.InFormat(Format));
        else throw new SerializationLossException(ValueDepth.DescribeExcess(value: null, "the place of a table", Format.MaxDepth));
    }

    private TableContent ReadRows(ref Utf8JsonReader reader, JsonEntries<TKey, TRow> format)
    {
        var edit = new TableEdit<TKey, TRow>(Format, Format.Empty, settings.Checks);
        while (reader.Read() && reader.TokenType is not (JsonTokenType.EndObject or JsonTokenType.EndArray))
        {
            if (reader.TokenType == JsonTokenType.String)
                throw LoggableMessages.Mark(new JsonException(
                    "A dictionary with its own comparer cannot be read as a table: copy it into a new member, in UpgradeState"));

            var (key, row) = format.Read(ref reader);
            edit.Set(key, row);
        }

        return edit.Complete();
    }

    private static void WriteEmpty(Utf8JsonWriter writer, bool isObject) => writer.WriteRawValue(isObject ? "{}"u8 : "[]"u8);

    private static void WriteRows(Utf8JsonWriter writer, Table<TKey, TRow> table, JsonEntries<TKey, TRow> format)
    {
        var sample = table.Keys.First();
        format.WriteStart(writer, sample);
        foreach (var (key, row) in table) format.Write(writer, key, row);
        if (format.AreKeysNames(sample)) writer.WriteEndObject();
        else writer.WriteEndArray();
    }
}
