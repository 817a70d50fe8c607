using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>Keeps what <see cref="StoredData"/> would find in the rows of a table up to date. A change costs only its rows.</summary>
/// <remarks>
/// The result is a list of sums, so it depends on no order, and a row can be subtracted. It has a block for level 1, and one for each level
/// that removes a member. A block has the two digests, and for each part with a level the number of rows that use it. Thread-safe.
/// </remarks>
internal sealed class RowDigests
{
    private const int DigestCount = 2;

    private readonly ContractType table;
    private readonly int[] levels;
    private readonly ContractPart[] parts;

    /// <param name="table">The contract of a map.</param>
    public RowDigests(ContractType table)
    {
        this.table = table;
        parts = [.. table.FindAllParts().Where(part => part.HighestLevel > 1)];
        var removals = parts.Where(part => part is { IsMember: true, Levels.Removed: not FeatureLevelAttribute.Never });
        levels = [.. removals.Select(part => part.Levels.Removed).Append(1).Distinct().Order()];
    }

    /// <summary>The length of the list of sums. All are 0 for an empty table.</summary>
    public int SumCount => levels.Length * BlockLength;

    private int BlockLength => DigestCount + parts.Length;

    /// <summary>Adds a row to the sums, or subtracts it.</summary>
    /// <param name="entry">See <see cref="TableFormat{TKey, TRow}"/>.</param>
    /// <param name="factor">1 or -1.</param>
    public void Add(Span<ulong> sums, ReadOnlySpan<byte> entry, int factor)
    {
        foreach (var level in levels)
        {
            var data = StoredData.InspectEntry(entry[..^1], table, level);
            sums[0] += (ulong)factor * data.Digest;
            sums[1] += (ulong)factor * data.ContentDigest;
            if (data.AddedPart is { } added) sums[GetPosition(added)] += (ulong)factor;
            if (data.RemovedPart is { } removed) sums[GetPosition(removed)] += (ulong)factor;
            sums = sums[BlockLength..];
        }
    }

    /// <summary>Returns whether two entries differ only in what <c>==</c> ignores, or in the order of a set.</summary>
    public bool HaveEqualContent(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second) =>
        StoredData.InspectEntry(first[..^1], table, level: 1).ContentDigest
        == StoredData.InspectEntry(second[..^1], table, level: 1).ContentDigest;

    /// <summary>Returns the digests of all rows at a level, and the parts with a level that they use.</summary>
    public (ulong Exact, ulong Content, IEnumerable<ContractPart> UsedParts) Read(ulong[] sums, int level)
    {
        var start = BlockLength * Math.Max(0, System.Array.FindLastIndex(levels, first => first <= level));
        return (sums[start], sums[start + 1], parts.Where((_, position) => sums[start + DigestCount + position] > 0));
    }

    private int GetPosition(ContractPart part) => DigestCount + System.Array.FindIndex(parts, other => ReferenceEquals(other, part));
}
