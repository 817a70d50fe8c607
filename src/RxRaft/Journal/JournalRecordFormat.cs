using System.Buffers.Binary;
using System.Globalization;
using Google.Protobuf;

namespace RxRaft.Recording;

/// <summary>Writes the records of journal files, and names the files. journal.proto describes the format.</summary>
internal static class JournalRecordFormat
{
    private const string FileNamePrefix = "journal-";

    /// <summary>The version of the file format. Files of another version are refused.</summary>
    /// <remarks>
    /// A journal has the names of the properties and cases of <see cref="NodeState"/>, and is replayed with today's algorithm. So a release
    /// that changes one of these names, their order or a step needs a new version.
    /// </remarks>
    public const uint Version = 3;

    /// <summary>The length of a record before its body, in bytes.</summary>
    public const int HeaderLength = 12;

    /// <summary>The offset of the message in the body, in bytes.</summary>
    public const int MessageOffset = 5;

    /// <summary>The first bytes of each file.</summary>
    public static ReadOnlySpan<byte> Magic => "RxRaftJ\n"u8;

    /// <summary>The first bytes of a file with all nodes of a simulation.</summary>
    public static ReadOnlySpan<byte> ClusterMagic => "RxRaftS\n"u8;

    /// <summary>Returns the name of a file.</summary>
    public static string GetFileName(ulong number) => TextFormat.Invariant($"{FileNamePrefix}{number:x16}");

    /// <summary>Returns the number of a journal file; none for other files.</summary>
    public static Option<ulong> ParseFileNumber(string name) =>
        name.StartsWith(FileNamePrefix, StringComparison.Ordinal)
        && ulong.TryParse(
            name.AsSpan(FileNamePrefix.Length), NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var number)
        && name == GetFileName(number)
            ? number
            : None;

    /// <summary>Begins a record. The caller may append an attachment, and then calls <see cref="EndRecord"/>.</summary>
    /// <returns>The offset of the record in the buffer.</returns>
    public static int BeginRecord(JournalRecordType type, IMessage message, ByteWriter buffer)
    {
        var start = buffer.Length;
        buffer.Reserve(HeaderLength + MessageOffset);
        message.WriteTo(buffer);
        var body = buffer.Written[(start + HeaderLength)..];
        body[0] = (byte)type;
        BinaryPrimitives.WriteUInt32LittleEndian(body[1..], (uint)(body.Length - MessageOffset));
        return start;
    }

    /// <summary>Ends a record: writes the length and the checksums into its header.</summary>
    /// <param name="start">The result of <see cref="BeginRecord"/>.</param>
    /// <param name="buffer">The buffer, which ends with the record.</param>
    public static void EndRecord(int start, ByteWriter buffer)
    {
        var body   = buffer.Written[(start + HeaderLength)..];
        var header = buffer.Written.Slice(start, HeaderLength);
        BinaryPrimitives.WriteUInt32LittleEndian(header, (uint)body.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(header[4..], Checksum.Compute(body));
        BinaryPrimitives.WriteUInt32LittleEndian(header[8..], Checksum.Compute(header[..8]));
    }

    /// <summary>Writes a record without an attachment.</summary>
    public static void WriteRecord(JournalRecordType type, IMessage message, ByteWriter buffer) =>
        EndRecord(BeginRecord(type, message, buffer), buffer);
}
