using System.Buffers;
using Google.Protobuf;

namespace RxRaft.Tests;

/// <summary>It throws for unknown fields, as serializers.md describes.</summary>
internal sealed class ProtobufSerializer<T> : ISerializer<T> where T : IMessage<T>, new()
{
    private static readonly MessageParser<T> Parser = new MessageParser<T>(() => new()).WithDiscardUnknownFields(true);

    public void Serialize(T value, IBufferWriter<byte> writer) => value.WriteTo(writer);

    public T Deserialize(ReadOnlyMemory<byte> bytes)
    {
        var value = Parser.ParseFrom(bytes.Span);
        return value.CalculateSize() == bytes.Length ? value : throw new FormatException("The message has an unknown field");
    }
}
