using System.Buffers;
using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Runtime.InteropServices;
using static RxRaft.Protocol.SnapshotBytes;

namespace RxRaft;

/// <summary>Reads the tables of a snapshot as <see cref="SnapshotPages"/> describes. It parses no row.</summary>
internal ref struct SnapshotPagesReader
{
    private SequenceReader<byte> json;
    private SequenceReader<byte> pages;
    private ulong checksum;

    private SnapshotPagesReader(ReadOnlySequence<byte> json, ReadOnlySequence<byte> pages)
    {
        this.json = new(json);
        this.pages = new(pages);
    }

    /// <summary>Returns the tables, and the JSON of the state with their numbers in their places.</summary>
    /// <param name="known">These tables, by their <see cref="SnapshotPages.GetIdentity"/>, are used instead of being read again.</param>
    /// <exception cref="InvalidDataException">The section or the rows are damaged.</exception>
    public static (TableHoles Tables, ReadOnlySequence<byte> Json) Read(
        ReadOnlySequence<byte> json, ReadOnlySequence<byte> section, IReadOnlyDictionary<ulong, TableContent>? known)
    {
        List<TableContent> tables = [];
        try
        {
            var rest = new SnapshotPagesReader(json, section).ReadTables(ReadDirectory(section), known, tables);
            return (new(tables), rest);
        }
        catch (InvariantViolationException failure)
        {
            var problem = TextFormat.Invariant($"A page of table {tables.Count + 1} in the snapshot is damaged");
            throw LoggableMessages.Mark(new InvalidDataException($"{problem}: restore the node from its peers or a backup", failure));
        }
    }

    private static ReadOnlySpan<ulong> ReadDirectory(ReadOnlySequence<byte> section)
    {
        var reader = new SequenceReader<byte>(GetLastBlock(section));
        List<ulong> numbers = [];
        while (!reader.End) numbers.Add(ReadFixed(ref reader));

        var all = CollectionsMarshal.AsSpan(numbers);
        RequireIntact(all.Length % SnapshotPages.NumbersPerTable == 1 && SnapshotPages.ComputeChecksum(all[..^1]) == all[^1]);
        return all[..^1];
    }

    private static void RequireIntact(bool condition) => Requirements.Require(condition, "the pages of a snapshot are intact");

    private static void MoveTo(ref SequenceReader<byte> reader, ulong position)
    {
        RequireIntact(position >= (ulong)reader.Consumed && position <= (ulong)reader.Length);
        reader.Advance((long)position - reader.Consumed);
    }

    private ReadOnlySequence<byte> ReadTables(
        ReadOnlySpan<ulong> directory, IReadOnlyDictionary<ulong, TableContent>? known, List<TableContent> tables)
    {
        var (rest, partEnd) = (new SequenceBuilder(), 0UL);
        for (; directory is [var start, var end, var identity, var length, .. var others]; directory = others)
        {
            var restStart = json.Position;
            MoveTo(ref json, start);
            rest.Add(json.Sequence.Slice(restStart, json.Position));
            rest.Add(System.Text.Encoding.UTF8.GetBytes(tables.Count.ToString(CultureInfo.InvariantCulture)));
            tables.Add(known?.GetValueOrDefault(identity) ?? ReadTable());
            MoveTo(ref json, end);
            MoveTo(ref pages, partEnd += length);
        }

        rest.Add(json.UnreadSequence);
        return rest.ToSequence();
    }

    private TableContent ReadTable()
    {
        var sums = new ulong[ReadLength()];
        for (var i = 0; i < sums.Length; i++) sums[i] = ReadFixed(ref pages);

        var treeCount = ReadLength();
        RequireIntact(treeCount > 0);
        checksum = StableHash.Add(SnapshotPages.ComputeChecksum(sums), (ulong)treeCount);
        var rows = ReadTree(isInJson: true);
        var indexes = new PageTree[treeCount - 1];
        for (var i = 0; i < indexes.Length; i++) indexes[i] = ReadTree(isInJson: false);

        RequireIntact(ReadFixed(ref pages) == checksum);
        return new(rows, indexes, sums);
    }

    private PageTree ReadTree(bool isInJson)
    {
        var leafCount = ReadLength();
        checksum = StableHash.Add(checksum, (ulong)leafCount);
        List<Page> leaves = [];
        while (leaves.Count < leafCount) leaves.Add(ReadLeaf(isInJson));
        return PageTree.Create(leaves);
    }

    private Leaf ReadLeaf(bool isInJson)
    {
        var count = ReadLength();
        var restLength = isInJson ? MoveToRest() : 0;
        var firstLength = ReadLength();
        RequireIntact((long)firstLength + restLength < System.Array.MaxLength);

        var data = GC.AllocateUninitializedArray<byte>(firstLength + restLength + (isInJson ? 1 : 0));
        Copy(ref pages, data.AsSpan(0, firstLength));
        Copy(ref json, data.AsSpan(firstLength, restLength));
        if (isInJson) data[^1] = (byte)',';

        checksum = SnapshotPages.AddToChecksum(checksum, data, count);
        RequireIntact(ReadFixed(ref pages) == checksum);
        return new(data, count);
    }

    private static void Copy(ref SequenceReader<byte> reader, Span<byte> target)
    {
        RequireIntact(reader.TryCopyTo(target));
        reader.Advance(target.Length);
    }

    /// <returns>The length of the part of a leaf that is in the JSON.</returns>
    private int MoveToRest()
    {
        MoveTo(ref json, ReadNumber(ref pages));
        var length = ReadNumber(ref pages);
        RequireIntact(length <= (ulong)Math.Min(json.Remaining, int.MaxValue));
        return (int)length;
    }

    /// <summary>Reads a count of things that each take at least a byte, so that a damaged one cannot exhaust the memory.</summary>
    private int ReadLength()
    {
        var length = ReadNumber(ref pages);
        RequireIntact(length <= (ulong)Math.Min(pages.Remaining, int.MaxValue));
        return (int)length;
    }
}
