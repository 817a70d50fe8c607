using System.Buffers.Binary;
using System.Collections.Generic;
using System.IO;
using Google.Protobuf;
using Journals = RxRaft.Proto.Journals;

namespace RxRaft.Recording;

/// <summary>Reads a journal file. Safe for damaged files: reading always ends, and reports the offset of the damage.</summary>
/// <param name="path">The path of the file, for messages.</param>
/// <param name="bytes">The whole file.</param>
internal sealed class JournalReader(string path, ReadOnlyMemory<byte> bytes)
{
    private readonly StepReader stepReader = new();
    private long offset;
    private string? writerRelease;
    private bool hasCheckpoint;
    private bool hasEnded;

    /// <summary>Reads all records, lazily.</summary>
    /// <exception cref="StorageCorruptionException">The file is damaged, or not a journal.</exception>
    /// <exception cref="StorageUnusableException">Only another version of RxRaft can read the file.</exception>
    public IEnumerable<DecodedJournalRecord> Read()
    {
        if (bytes.Length < JournalRecordFormat.Magic.Length && JournalRecordFormat.Magic.StartsWith(bytes.Span))
        {
            yield return new DecodedJournalRecord.TornEnd(0, bytes.Length);
            yield break;
        }

        if (!bytes.Span.StartsWith(JournalRecordFormat.Magic)) throw CreateException("it does not begin like a journal file");
        offset = JournalRecordFormat.Magic.Length;
        while (offset < bytes.Length)
        {
            if (TryReadBody() is not { } body)
            {
                yield return new DecodedJournalRecord.TornEnd(offset, bytes.Length - offset);
                yield break;
            }

            yield return CheckOrder(DecodeRecord(body));
            offset += JournalRecordFormat.HeaderLength + body.Length;
        }
    }

    /// <summary>Returns the body of the record at an offset, without decoding it; null if the record is torn.</summary>
    /// <exception cref="StorageCorruptionException">A checksum is wrong.</exception>
    public ReadOnlyMemory<byte>? TryReadBodyAt(int recordOffset)
    {
        offset = recordOffset;
        return TryReadBody();
    }

    /// <summary>Decodes a record that <see cref="TryReadBodyAt"/> has accepted.</summary>
    /// <exception cref="StorageCorruptionException">The record is not valid.</exception>
    public DecodedJournalRecord DecodeAt(int recordOffset)
    {
        offset = recordOffset;
        var length = BinaryPrimitives.ReadInt32LittleEndian(bytes.Span[recordOffset..]);
        return DecodeRecord(bytes.Slice(recordOffset + JournalRecordFormat.HeaderLength, length));
    }

    /// <summary>Decodes the entries of a state in this file. Their commands consist of zeros.</summary>
    /// <exception cref="InvalidFrameException">The entries contradict themselves.</exception>
    public LogEntries DecodeEntries(Journals.SavedState state) =>
        StateSaver.ReadEntries(state, maxCommandBytes: bytes.Length);       // each command has arrived in a record of this file

    private StorageCorruptionException CreateException(string problem) => new(path, offset, problem);

    /// <summary>Checks that a file has one checkpoint, as its first record, and no record after the end record.</summary>
    private DecodedJournalRecord CheckOrder(DecodedJournalRecord record)
    {
        var isCheckpoint = record is DecodedJournalRecord.Checkpoint;
        if (isCheckpoint == hasCheckpoint)
            throw CreateException(isCheckpoint ? "a second checkpoint" : "it does not begin with a checkpoint");
        if (hasEnded) throw CreateException("a record after the end record");

        (hasCheckpoint, hasEnded) = (true, record is DecodedJournalRecord.Digest { IsEnd: true });
        return record;
    }

    /// <summary>Reads the body of the next record; null if the record is torn.</summary>
    private ReadOnlyMemory<byte>? TryReadBody()
    {
        var rest = bytes[(int)offset..];
        if (rest.Length < JournalRecordFormat.HeaderLength || !rest.Span.ContainsAnyExcept((byte)0)) return null;

        var header = rest.Span[..JournalRecordFormat.HeaderLength];
        var length = BinaryPrimitives.ReadUInt32LittleEndian(header);
        VerifyChecksum("a record's header", header[..8], BinaryPrimitives.ReadUInt32LittleEndian(header[8..]));
        if (length > rest.Length - JournalRecordFormat.HeaderLength) return null;

        var body   = rest.Slice(JournalRecordFormat.HeaderLength, (int)length);
        var isLast = JournalRecordFormat.HeaderLength + body.Length == rest.Length;
        if (isLast && !body.Span.ContainsAnyExcept((byte)0)) return null;
        VerifyChecksum("a record", body.Span, BinaryPrimitives.ReadUInt32LittleEndian(header[4..]));
        return body.Length >= JournalRecordFormat.MessageOffset ? body : throw CreateException($"a record of {body.Length} bytes");
    }

    private void VerifyChecksum(string name, ReadOnlySpan<byte> content, uint expected)
    {
        var found = Checksum.Compute(content);
        if (found != expected) throw CreateException(Checksum.DescribeMismatch(name, found, expected));
    }

    private DecodedJournalRecord DecodeRecord(ReadOnlyMemory<byte> body)
    {
        var (type, length) = (body.Span[0], BinaryPrimitives.ReadUInt32LittleEndian(body.Span[1..]));
        if (length > body.Length - JournalRecordFormat.MessageOffset)
            throw CreateException($"a message of {length} bytes in a record of {body.Length} bytes");

        var message    = body.Slice(JournalRecordFormat.MessageOffset, (int)length).Span;
        var attachment = body[(JournalRecordFormat.MessageOffset + (int)length)..];
        try
        {
            return (JournalRecordType)type switch
            {
                JournalRecordType.Checkpoint => DecodeCheckpoint(message, attachment),
                JournalRecordType.Step => DecodeStep(Journals.Step.Parser.ParseFrom(message), attachment),
                JournalRecordType.Digest => DecodeDigest(Journals.Digest.Parser.ParseFrom(message), isEnd: false),
                JournalRecordType.End => DecodeDigest(Journals.Digest.Parser.ParseFrom(message), isEnd: true),
                _ => throw new InvalidDataException($"a record of type {type}; the highest known type is {(int)JournalRecordType.End}"),
            };
        }
        catch (Exception exception) when (exception is InvalidFrameException or InvalidProtocolBufferException
            or InvalidDataException or InvariantViolationException)
        {
            // The checksums are right, so a newer program may have written what this one does not know.
            if (!LibraryRelease.IsNewer(writerRelease)) throw CreateException(exception.Message);

            var problem = $"needs RxRaft {writerRelease}, which wrote it: {LibraryRelease.Own} cannot read its record at byte {offset}";
            throw StorageUnusableException.Create(path, problem, exception);
        }
    }

    /// <summary>Says which version of RxRaft a file needs; null if this program reads its format.</summary>
    /// <param name="firstRecord">A checkpoint and the header of a cluster journal have the same first two fields in all formats.</param>
    public static string? FindFormatProblem(ReadOnlySpan<byte> firstRecord)
    {
        var first = Journals.FormatInfo.Parser.WithDiscardUnknownFields(true).ParseFrom(firstRecord);
        return first.Format switch
        {
            JournalRecordFormat.Version => null,
            < JournalRecordFormat.Version => $"has format {first.Format}, which is older than RxRaft 0.1.0: use the program that wrote it",
            _ => LibraryRelease.DescribeNewerData(
                LibraryLevels.ParseRelease(first.LibraryVersion), $"format {first.Format}", $"format {JournalRecordFormat.Version}"),
        };
    }

    private DecodedJournalRecord.Checkpoint DecodeCheckpoint(ReadOnlySpan<byte> message, ReadOnlyMemory<byte> attachment)
    {
        if (FindFormatProblem(message) is { } problem) throw StorageUnusableException.Create(path, problem);

        var checkpoint = Journals.Checkpoint.Parser.ParseFrom(message);
        writerRelease = LibraryLevels.ParseRelease(checkpoint.LibraryVersion);
        var state   = JournalJson.Read<NodeState>(checkpoint.State.Span);
        var entries = new ByteReader(attachment).ReadEntries(after: state.Log.Base.Index);
        return new(offset, checkpoint, state with { Log = JournalJson.WithEntries(state.Log, entries) });
    }

    private DecodedJournalRecord.Step DecodeStep(Journals.Step step, ReadOnlyMemory<byte> attachment) =>
        new(offset, stepReader.Read(step, attachment), step.HasStateChecksum ? Some(step.StateChecksum) : None)
        {
            StateAfter = step.StateAfter,
        };

    private DecodedJournalRecord.Digest DecodeDigest(Journals.Digest digest, bool isEnd) =>
        new(offset, digest.Step, new(digest.EntriesAfter), digest.Value, isEnd);
}
