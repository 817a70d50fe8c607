using System.Buffers;
using System.Buffers.Binary;
using RxRaft;

namespace Examples;

// begin-snippet: serializers-other-formats
public sealed class NumberSerializer : ISerializer<long>
{
    public void Serialize(long value, IBufferWriter<byte> writer)
    {
        BinaryPrimitives.WriteInt64LittleEndian(writer.GetSpan(sizeof(long)), value);
        writer.Advance(sizeof(long));
    }

    public long Deserialize(ReadOnlyMemory<byte> bytes) => bytes.Length == sizeof(long)
        ? BinaryPrimitives.ReadInt64LittleEndian(bytes.Span)
        : throw new InvalidDataException($"A number has 8 bytes, not {bytes.Length}");
}

public sealed class IdAllocator : IStateMachine<long, long, long>
{
    public long InitialState => 1;

    public ISerializer<long> StateSerializer { get; } = new NumberSerializer();

    public ISerializer<long> CommandSerializer => StateSerializer;

    public ISerializer<long> ResultSerializer => StateSerializer;

    // Reserves a range of ids, and returns the first one.
    public (long State, long Result) Apply(long nextId, long count, ApplyContext context)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(count);
        return (checked(nextId + count), nextId);
    }
}
// end-snippet
