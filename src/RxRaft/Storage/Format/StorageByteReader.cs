namespace RxRaft.Storage;

/// <summary>Reads the bytes of a file, and reports invalid ones as a <see cref="StorageCorruptionException"/> with their offset.</summary>
/// <param name="bytes">The input.</param>
/// <param name="path">The path of the file, for messages.</param>
/// <param name="offset">The offset of the first byte in the file.</param>
internal sealed class StorageByteReader(ReadOnlyMemory<byte> bytes, string path, long offset) : ByteReader(bytes)
{
    public override StorageCorruptionException CreateException(string problem) => new(path, offset + Position, problem);
}
