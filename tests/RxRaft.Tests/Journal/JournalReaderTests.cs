using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Linq;
using CsCheck;
using Google.Protobuf;
using Format = RxRaft.Proto.Journals;

namespace RxRaft.Tests;

/// <summary>Reading journal files, including damaged ones and ones that no node has written.</summary>
public sealed class JournalReaderTests
{
    private readonly SimulatedFileSystem files = new();

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Every_input_is_read_as_it_was_written() => GeneratedInputs.Any.Array[1, 5].Sample(inputs =>
    {
        var buffer = new ByteWriter();
        buffer.WriteBytes(JournalRecordFormat.Magic);
        JournalStateEncoding.WriteCheckpoint(new(), new SingleNode().State, buffer);
        var writer = new StepWriter();
        foreach (var input in inputs) writer.Write(input, stateChecksum: 7, buffer);

        var steps = new JournalReader("f", buffer.WrittenMemory).Read().Skip(1).Cast<DecodedJournalRecord.Step>().ToArray();
        Assert.Equal(inputs.Length, steps.Length);
        for (var i = 0; i < inputs.Length; i++)
            Assert.True(GeneratedInputs.AreEqual(inputs[i], steps[i].Input), $"{inputs[i]}\n{steps[i].Input}");
        Assert.All(steps, step => Assert.True(step.StateChecksum == 7u));
    }, iter: 2_000);

    [Fact]
    public void Generated_inputs_include_every_kind_of_input()
    {
        var generated = new ConcurrentDictionary<string, int>();
        GeneratedInputs.Any.Sample(input => { generated[input.GetType().Name] = 1; }, iter: 1_000);

        var kinds = typeof(Input).GetNestedTypes().Where(type => type.IsSubclassOf(typeof(Input)));
        Assert.Equal(kinds.Select(kind => kind.Name).Order(), generated.Keys.Order());
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Any_flipped_bit_is_reported_with_its_file_and_offset()
    {
        var bytes = RecordShortRun();

        Assert.All(Enumerable.Range(0, bytes.Length), offset =>
        {
            var damaged = bytes.ToArray();
            damaged[offset] ^= (byte)(1 << (offset % 8));
            var exception = Assert.Throws<StorageCorruptionException>(() => new JournalReader("/d/j", damaged).Read().Count());
            Assert.Equal("/d/j", exception.File);
            Assert.InRange(exception.Offset, Math.Max(0, offset - 8_000), offset);
        });
    }

    [Fact]
    public void Torn_end_is_reported_after_all_complete_records()
    {
        var bytes   = RecordShortRun();
        var records = new JournalReader("f", bytes).Read().ToArray();
        var ends    = records.Skip(1).Select(record => record.Offset).Append(bytes.Length).ToArray();

        Assert.All(Enumerable.Range(0, bytes.Length), length =>
        {
            var found    = new JournalReader("f", bytes.AsMemory(0, length)).Read().ToArray();
            var complete = ends.Count(end => end <= length);
            Assert.Equal(records[..complete].Select(record => record.Offset), found[..complete].Select(record => record.Offset));
            var tornLength = length - (complete == 0 ? 0 : ends[complete - 1]);
            if (length >= JournalRecordFormat.Magic.Length && complete == 0) tornLength -= JournalRecordFormat.Magic.Length;
            if (tornLength > 0) Assert.Equal(tornLength, Assert.IsType<DecodedJournalRecord.TornEnd>(found[complete]).Length);
        });
        var last = new JournalReader("f", (byte[])[.. bytes, .. new byte[100]]).Read().Last();
        Assert.Equal(new DecodedJournalRecord.TornEnd(bytes.Length, 100), last);
    }

    [Fact]
    public void File_has_exactly_one_checkpoint_at_its_start_and_no_record_after_its_end()
    {
        var bodies = RecordBodies();
        var (checkpoint, step, end) = (Seal(bodies[0]), Seal(bodies[1]), Seal(bodies[^1]));

        Assert.Equal("it does not begin with a checkpoint", GetProblem(step));
        Assert.Equal("a second checkpoint", GetProblem([.. checkpoint, .. checkpoint]));
        Assert.Equal("a record after the end record", GetProblem([.. checkpoint, .. end, .. step]));
    }

    [Fact]
    public void Newer_format_is_refused()
    {
        var checkpoint = RecordBodies()[0];
        checkpoint[JournalRecordFormat.MessageOffset + 1]++;        // the format is the first field, after a tag of one byte

        var failure = Assert.Throws<StorageUnusableException>(() => Replay([.. JournalRecordFormat.Magic, .. Seal(checkpoint)]));

        Assert.Matches(@"^f needs RxRaft \d.*: it has format 4, but this program has RxRaft \d.* reads up to format 3", failure.Message);
    }

    [Fact]
    public void Unknown_record_of_a_newer_release_is_not_called_damaged()
    {
        var unknown = Encode(new());
        unknown[0] = 99;

        var failure = Assert.Throws<StorageUnusableException>(
            () => Replay([.. JournalRecordFormat.Magic, .. Seal(WithNewerRelease(RecordBodies()[0])), .. Seal(unknown)]));

        Assert.StartsWith($"f needs RxRaft 9{LibraryRelease.Own[1..]}, which wrote it: {LibraryRelease.Own} cannot", failure.Message);
    }

    [Fact]
    public void Difference_in_a_journal_of_another_release_names_that_release()
    {
        var tick = Encode(new() { Kind = Format.Step.Types.Kind.Tick, StateChecksum = 1 });

        var events = Replay([.. JournalRecordFormat.Magic, .. Seal(WithNewerRelease(RecordBodies()[0])), .. Seal(tick)]);

        Assert.EndsWith($"replay it with 9{LibraryRelease.Own[1..]}", Assert.IsType<ReplayEvent.Diverged>(events[^1]).Description);
    }

    [Theory]
    [InlineData((int)Format.Step.Types.Kind.Read)]
    [InlineData((int)Format.Step.Types.Kind.Propose)]
    public void Small_record_that_would_need_much_memory_is_rejected(int kind)
    {
        var checkpoint = Seal(RecordBodies()[0]);
        byte[] step = [.. Encode(new Format.Step { Kind = (Format.Step.Types.Kind)kind }), 0xff, 0xff, 0xff, 0xff, 0x07];

        Assert.Contains("2147483647 items", GetProblem([.. checkpoint, .. Seal(step)]), StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Random_record_with_valid_checksums_is_replayed_or_reported_with_its_offset()
    {
        var (bodies, random) = (RecordBodies(), new SeededRandom(1));
        for (var round = 0; round < 4_000; round++)
        {
            var changed = random.NextInt(bodies.Length);
            var body    = bodies[changed].ToArray();
            for (var changes = 1 + random.NextInt(3); changes > 0; changes--) body[random.NextInt(body.Length)] = (byte)random.NextInt(256);
            var bytes   = JournalRecordFormat.Magic.ToArray()
                .Concat(bodies.Select((original, index) => index == changed ? body : original).SelectMany(Seal)).ToArray();
            try
            {
                Assert.InRange(Replay(bytes).Count, 0, bodies.Length);
            }
            catch (StorageCorruptionException exception)
            {
                Assert.InRange(exception.Offset, 0, bytes.Length);
            }
            catch (StorageUnusableException)
            {
                Assert.Equal(0, changed);       // only the first record names a format and a release
            }
        }
    }

    private static byte[] WithNewerRelease(byte[] checkpoint)
    {
        checkpoint[checkpoint.AsSpan().IndexOf(System.Text.Encoding.ASCII.GetBytes(LibraryRelease.Own))] = (byte)'9';
        return checkpoint;
    }

    private static List<ReplayEvent> Replay(byte[] bytes) =>
        [.. JournalReplay.Run(new JournalReader("f", bytes).Read().Select(record => ("f", record)), Raft.Step)];

    /// <summary>Returns the reason for which a file with these records is rejected.</summary>
    private static string GetProblem(byte[] records) => Assert.Throws<StorageCorruptionException>(
        () => Replay([.. JournalRecordFormat.Magic, .. records])).Message.Split(": ", 2)[1];

    /// <summary>Returns the journal file of a run with three commands.</summary>
    private byte[] RecordShortRun()
    {
        files.RecordRun(JournalOptions.Default, run => run.Propose(3));
        return files[Assert.Single(files.GetJournalNames())];
    }

    /// <summary>Returns the body of each record of a short run with snapshots.</summary>
    private byte[][] RecordBodies()
    {
        files.RecordRun(JournalOptions.Default, run => run.Propose(5), new SnapshotPolicy { Entries = 3, TrailingEntries = 1 });
        var bytes = files[Assert.Single(files.GetJournalNames())];
        return [.. new JournalReader("f", bytes).Read().Select(record =>
        {
            var length = (int)BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan((int)record.Offset));
            return bytes.AsSpan((int)record.Offset + JournalRecordFormat.HeaderLength, length).ToArray();
        })];
    }

    /// <summary>Returns the body of a record for a step.</summary>
    private static byte[] Encode(Format.Step step)
    {
        var message = step.ToByteArray();
        var body    = new byte[JournalRecordFormat.MessageOffset + message.Length];
        body[0] = (byte)JournalRecordType.Step;
        BinaryPrimitives.WriteInt32LittleEndian(body.AsSpan(1), message.Length);
        message.CopyTo(body, JournalRecordFormat.MessageOffset);
        return body;
    }

    /// <summary>Returns a record with a valid header.</summary>
    private static byte[] Seal(byte[] body)
    {
        var header = new byte[JournalRecordFormat.HeaderLength];
        BinaryPrimitives.WriteInt32LittleEndian(header, body.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(header.AsSpan(4), Checksum.Compute(body));
        BinaryPrimitives.WriteUInt32LittleEndian(header.AsSpan(8), Checksum.Compute(header.AsSpan(0, 8)));
        return [.. header, .. body];
    }
}
