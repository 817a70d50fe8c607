using System.Linq;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft;

/// <summary>Converts a value that is wrapped in an object, with its command's stored name as the key.</summary>
internal abstract class StoredNameConverter<TState, T>(CommandTable<TState> table) : CaseConverter<T>
{
    private readonly (byte[] Start, CommandKind<TState> Kind)[] starts =
        [.. table.Kinds.Select(kind => ((byte[])[.. "{\""u8, .. kind.EncodedName.EncodedUtf8Bytes, .. "\":"u8], kind))];

    public CommandTable<TState> Table { get; } = table;

    /// <remarks>Every node reads every command. So the wrapper is removed without parsing, and the content is parsed only once.</remarks>
    public override T ReadDocument(ReadOnlySpan<byte> json, JsonTypeInfo<T> contract)
    {
        foreach (var (start, kind) in starts)
            if (json.StartsWith(start) && json.EndsWith("}"u8)) return ReadContent(kind, json[start.Length..^1], contract.Options);
        return base.ReadDocument(json, contract);
    }

    protected override T ReadCase(ref Utf8JsonReader reader, JsonSerializerOptions options)
    {
        var kind = Table[reader.GetString()!];
        return ReadContent(kind, JsonMarshal.GetRawUtf8Value(JsonElement.ParseValue(ref reader)), options);
    }

    protected abstract T ReadContent(CommandKind<TState> kind, ReadOnlySpan<byte> json, JsonSerializerOptions options);

    protected CommandKind<TState> WriteStart(Utf8JsonWriter writer, Type command)
    {
        var kind = Table[command];
        writer.WriteStartObject();
        writer.WritePropertyName(kind.EncodedName);
        return kind;
    }
}

/// <summary>Converts a typed command, as in <c>{"deposit":{"Amount":5}}</c>.</summary>
internal sealed class CommandConverter<TState>(CommandTable<TState> table) : StoredNameConverter<TState, ICommand<TState>>(table)
{
    public override UnionCase[] Cases => [.. Table.Kinds.Select(kind => new UnionCase(kind.Name, kind.Type))];

    public override Type GetContentType(ICommand<TState> value) => Table[value.GetType()].Type;

    public override void Write(Utf8JsonWriter writer, ICommand<TState> value, JsonSerializerOptions options)
    {
        WriteStart(writer, value.GetType()).Write(writer, value, options);
        writer.WriteEndObject();
    }

    protected override ICommand<TState> ReadContent(CommandKind<TState> kind, ReadOnlySpan<byte> json, JsonSerializerOptions options) =>
        kind.ReadCommand(json, options);
}

/// <summary>Converts the result of a typed command, as in <c>{"deposit":105}</c>.</summary>
internal sealed class RaftResultConverter<TState>(CommandTable<TState> table) : StoredNameConverter<TState, RaftResult>(table)
{
    public override UnionCase[] Cases => [.. Table.Kinds.Select(kind => new UnionCase(kind.Name, kind.ResultType))];

    public override Type GetContentType(RaftResult value) => Table[value.CommandType].ResultType;

    public override void Write(Utf8JsonWriter writer, RaftResult value, JsonSerializerOptions options)
    {
        WriteStart(writer, value.CommandType).Write(writer, value, options);
        writer.WriteEndObject();
    }

    protected override RaftResult ReadContent(CommandKind<TState> kind, ReadOnlySpan<byte> json, JsonSerializerOptions options) =>
        kind.ReadResult(json, options);
}
