using System.Buffers;
using System.Buffers.Binary;

namespace RxRaft.Benchmarks;

/// <summary>Counts the commands, and returns the count. Ignores their content.</summary>
internal sealed class CountingStateMachine : IStateMachine<long, ReadOnlyMemory<byte>, long>
{
    public long InitialState => 0;

    public ISerializer<long> StateSerializer { get; } = new NumberSerializer();

    public ISerializer<ReadOnlyMemory<byte>> CommandSerializer { get; } = new BytesSerializer();

    public ISerializer<long> ResultSerializer { get; } = new NumberSerializer();

    public (long State, long Result) Apply(long state, ReadOnlyMemory<byte> command, ApplyContext context) => (state + 1, state + 1);

    private sealed class NumberSerializer : ISerializer<long>
    {
        public void Serialize(long value, IBufferWriter<byte> writer)
        {
            BinaryPrimitives.WriteInt64LittleEndian(writer.GetSpan(sizeof(long)), value);
            writer.Advance(sizeof(long));
        }

        public long Deserialize(ReadOnlyMemory<byte> bytes) => BinaryPrimitives.ReadInt64LittleEndian(bytes.Span);
    }

    private sealed class BytesSerializer : ISerializer<ReadOnlyMemory<byte>>
    {
        public void Serialize(ReadOnlyMemory<byte> value, IBufferWriter<byte> writer) => writer.Write(value.Span);

        public ReadOnlyMemory<byte> Deserialize(ReadOnlyMemory<byte> bytes) => bytes;
    }
}
