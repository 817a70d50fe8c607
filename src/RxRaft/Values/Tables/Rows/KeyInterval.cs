using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>The keys from one to before another.</summary>
/// <param name="space">See <see cref="TableReads.GetSpace"/>.</param>
internal sealed class KeyInterval(ulong space)
{
    private const int MaxPrefixLength = 48;

    public ulong Space => space;

    public required byte[] Start { get; set; }

    /// <summary>Null if it has no end.</summary>
    public required byte[]? End { get; set; }

    /// <summary>Returns a hash for each beginning of a key. One is the <see cref="GetPrefixHash"/> of any interval with that key.</summary>
    public static IEnumerable<ulong> GetPrefixHashes(ulong space, byte[] key)
    {
        var hash = ~space;      // the space itself stands for the whole table
        yield return hash;
        foreach (var part in key.Take(MaxPrefixLength)) yield return hash = StableHash.Add(hash, part);
    }

    /// <summary>Returns the hash of what all its keys begin with. By that, a change finds its few intervals among thousands.</summary>
    public ulong GetPrefixHash()
    {
        var length = Start.AsSpan().CommonPrefixLength(End);
        return GetPrefixHashes(space, Start).ElementAt(Math.Min(length, MaxPrefixLength));
    }

    /// <param name="keys">Sorted.</param>
    public bool ContainsAny(List<byte[]> keys)
    {
        var found = keys.BinarySearch(Start, ByteOrder.Instance);
        var first = found < 0 ? ~found : found;
        return first < keys.Count && (End is null || ByteOrder.Instance.Compare(keys[first], End) < 0);
    }
}
