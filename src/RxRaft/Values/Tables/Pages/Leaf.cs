using System.Buffers.Binary;
using System.Collections.Generic;
using System.Runtime.InteropServices;

namespace RxRaft;

/// <summary>A page with entries. They share one array, so the garbage collector has nothing to follow.</summary>
/// <remarks>The array has the end of each key and then of each value (4 bytes, little-endian), all keys, and all values.</remarks>
internal sealed class Leaf(byte[] data, int count) : Page(data.AsMemory(GetEnd(data, count, -1)..GetEnd(data, count, 0)), count,
    data.Length + OverheadBytes)
{
    /// <summary>Each change copies its leaf, so a larger one makes more garbage. A smaller one needs more objects.</summary>
    private const int MaxBytes = 4 << 10;

    /// <summary>The bytes that an entry counts as, at least. Each change of a leaf handles all its entries.</summary>
    private const int MinEntryBytes = 64;

    private const int EndBytes = sizeof(int);

    [ThreadStatic]
    private static List<PageEntry>? spareEntries;

    public ReadOnlySpan<byte> Data => data;

    /// <summary>All values, one after the other. They are the end of <see cref="Data"/>.</summary>
    public ReadOnlySpan<byte> Values => data.AsSpan(GetEnd(data, Count, Count - 1));

    public override float Load => (float)Math.Max(Bytes - OverheadBytes, Count * MinEntryBytes) / MaxBytes;

    public PageEntry this[int position] => new(GetPart(position), GetPart(Count + position));

    /// <summary>Adds the leaves for the entries of a leaf after some changes.</summary>
    /// <param name="leaf">Null in an empty tree.</param>
    public static void Apply(Leaf? leaf, ReadOnlySpan<PageChange> changes, List<Page> replacements)
    {
        var entries = spareEntries ?? [];
        spareEntries = null;
        var (next, count) = (0, leaf?.Count ?? 0);
        foreach (var (key, value) in changes)
        {
            var found = next == count ? ~count : leaf!.Find(key);
            for (var end = found < 0 ? ~found : found; next < end; next++) entries.Add(leaf![next]);
            if (found >= 0) next++;
            if (value is not null) entries.Add(new(key, value));
        }

        for (; next < count; next++) entries.Add(leaf![next]);
        Pack(CollectionsMarshal.AsSpan(entries), replacements);
        entries.Clear();
        if (entries.Capacity <= MaxBytes) spareEntries = entries;
    }

    /// <summary>Returns the position of a key, or the complement of the position that it would have.</summary>
    public int Find(ReadOnlySpan<byte> key)
    {
        var (low, high) = (0, Count - 1);
        while (low <= high)
        {
            var middle = (low + high) / 2;
            var order = GetPart(middle).Span.SequenceCompareTo(key);
            if (order == 0) return middle;

            if (order < 0) low = middle + 1;
            else high = middle - 1;
        }

        return ~low;
    }

    public override void Apply(ReadOnlySpan<PageChange> changes, List<Page> replacements) => Apply(this, changes, replacements);

    public override Page Slice(int start, int end) => end - start == Count ? this : Create(GetEntries().AsSpan(start..end));

    public override Page Join(Page next) => Create([.. GetEntries(), .. ((Leaf)next).GetEntries()]);

    /// <summary>Adds as few leaves as hold some entries, and fills them evenly.</summary>
    private static void Pack(ReadOnlySpan<PageEntry> entries, List<Page> leaves)
    {
        var total = 0L;
        foreach (var entry in entries) total += GetWeight(entry);
        while (!entries.IsEmpty)
        {
            var share = total / ((total + MaxBytes - 1) / MaxBytes);
            var (length, weight) = (1, GetWeight(entries[0]));
            while (length < entries.Length && weight < share && weight + GetWeight(entries[length]) <= MaxBytes)
                weight += GetWeight(entries[length++]);

            leaves.Add(Create(entries[..length]));
            entries = entries[length..];
            total -= weight;
        }
    }

    private static int GetWeight(PageEntry entry) => Math.Max(MinEntryBytes, entry.Length + 2 * EndBytes);

    private static Leaf Create(ReadOnlySpan<PageEntry> entries)
    {
        var end = 2 * entries.Length * EndBytes;
        var length = end;
        foreach (var entry in entries) length += entry.Length;

        var bytes = GC.AllocateUninitializedArray<byte>(length);
        for (var part = 0; part < 2 * entries.Length; part++)
        {
            var content = part < entries.Length ? entries[part].Key.Span : entries[part - entries.Length].Value.Span;
            content.CopyTo(bytes.AsSpan(end));
            end += content.Length;
            BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(part * EndBytes), end);
        }

        return new(bytes, entries.Length);
    }

    /// <param name="part">The keys are the first parts, and the values the others. -1 is the list of their ends.</param>
    private static int GetEnd(byte[] bytes, int entryCount, int part) =>
        part < 0 ? 2 * entryCount * EndBytes : BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(part * EndBytes));

    private ReadOnlyMemory<byte> GetPart(int part) => data.AsMemory(GetEnd(data, Count, part - 1)..GetEnd(data, Count, part));

    private PageEntry[] GetEntries()
    {
        var entries = new PageEntry[Count];
        for (var position = 0; position < Count; position++) entries[position] = this[position];
        return entries;
    }
}
