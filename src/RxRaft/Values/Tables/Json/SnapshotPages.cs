using System.Buffers;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;
using System.Text.Json;
using static RxRaft.Protocol.SnapshotBytes;

namespace RxRaft;

/// <summary>Writes what the JSON of a state lacks of its tables, so that the same build can read them as pages. Not thread-safe.</summary>
/// <remarks>
/// The JSON is complete without this section, so another build ignores it. Numbers are varints unless they are fixed.
/// <code>
/// for each table:    number of sums, the sums (fixed), number of trees: the rows, and then each index
///   for each tree:   number of leaves
///     for each leaf: number of entries; for rows, the start and length of its rest in the JSON, which a comma ends; a block with its
///                    first bytes; a checksum (fixed) of all of the table so far
///   the checksum (fixed)
/// the directory:     for each table its start and end in the JSON, its identity, and the length of its part above (all fixed);
///                    a checksum of these (fixed)
/// the length of the directory (fixed)
/// </code>
/// </remarks>
internal sealed class SnapshotPages : TableSink
{
    public const int NumbersPerTable = 4;

    private readonly List<(ITable Table, long Start, long End)> tables = [];
    private readonly Queue<(long Start, int Length)> copies = [];
    private long lastStart;

    /// <summary>Returns a number that is the same for tables of one type with the same rows.</summary>
    public static ulong GetIdentity(ITable table) => StableHash.Add(StableHash.Compute($"{table.GetType()}"), table.Content.Digest);

    public static ulong ComputeChecksum(ReadOnlySpan<ulong> numbers) => StableHash.Compute(MemoryMarshal.AsBytes(numbers));

    public static ulong AddToChecksum(ulong checksum, ReadOnlySpan<byte> leaf, int entryCount) =>
        StableHash.Add(StableHash.Add(checksum, (ulong)entryCount), StableHash.Compute(leaf));

    public override void Write(Utf8JsonWriter writer, ITable table)
    {
        base.Write(writer, table);
        tables.Add((table, lastStart, GetPosition(writer)));
    }

    /// <summary>Writes the section, after the JSON is complete.</summary>
    public void WriteSection(IBufferWriter<byte> writer)
    {
        List<ulong> directory = [];
        foreach (var (table, start, end) in tables)
        {
            var part = new CountingWriter(writer);
            WriteTable(part, table.Content);
            directory.AddRange((ulong)start, (ulong)end, GetIdentity(table), (ulong)part.Count);
        }

        directory.Add(ComputeChecksum(CollectionsMarshal.AsSpan(directory)));
        WriteLastBlock(writer, block => directory.ForEach(number => WriteFixed(block, number)));
    }

    protected override void OnStarted(Utf8JsonWriter writer) => lastStart = GetPosition(writer) - 1;

    protected override void OnCopied(Utf8JsonWriter writer, int length) => copies.Enqueue((GetPosition(writer) - length, length));

    private static long GetPosition(Utf8JsonWriter writer) => writer.BytesCommitted + writer.BytesPending;

    private void WriteTable(IBufferWriter<byte> writer, TableContent content)
    {
        WriteNumber(writer, (ulong)content.Sums.Length);
        WriteFixed(writer, content.Sums);
        WriteNumber(writer, 1 + (ulong)content.Indexes.Length);
        var checksum = StableHash.Add(ComputeChecksum(content.Sums), 1 + (ulong)content.Indexes.Length);
        WriteTree(writer, content.Rows, isInJson: true, ref checksum);
        foreach (var index in content.Indexes) WriteTree(writer, index, isInJson: false, ref checksum);
        WriteFixed(writer, checksum);
    }

    private void WriteTree(IBufferWriter<byte> writer, PageTree tree, bool isInJson, ref ulong checksum)
    {
        var leafCount = (ulong)tree.Leaves.Count();
        WriteNumber(writer, leafCount);
        checksum = StableHash.Add(checksum, leafCount);
        foreach (var leaf in tree.Leaves)
        {
            var (start, length) = isInJson ? copies.Dequeue() : default;
            WriteNumber(writer, (ulong)leaf.Count);
            if (isInJson)
            {
                WriteNumber(writer, (ulong)start);
                WriteNumber(writer, (ulong)length);
            }

            WriteBlock(writer, isInJson ? leaf.Data[..^(length + 1)] : leaf.Data);
            checksum = AddToChecksum(checksum, leaf.Data, leaf.Count);
            WriteFixed(writer, checksum);
        }
    }
}
