using System.Buffers;
using System.Buffers.Binary;

namespace RxRaft.Benchmarks;

/// <summary>Counts itself, and returns the count. Its content is ignored.</summary>
[RaftCommand("count")]
internal sealed record Count(ReadOnlyMemory<byte> Content) : ICommand<long, long>
{
    public (long State, long Result) Apply(long state, ApplyContext context) => (state + 1, state + 1);
}

/// <summary>Counts its commands, which are raw bytes.</summary>
internal sealed class CountingStateMachine : RaftStateMachine<long>
{
    public override long InitialState => 0;

    protected override ISerializer<T>? CreateSerializer<T>() =>
        new NumberSerializer() as ISerializer<T> ?? new BytesSerializer() as ISerializer<T>;

    private sealed class NumberSerializer : ISerializer<long>
    {
        public void Serialize(long value, IBufferWriter<byte> writer)
        {
            BinaryPrimitives.WriteInt64LittleEndian(writer.GetSpan(sizeof(long)), value);
            writer.Advance(sizeof(long));
        }

        public long Deserialize(ReadOnlyMemory<byte> bytes) => BinaryPrimitives.ReadInt64LittleEndian(bytes.Span);
    }

    private sealed class BytesSerializer : ISerializer<Count>
    {
        public void Serialize(Count value, IBufferWriter<byte> writer) => writer.Write(value.Content.Span);

        public Count Deserialize(ReadOnlyMemory<byte> bytes) => new(bytes);
    }
}
