using System.Buffers;
using System.IO.Compression;
using static RxRaft.Protocol.SnapshotBytes;

namespace RxRaft.Protocol;

/// <summary>Writes and reads the idempotency keys of snapshots.</summary>
/// <remarks>
/// <code>
/// lifetime, feature level, number of keys
/// for each group of keys:  number of keys, length of the outcomes, block with the outcomes; in Brotli if it is shorter
///                          for each key: upper and lower half of the hash (fixed)
/// the outcomes:            block with the headers, then the bytes of all results
/// the headers:             for each key: time since the previous key of the group or since 0, outcome without the bytes of its result
/// </code>
/// The headers are nearly all the same, so they compress best if no results lie between them.
/// </remarks>
[System.Diagnostics.CodeAnalysis.SuppressMessage("ApiDesign", "RS0030", Justification = "Brotli's span-based methods are pure.")]
internal static class KeyQueueFormat
{
    private const int ChunkLength = KeyQueue.ChunkLength;

    /// <summary>A group ends with its chunk, or when its outcomes have this size.</summary>
    private const int GroupBytes = 256 << 10;

    private const int FastQuality = 2, WindowBits = 16;

    public static KeyQueue Read(StoredOutcomeFormat outcomes, ref SequenceReader<byte> bytes, bool hasFingerprints = false)
    {
        var lifetime = new TimeSpan((long)ReadNumber(ref bytes));
        var queue = new IndexedKeyQueue(lifetime, featureLevel: (int)ReadNumber(ref bytes), hasFingerprints);
        var count = ReadNumber(ref bytes);
        while ((ulong)queue.Count < count) ReadGroup(outcomes, queue, ref bytes);
        Require((ulong)queue.Count == count, "a queue has as many keys as its groups");
        return queue.ToImmutable();
    }

    public static void Write(IBufferWriter<byte> writer, StoredOutcomeFormat outcomes, KeyQueue queue)
    {
        WriteNumber(writer, (ulong)queue.Lifetime.Ticks);
        WriteNumber(writer, (ulong)queue.FeatureLevel);
        WriteNumber(writer, (ulong)queue.Count);
        var (headers, results) = (new ArrayBufferWriter<byte>(), new ArrayBufferWriter<byte>());
        var end = queue.Start + queue.Count;
        for (var next = queue.Start; next < end;)
        {
            var (chunk, start) = (queue.Chunks[next / ChunkLength], next % ChunkLength);
            var keys = chunk.AsSpan(start, Math.Min(ChunkLength - start, end - next));
            var group = CreateGroup(keys, queue.FeatureLevel, outcomes, headers, results);
            WriteGroup(writer, group, keys[..group.Count]);
            next += group.Count;
        }
    }

    /// <summary>Creates a group from the first keys. It has at least one key.</summary>
    private static Group CreateGroup(
        ReadOnlySpan<KeyedResult> keys, int featureLevel, StoredOutcomeFormat outcomes,
        ArrayBufferWriter<byte> headers, ArrayBufferWriter<byte> results)
    {
        var (count, previous) = (0, TimeSpan.Zero);
        headers.ResetWrittenCount();
        results.ResetWrittenCount();
        for (; count < keys.Length && headers.WrittenCount + results.WrittenCount < GroupBytes; count++)
        {
            WriteNumber(headers, (ulong)(keys[count].AppliedAt - previous).Ticks);
            outcomes.Write(headers, results, keys[count].Outcome.Expand(featureLevel));
            previous = keys[count].AppliedAt;
        }

        var plain = new ArrayBufferWriter<byte>(MaxNumberLength + headers.WrittenCount + results.WrittenCount);
        WriteBlock(plain, headers.WrittenSpan);
        plain.Write(results.WrittenSpan);
        return new(count, plain.WrittenCount, Compress(plain.WrittenSpan));
    }

    /// <summary>Returns the same bytes if they do not become shorter, and in a browser, where .NET has no Brotli.</summary>
    private static byte[] Compress(ReadOnlySpan<byte> plain)
    {
        if (OperatingSystem.IsBrowser()) return plain.ToArray();

        var compressed = new byte[plain.Length - 1];
        var isShorter = BrotliEncoder.TryCompress(plain, compressed, out var length, FastQuality, WindowBits);
        return isShorter ? compressed[..length] : plain.ToArray();
    }

    private static byte[] Decompress(byte[] block, ulong length)
    {
        if ((ulong)block.Length == length) return block;
        if (OperatingSystem.IsBrowser()) throw new NotSupportedException("its keys are compressed, and a browser cannot read them");

        Require(length <= 2 * StoredOutcomeFormat.MaxResultBytes, "a group of keys has a limited size");
        var plain = new byte[length];
        var isValid = BrotliDecoder.TryDecompress(block, plain, out var plainLength);
        Require(isValid && plainLength == plain.Length, "a snapshot is complete");
        return plain;
    }

    private static void WriteGroup(IBufferWriter<byte> writer, Group group, ReadOnlySpan<KeyedResult> keys)
    {
        WriteNumber(writer, (ulong)group.Count);
        WriteNumber(writer, (ulong)group.Length);
        WriteBlock(writer, group.Outcomes);
        Span<ulong> hashes = stackalloc ulong[2 * keys.Length];
        for (var i = 0; i < keys.Length; i++) (hashes[2 * i], hashes[2 * i + 1]) = (keys[i].Upper, keys[i].Lower);
        WriteFixed(writer, hashes);
    }

    private static void ReadGroup(StoredOutcomeFormat outcomes, IndexedKeyQueue queue, ref SequenceReader<byte> bytes)
    {
        var (count, length) = (ReadNumber(ref bytes), ReadNumber(ref bytes));
        var group = new SequenceReader<byte>(new(Decompress(ReadBlock(ref bytes), length)));
        var headers = new SequenceReader<byte>(new(ReadBlock(ref group)));
        for (var time = TimeSpan.Zero; count > 0; count--)
        {
            time += new TimeSpan((long)ReadNumber(ref headers));
            var outcome = outcomes.Read(ref headers, results: ref group);
            queue.Add(new(Upper: ReadFixed(ref bytes), Lower: ReadFixed(ref bytes), time, new(outcome)));
        }

        Require(headers.End && group.End, "a group has one outcome for each key");
    }

    /// <param name="Count">The number of keys.</param>
    /// <param name="Length">Of the outcomes before their compression, in bytes.</param>
    /// <param name="Outcomes">As the snapshot has them.</param>
    private sealed record Group(int Count, int Length, byte[] Outcomes);
}
