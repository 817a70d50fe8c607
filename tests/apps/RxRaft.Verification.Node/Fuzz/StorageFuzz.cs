using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Verification;

/// <summary>
/// Reads log segments with random bytes, with random changes, or with valid frames around changed records. Reading must end with
/// a log, or with an exception that names the file and the offset, and must not allocate much more memory than the input has.
/// </summary>
internal static class StorageFuzz
{
    private const string File = "/storage/log";
    private const int SegmentBytes = 8192;
    private const int SampleCount = 64;

    private static readonly SegmentHeader Header = new(ClusterChecksum: 7, new NodeId(1), Number: 1, SegmentBytes, Salt: 0x5EED);

    /// <summary>Reads as many segments as there are cases.</summary>
    /// <returns>The number of segments that were read, at least in part, and the number that were rejected.</returns>
    /// <exception cref="InvalidOperationException">A case failed. The message contains its seed and number.</exception>
    public static (long Read, long Rejected) Run(int seed, long cases)
    {
        var samples = Enumerable.Range(0, SampleCount).Select(CreateSample).ToArray();
        var (read, rejected) = (0L, 0L);
        for (var number = 0L; number < cases; number++)
        {
            var random = new Random(GetCaseSeed(seed, number));
            var bytes  = (random.Next(8), samples[random.Next(SampleCount)]) switch
            {
                (0, _)            => CreateRandomBytes(random),
                (< 4, var sample) => ReplaceFrame(random, sample),
                (_, var sample)   => Damage(random, sample.Bytes),
            };
            try
            {
                if (TryRead(bytes, mayBeTorn: random.Next(2) == 0)) read++; else rejected++;
            }
            catch (Exception fault)
            {
                throw new InvalidOperationException($"Seed {seed}, case {number}: {fault.Message}", fault);
            }
        }

        return (read, rejected);
    }

    private static bool TryRead(byte[] bytes, bool mayBeTorn)
    {
        var allocatedBefore = GC.GetAllocatedBytesForCurrentThread();
        var builder = new LogBuilder();
        var isValid = true;
        try
        {
            using var segment = OpenWithValidHeader(bytes);
            new SegmentReader(segment, mayBeTorn).Read(sequence: 0, (record, offset) =>
            {
                var error = record is LogRecord.Checkpoint checkpoint
                    ? builder.BeginSegment(1, checkpoint.Summary)
                    : builder.AddChange((LogRecord.Change)record);
                if (error is not null) throw new StorageCorruptionException(File, offset, error);
            });
            if (builder.MissingEntries.IsNone && builder.FindError() is null) _ = builder.BuildState();
        }
        catch (StorageCorruptionException corruption)
        {
            isValid = false;
            if (corruption.File != File || corruption.Offset < 0 || corruption.Offset > bytes.Length)
                throw new InvalidOperationException($"Offset {corruption.Offset} of {corruption.File} does not exist", corruption);
        }

        var allocated = GC.GetAllocatedBytesForCurrentThread() - allocatedBefore;
        return allocated < 200L * SegmentBytes + 1_000_000
            ? isValid
            : throw new InvalidOperationException($"{allocated} bytes of memory were allocated for {bytes.Length} bytes of input");
    }

    /// <summary>The checksum of the header would reject most cases before their frames are read.</summary>
    private static SegmentFile OpenWithValidHeader(byte[] bytes)
    {
        var content = new ByteWriter();
        (Header with { Size = Math.Max(bytes.Length, SegmentHeader.SectorSize) }).Write(content);
        content.PadToMultiple(SegmentHeader.SectorSize);
        content.WriteBytes(bytes.AsSpan(Math.Min(bytes.Length, SegmentHeader.SectorSize)));
        return new(new MemoryFile(content.Written.ToArray()), File, directory: "", checkHeader: _ => { });
    }

    /// <summary>Creates a valid segment from the log changes of a scenario.</summary>
    private static Sample CreateSample(int seed)
    {
        var frames  = new List<SampleFrame>();
        var summary = LogSummary.Empty;
        var (bytes, offset, sequence) = (new byte[SegmentBytes], SegmentHeader.SectorSize, 1UL);
        foreach (var operation in StorageScenario.Generate(seed, operations: 12).Operations)
        {
            if (operation is not StorageOperation.PersistBatch { Changes: var changes }) continue;

            var writer = new ByteWriter();
            if (sequence == 1) writer.WriteCheckpoint(summary);
            foreach (var change in changes)
            {
                var file = change.Snapshot.Map(snapshot => new SnapshotFile(snapshot, snapshot.Size == 0 ? 0UL : 9, 77));
                writer.WriteChange(change, file);
                summary = summary.Apply(change, file);
            }

            var frame = new SampleFrame(offset, writer.Written.ToArray(), changes.Count + (sequence == 1 ? 1 : 0));
            if (!TryWriteFrame(bytes, offset, frame.Body, sequence, frame.RecordCount, out var length)) break;
            frames.Add(frame);
            (offset, sequence) = (offset + length, sequence + 1);
        }

        return new(bytes, frames);
    }

    private static bool TryWriteFrame(
        byte[] bytes, int offset, ReadOnlySpan<byte> body, ulong sequence, int recordCount, out int length)
    {
        length = LogFrame.BlockSize + (body.Length + LogFrame.BlockSize - 1) / LogFrame.BlockSize * LogFrame.BlockSize;
        if (offset + length > bytes.Length) return false;

        var frame = bytes.AsSpan(offset, length);
        frame.Clear();
        body.CopyTo(frame[LogFrame.BlockSize..]);
        LogFrame.Seal(frame, Header, offset, sequence, recordCount);
        return true;
    }

    private static byte[] CreateRandomBytes(Random random)
    {
        var bytes = new byte[random.Next(SegmentBytes)];
        random.NextBytes(bytes);
        return bytes;
    }

    /// <summary>Returns the same segment, in which one frame has a damaged body and valid checksums.</summary>
    private static byte[] ReplaceFrame(Random random, Sample sample)
    {
        var bytes  = sample.Bytes.ToArray();
        var number = random.Next(sample.Frames.Count);
        var frame  = sample.Frames[number];
        var body   = random.Next(6) == 0 ? [] : Damage(random, frame.Body);
        if (body.Length == 0) random.NextBytes(body = new byte[random.Next(1, 200)]);
        var recordCount = random.Next(8) == 0 ? random.Next(1, 9) : frame.RecordCount;
        TryWriteFrame(bytes, frame.Offset, body, (ulong)number + 1, recordCount, out _);
        return bytes;
    }

    private static byte[] Damage(Random random, byte[] original)
    {
        var bytes = original.ToArray();
        for (var changes = random.Next(1, 5); changes > 0 && bytes.Length > 0; changes--)
        {
            var offset = random.Next(bytes.Length);
            var count  = Math.Min(random.Next(1, 64), bytes.Length - offset);
            var kind   = random.Next(7);
            if (kind == 0) random.NextBytes(bytes.AsSpan(offset, count));
            else if (kind == 1) bytes.AsSpan(offset, count).Clear();
            else if (kind == 2) bytes.AsSpan(offset, count).Fill(0xFF);
            else if (kind == 3) bytes.AsSpan(offset / 512 * 512, Math.Min(512, bytes.Length - offset / 512 * 512)).Clear();
            else if (kind == 4) bytes = bytes[..offset];
            else bytes[offset] ^= (byte)(1 << random.Next(8));
        }

        return bytes;
    }

    private static int GetCaseSeed(int seed, long number) => (int)((ulong)(seed * 0x9E3779B9L + number * 0x85EBCA6BL) >> 7);

    private sealed record Sample(byte[] Bytes, List<SampleFrame> Frames);

    private sealed record SampleFrame(int Offset, byte[] Body, int RecordCount);

    private sealed class MemoryFile(byte[] content) : IFile
    {
        public long Length => content.Length;

        public int Read(Span<byte> destination, long offset)
        {
            content.AsSpan((int)offset, destination.Length).CopyTo(destination);
            return destination.Length;
        }

        public void Write(ReadOnlySpan<byte> bytes, long offset) => throw new NotSupportedException();

        public void Sync() => throw new NotSupportedException();

        public void Dispose() { }
    }
}
