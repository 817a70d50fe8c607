using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace RxRaft;

/// <summary>A 64-bit hash that is the same in every process. It detects accidents, not attacks.</summary>
internal static class StableHash
{
    /// <summary>Adds a number to a hash, with the finalizer of SplitMix64. The result depends on the order of the numbers.</summary>
    public static ulong Add(ulong hash, ulong number) => Randomness.Mix((hash + 1) * 0x9E3779B97F4A7C15 + number);

    public static ulong Compute(string text) => Compute(MemoryMarshal.AsBytes(text.AsSpan()));

    public static ulong Compute(ReadOnlySpan<byte> bytes)
    {
        var hash = Add(1, (ulong)bytes.Length);
        for (; bytes.Length >= sizeof(ulong); bytes = bytes[sizeof(ulong)..])
            hash = Add(hash, BinaryPrimitives.ReadUInt64LittleEndian(bytes));

        var rest = 0UL;
        foreach (var value in bytes) rest = rest << 8 | value;
        return Add(hash, rest);
    }
}
