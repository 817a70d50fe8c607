using System.IO.Hashing;
using System.Runtime.InteropServices;

namespace RxRaft;

/// <summary>A 64-bit hash that is the same in every process. It detects accidents, not attacks.</summary>
internal static class StableHash
{
    /// <summary>Adds a number to a hash, with the finalizer of SplitMix64. The result depends on the order of the numbers.</summary>
    public static ulong Add(ulong hash, ulong number) => Randomness.Mix((hash + 1) * 0x9E3779B97F4A7C15 + number);

    public static ulong Compute(string text) => Compute(MemoryMarshal.AsBytes(text.AsSpan()));

    public static ulong Compute(ReadOnlySpan<byte> bytes) => XxHash3.HashToUInt64(bytes);
}
