using System;
using System.Buffers;
using System.Buffers.Binary;
using System.IO;

namespace RxRaft.Releases.Domain;

/// <summary>A named state machine that issues numbers. Its state, its command and its result have serializers of the user's.</summary>
public class Tickets : RaftStateMachine<TicketCounter>
{
    public override string Name => "tickets";

    public override TicketCounter InitialState => new(Next: 1);

    protected override ISerializer<T>? CreateSerializer<T>() =>
        new NumberSerializer<TicketCounter>(counter => counter.Next, next => new(next)) as ISerializer<T>
        ?? new NumberSerializer<TakeTickets>(take => take.Count, count => new(count)) as ISerializer<T>
        ?? new NumberSerializer<long>(number => number, number => number) as ISerializer<T>;

    private sealed class NumberSerializer<T>(Func<T, long> toNumber, Func<long, T> fromNumber) : ISerializer<T>
    {
        public void Serialize(T value, IBufferWriter<byte> writer)
        {
            BinaryPrimitives.WriteInt64BigEndian(writer.GetSpan(sizeof(long)), toNumber(value));
            writer.Advance(sizeof(long));
        }

        public T Deserialize(ReadOnlyMemory<byte> bytes) => bytes.Length == sizeof(long)
            ? fromNumber(BinaryPrimitives.ReadInt64BigEndian(bytes.Span))
            : throw new InvalidDataException($"A number has 8 bytes, not {bytes.Length}");
    }
}

public sealed record TicketCounter(long Next);

/// <summary>Takes a range of numbers, and returns the first one.</summary>
[RaftCommand("take")]
public sealed record TakeTickets(long Count) : ICommand<TicketCounter, long>
{
    public (TicketCounter, long) Apply(TicketCounter state, ApplyContext context) => (new(state.Next + Count), state.Next);
}
