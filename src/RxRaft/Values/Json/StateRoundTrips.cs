using System.Buffers;

namespace RxRaft;

/// <summary>Reads a state back from its bytes, for a check.</summary>
/// <remarks>The copy shares the rows of tables, which were checked when they were added.</remarks>
internal static class StateRoundTrips
{
    /// <summary>Writes a state, and returns the function that reads it back.</summary>
    public static Func<ReadOnlySequence<byte>, T> WriteForCopy<T>(this ISerializer<T> serializer, T state, IBufferWriter<byte> writer)
    {
        if (serializer is SystemTextJsonSerializer<T> { HasTables: true } json) return json.SerializeWithoutRows(state, writer);

        serializer.Serialize(state, writer);
        return serializer.DeserializeSequence;
    }

    public static T CreateCopy<T>(this ISerializer<T> serializer, T state)
    {
        var buffer = new ArrayBufferWriter<byte>();
        return serializer.WriteForCopy(state, buffer)(new(buffer.WrittenMemory));
    }
}
