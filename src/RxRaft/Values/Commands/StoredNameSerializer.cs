using System.Buffers;
using System.Collections.Generic;
using System.Linq;
using System.Text.Json;

namespace RxRaft;

/// <summary>Converts the commands of one type, or their results, without the stored name.</summary>
internal abstract class ContentSerializer<T> : IMessageSerializer<T>
{
    /// <summary>The declared type of the command or result.</summary>
    public abstract Type Type { get; }

    /// <summary>Null if the application has chosen another format.</summary>
    public abstract JsonSerializerOptions? JsonOptions { get; }

    public abstract void Write(T value, IBufferWriter<byte> writer);

    public abstract T Read(ReadOnlyMemory<byte> bytes, ValueSource source);

    public abstract ReadOnlyMemory<byte> ToPlain(ReadOnlyMemory<byte> bytes);

    public abstract bool IsTooDeepForLevel1(ReadOnlyMemory<byte> bytes);
}

/// <summary>Converts any command of a state machine, or any result, with the command's stored name. Thread-safe.</summary>
/// <remarks>
/// The bytes are <c>{"deposit":</c>, the content and <c>}</c>. So they are JSON if the content is, and the format of one type does not
/// depend on that of the others.
/// </remarks>
internal sealed class StoredNameSerializer<TState, T> : ISerializer<T>, IMessageSerializer<T>
{
    private readonly CommandTable<TState> table;
    private readonly Func<T, Type> getCommandType;
    private readonly Entry[] entries;
    private readonly Dictionary<Type, Entry> byType;

    public StoredNameSerializer(
        CommandTable<TState> table, Func<T, Type> getCommandType, Func<CommandKind<TState>, ContentSerializer<T>> createContent)
    {
        (this.table, this.getCommandType) = (table, getCommandType);
        entries = [.. table.Kinds.Select(kind =>
            new Entry(kind, [.. "{\""u8, .. JsonEncodedText.Encode(kind.Name).EncodedUtf8Bytes, .. "\":"u8], createContent(kind)))];
        byType = entries.ToDictionary(entry => entry.Kind.Type);
    }

    public IEnumerable<(string Name, ContentSerializer<T> Content)> Contents => entries.Select(entry => (entry.Kind.Name, entry.Content));

    public void Serialize(T value, IBufferWriter<byte> writer)
    {
        var type = getCommandType(value);
        var entry = byType.TryGetValue(type, out var known) ? known : throw table.CreateUnknown(type);
        writer.Write(entry.Start);
        entry.Content.Write(value, writer);
        writer.Write("}"u8);
    }

    /// <summary>Returns false if the application has chosen another format for the type of a value.</summary>
    public bool IsJson(T value) => byType[getCommandType(value)].Content.JsonOptions is not null;

    public T Deserialize(ReadOnlyMemory<byte> bytes) => Read(bytes, ValueSource.Storage);

    public T Read(ReadOnlyMemory<byte> bytes, ValueSource source)
    {
        var (entry, content) = Split(bytes);
        return entry.Content.Read(content, source);
    }

    public ReadOnlyMemory<byte> ToPlain(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Span is not [.., MessageNotes.Mark, (byte)'}']) return bytes;

        var (entry, content) = Split(bytes);
        var plain = entry.Content.ToPlain(content);
        return plain.Equals(content) ? bytes : (byte[])[.. entry.Start, .. plain.Span, (byte)'}'];
    }

    public bool IsTooDeepForLevel1(ReadOnlyMemory<byte> bytes)
    {
        var (entry, content) = Split(bytes);
        return entry.Content.IsTooDeepForLevel1(content);
    }

    /// <remarks>Every node reads every command. So the usual wrapper is removed without parsing.</remarks>
    private (Entry Entry, ReadOnlyMemory<byte> Content) Split(ReadOnlyMemory<byte> bytes)
    {
        var span = bytes.Span;
        foreach (var entry in entries)
            if (span.StartsWith(entry.Start) && span.EndsWith("}"u8)) return (entry, bytes[entry.Start.Length..^1]);

        // A client in another language may write spaces or escapes.
        span = span.TrimEnd(" \t\r\n"u8);
        var reader = new Utf8JsonReader(span);
        if (!span.EndsWith("}"u8) || !reader.Read() || !reader.Read() || reader.TokenType != JsonTokenType.PropertyName)
            throw new JsonException("A command or result needs an object whose only member has the stored name of the command");

        return (byType[table[reader.GetString()!].Type], bytes[(int)reader.BytesConsumed..(span.Length - 1)]);
    }

    private sealed record Entry(CommandKind<TState> Kind, byte[] Start, ContentSerializer<T> Content);
}
