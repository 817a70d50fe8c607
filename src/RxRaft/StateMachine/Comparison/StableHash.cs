using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace RxRaft;

/// <summary>A 64-bit hash that is the same in every process. It detects accidents, not attacks.</summary>
internal static class StableHash
{
    /// <summary>Adds a number to a hash, with the finalizer of SplitMix64. The result depends on the order of the numbers.</summary>
    public static ulong Add(ulong hash, ulong number)
    {
        var mixed = (hash + 1) * 0x9E3779B97F4A7C15 + number;
        mixed = (mixed ^ (mixed >> 30)) * 0xBF58476D1CE4E5B9;
        mixed = (mixed ^ (mixed >> 27)) * 0x94D049BB133111EB;
        return mixed ^ (mixed >> 31);
    }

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
