using Google.Protobuf.Collections;

namespace RxRaft.Transport;

/// <summary>Writes a column of <see cref="Proto.Payloads"/>. Omits repeated values at its end.</summary>
internal struct ColumnWriter<T>(RepeatedField<T> values) where T : struct, IEquatable<T>
{
    private T last;
    private int repeatCount;

    /// <summary>Adds a value. A value equal to the last one is only written if a different one follows.</summary>
    public void Add(T value)
    {
        if (value.Equals(last))
        {
            repeatCount++;
            return;
        }

        for (; repeatCount > 0; repeatCount--) values.Add(last);
        values.Add(value);
        last = value;
    }
}

/// <summary>Writes a column of <see cref="Proto.Payloads"/> that contains deltas.</summary>
internal struct DeltaWriter(RepeatedField<long> values)
{
    private ColumnWriter<long> deltas = new(values);
    private ulong previous;

    /// <summary>Adds a value as the difference to the previous one.</summary>
    public void Add(ulong value)
    {
        deltas.Add(unchecked((long)(value - previous)));
        previous = value;
    }
}
