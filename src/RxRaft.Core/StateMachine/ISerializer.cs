using System.Buffers;

namespace RxRaft;

/// <summary>Converts values to bytes and back.</summary>
/// <remarks>
/// Logs and snapshots outlive an update of the program: a new version must be able to read the bytes of the previous ones.
/// </remarks>
public interface ISerializer<T>
{
    /// <summary>Writes a value.</summary>
    void Serialize(T value, IBufferWriter<byte> writer);

    /// <summary>Reads a value.</summary>
    /// <param name="bytes">
    /// Exactly the bytes that <see cref="Serialize"/> wrote. They never change, so the value may keep a reference to them.
    /// </param>
    T Deserialize(ReadOnlyMemory<byte> bytes);

    /// <summary>Reads a value from a snapshot. Override this for a large state, so that its bytes need not be in memory at once.</summary>
    /// <param name="bytes">
    /// Exactly the bytes that <see cref="Serialize"/> wrote. Each segment is read from the storage when its span is used, so the value must
    /// keep no reference to them.
    /// </param>
    /// <remarks>By default it copies the bytes into one array, which can have at most 2 GB.</remarks>
    T DeserializeSequence(ReadOnlySequence<byte> bytes) => bytes.Length <= System.Array.MaxLength
        ? Deserialize(bytes.ToArray())
        : throw new NotSupportedException($"A state of more than 2 GB needs a serializer that implements {nameof(DeserializeSequence)}");
}
