using System.Buffers;
using System.Runtime.CompilerServices;

namespace RxRaft;

/// <summary>Estimates the memory that a result keeps alive, by serializing one from time to time. Not thread-safe.</summary>
/// <remarks>Without it, large results of small commands could fill the memory. Serializing all of them would slow every node.</remarks>
internal sealed class ResultSizes<TResult>(ISerializer<TResult> serializer) : IBufferWriter<byte>
{
    /// <summary>A prime number, so that the samples do not follow a cycle of commands.</summary>
    private const int SampleInterval = 251;

    /// <summary>Limits the time for a sample. A larger result is often a part of the state, and then needs no memory of its own.</summary>
    private const int MaxSize = 32 << 10;

    private byte[] scratch = [];
    private int untilSample;
    private int written;
    private int? average;

    /// <summary>Returns the bytes that a result counts. Call it for every result.</summary>
    public int Estimate(TResult result)
    {
        if (!RuntimeHelpers.IsReferenceOrContainsReferences<TResult>()) return 0;

        if (untilSample-- == 0) Sample(result);
        return average.GetValueOrDefault();
    }

    public void Advance(int count) => written += count;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        // A serializer may ask for several times the room that it needs.
        if (written >= MaxSize || sizeHint > 8 * MaxSize)
        {
            written = MaxSize;
            throw new InvalidOperationException("The result is larger than a sample");
        }

        if (scratch.Length < Math.Max(sizeHint, 1)) scratch = new byte[Math.Max(sizeHint, 256)];
        return scratch;
    }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    private void Sample(TResult result)
    {
        untilSample = SampleInterval - 1;
        written = 0;
        try
        {
            serializer.Serialize(result, this);
        }
        catch (Exception)
        {
            // What it has written so far counts. A result need not be serializable.
        }

        var size = Math.Min(written, MaxSize);
        average = average is { } previous ? (3 * previous + size) / 4 : size;
    }
}
