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
// end-snippet

// begin-snippet: serializers-other-formats-2
[RaftCommand("reserve")]        // reserves a range of ids, and returns the first one
public sealed record Reserve(uint Count) : ICommand<long, long>
{
    public (long, long) Apply(long nextId, ApplyContext context) => (checked(nextId + Count), nextId);
}

public sealed class IdAllocator : RaftStateMachine<long>
{
    public override long InitialState => 1;

    // The state and the result are binary. For Reserve this returns null, so the command stays JSON.
    protected override ISerializer<T>? CreateSerializer<T>() => new NumberSerializer() as ISerializer<T>;
}
// end-snippet
