using System.Buffers;

namespace RxRaft;

/// <summary>Joins pieces of memory to a sequence, without reading or copying them. Not thread-safe.</summary>
internal sealed class SequenceBuilder
{
    private Segment? first, last;

    public void Add(ReadOnlyMemory<byte> bytes)
    {
        last = new(bytes, previous: last);
        first ??= last;
    }

    public void Add(ReadOnlySequence<byte> bytes)
    {
        foreach (var piece in bytes) Add(piece);
    }

    public ReadOnlySequence<byte> ToSequence() => last is null ? default : new(first!, 0, last, last.Memory.Length);

    private sealed class Segment : ReadOnlySequenceSegment<byte>
    {
        public Segment(ReadOnlyMemory<byte> bytes, Segment? previous)
        {
            Memory = bytes;
            if (previous is null) return;

            RunningIndex = previous.RunningIndex + previous.Memory.Length;
            previous.Next = this;
        }
    }
}
