using System.Linq;
using System.Text.Json;

namespace RxRaft;

/// <summary>Converts a command that is a member of another value, as in <c>{"deposit":{"Amount":5}}</c>.</summary>
internal sealed class CommandConverter<TState>(CommandTable<TState> table) : CaseConverter<ICommand<TState>>
{
    public CommandTable<TState> Table => table;

    public override UnionCase[] Cases => [.. table.Kinds.Select(kind => new UnionCase(kind.Name, kind.Type))];

    public override void Write(Utf8JsonWriter writer, ICommand<TState> value, JsonSerializerOptions options)
    {
        var kind = table[value.GetType()];
        writer.WriteStartObject();
        writer.WritePropertyName(kind.Name);
        kind.Write(writer, value, options);
        writer.WriteEndObject();
    }

    protected override ICommand<TState> ReadCase(ref Utf8JsonReader reader, JsonSerializerOptions options) =>
        table[reader.GetString()!].Read(ref reader, options);
}
