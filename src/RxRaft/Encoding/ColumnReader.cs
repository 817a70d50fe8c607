using Google.Protobuf.Collections;

namespace RxRaft.Transport;

/// <summary>Reads a column that a <see cref="ColumnWriter{T}"/> has written.</summary>
internal struct ColumnReader<T>(RepeatedField<T> values) where T : struct
{
    private T last;
    private int nextIndex;

    /// <summary>Number of values that were read from the column, without repetitions of its last value.</summary>
    public readonly int ReadCount => nextIndex;

    /// <summary>Returns the next value. After the end of the column, that is its last value.</summary>
    public T Next() => nextIndex < values.Count ? last = values[nextIndex++] : last;

    public readonly T Peek() => nextIndex < values.Count ? values[nextIndex] : last;
}

/// <summary>Reads a column that a <see cref="DeltaWriter"/> has written.</summary>
internal struct DeltaReader(RepeatedField<long> values)
{
    private ColumnReader<long> deltas = new(values);
    private ulong previous;

    /// <summary>Number of deltas that were read from the column, without repetitions of its last one.</summary>
    public readonly int ReadCount => deltas.ReadCount;

    /// <summary>Returns the next value.</summary>
    public ulong Next() => previous = unchecked(previous + (ulong)deltas.Next());

    public readonly ulong Peek() => unchecked(previous + (ulong)deltas.Peek());
}
