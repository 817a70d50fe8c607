using System.Buffers.Binary;
using System.Collections.Generic;

namespace RxRaft.Storage;

/// <summary>The digests of the results that may have left the cluster, for the replay by another build. Not thread-safe.</summary>
/// <param name="getCluster">The same index has another result in another cluster, which may have used this storage before.</param>
/// <remarks>A ring with one slot for each index. Each slot has its own checksum, so the ring needs no header and no fsync.</remarks>
internal sealed class StoredResults(IStorage storage, Func<ClusterIdentity> getCluster)
{
    /// <summary>The number of entries that the ring covers. Earlier ones are left to the digest of the state.</summary>
    public const int Capacity = 1 << 20;

    private const int SlotBytes = 3 * sizeof(uint), PageSlots = 1_024, PageBytes = PageSlots * SlotBytes;

    /// <summary>How far the other nodes are assumed to be behind at most, in entries.</summary>
    private const int TailLength = 8_192;

    private readonly byte[] page = new byte[PageBytes];
    private ulong? pageNumber;
    private ClusterIdentity cluster;
    private int changeStart = PageBytes, changeEnd;

    /// <summary>Returns the digest of an entry, and the build that has computed it; null if none is stored.</summary>
    public (uint Digest, uint Build)? Find(LogIndex index)
    {
        var slot = page.AsSpan(Load(index), SlotBytes);
        var content = BinaryPrimitives.ReadUInt64LittleEndian(slot);
        var isValid = content != 0 && BinaryPrimitives.ReadUInt32LittleEndian(slot[sizeof(ulong)..]) == GetChecksum(index, content);
        return isValid ? ((uint)content, (uint)(content >> 32)) : null;
    }

    /// <summary>Whether this storage has ever had a digest. A restored directory has none, nor has one of RxRaft 0.1.0.</summary>
    public bool WasWritten() => storage.ReadDigests(GetOffset(0), stackalloc byte[1]) > 0;

    /// <summary>Returns the digests around the end of the log that the build of the last one has computed.</summary>
    public (uint Build, IReadOnlyList<ResultDigest> Results) ReadTail(LogIndex lastIndex)
    {
        var (build, results) = (0u, new List<ResultDigest>());
        var first = new LogIndex(lastIndex.Value - Math.Min(lastIndex.Value, TailLength));
        for (var index = first; index <= lastIndex + TailLength; index = index.Next)
        {
            if (Find(index) is not var (digest, slotBuild)) continue;

            if (slotBuild != build) results.Clear();
            results.Add(new(index, digest));
            build = slotBuild;
        }

        return (build, results.ToValueList());
    }

    /// <summary>Adds a digest, unless its entry has one: a client may have got that result. <see cref="Flush"/> must follow.</summary>
    public void Add(ResultDigest result, uint build)
    {
        if (Find(result.Index) is not null) return;

        var (start, content) = (Load(result.Index), ((ulong)build << 32) | result.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(page.AsSpan(start), content);
        BinaryPrimitives.WriteUInt32LittleEndian(page.AsSpan(start + sizeof(ulong)), GetChecksum(result.Index, content));
        (changeStart, changeEnd) = (Math.Min(changeStart, start), Math.Max(changeEnd, start + SlotBytes));
    }

    /// <summary>Passes the added digests to the storage.</summary>
    public void Flush()
    {
        if (changeEnd == 0) return;

        storage.WriteDigests(GetOffset(pageNumber!.Value) + changeStart, page.AsSpan(changeStart..changeEnd));
        (changeStart, changeEnd) = (PageBytes, 0);
    }

    /// <summary>Removes all digests.</summary>
    public void Clear()
    {
        (pageNumber, changeStart, changeEnd) = (null, PageBytes, 0);
        for (var offset = GetOffset(0); storage.ReadDigests(offset, page) is > 0 and var count; offset += count)
        {
            if (!page.AsSpan(0, count).ContainsAnyExcept((byte)0)) continue;

            page.AsSpan().Clear();
            storage.WriteDigests(offset, page.AsSpan(0, count));
        }
    }

    private static long GetOffset(ulong pageNumber) =>
        LastDigestFormat.AreaBytes + (long)(pageNumber % (Capacity / PageSlots)) * PageBytes;

    /// <returns>The offset of the entry's slot in the page.</returns>
    private int Load(LogIndex index)
    {
        var (number, slot) = Math.DivRem(index.Value, PageSlots);
        if (number != pageNumber)
        {
            Flush();
            pageNumber = number;
            var count = storage.ReadDigests(GetOffset(number), page);
            page.AsSpan(count).Clear();
        }

        return (int)slot * SlotBytes;
    }

    private uint GetChecksum(LogIndex index, ulong content)
    {
        if (cluster == ClusterIdentity.None) cluster = getCluster();
        return (uint)Randomness.Combine(cluster.Value, index.Value, content);
    }
}
