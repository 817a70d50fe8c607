using System.Buffers;
using System.Buffers.Binary;

namespace RxRaft;

/// <summary>An applied command in the data of a feed's message. client.proto describes the format.</summary>
/// <param name="Index">The index of its entry.</param>
/// <param name="Command">The serialized command.</param>
/// <param name="Result">The serialized result; if that is lost, the reason in UTF-8.</param>
/// <param name="IsResultLost">Whether the node cannot send the result.</param>
/// <param name="UtcTicks">Its <see cref="ApplyContext.WallClock"/>, which has whole milliseconds.</param>
internal readonly record struct ChangeRecord(
    LogIndex Index, ReadOnlyMemory<byte> Command, ReadOnlyMemory<byte> Result, bool IsResultLost, long UtcTicks = 0)
{
    private const int CommandLengthOffset = 8, ResultLengthOffset = 12, IsResultLostOffset = 16, TimeOffset = 17, HeaderLength = 25;

    /// <summary>The number of bytes in the data.</summary>
    public int Length => HeaderLength + Command.Length + Result.Length;

    /// <summary>Reads the record at the start of some data, and refers to its bytes.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The data ends within the record, or its time is out of range.</exception>
    public static ChangeRecord Read(ReadOnlyMemory<byte> data)
    {
        var header = data.Span[..HeaderLength];
        var command = data.Slice(HeaderLength, BinaryPrimitives.ReadInt32LittleEndian(header[CommandLengthOffset..]));
        var result = data.Slice(HeaderLength + command.Length, BinaryPrimitives.ReadInt32LittleEndian(header[ResultLengthOffset..]));
        var time = DateTimeOffset.FromUnixTimeMilliseconds(BinaryPrimitives.ReadInt64LittleEndian(header[TimeOffset..]));
        return new(new(BinaryPrimitives.ReadUInt64LittleEndian(header)), command, result, header[IsResultLostOffset] != 0, time.UtcTicks);
    }

    public void Write(IBufferWriter<byte> output)
    {
        var record = output.GetSpan(Length);
        BinaryPrimitives.WriteUInt64LittleEndian(record, Index.Value);
        BinaryPrimitives.WriteInt32LittleEndian(record[CommandLengthOffset..], Command.Length);
        BinaryPrimitives.WriteInt32LittleEndian(record[ResultLengthOffset..], Result.Length);
        record[IsResultLostOffset] = IsResultLost ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteInt64LittleEndian(record[TimeOffset..], new DateTimeOffset(UtcTicks, TimeSpan.Zero).ToUnixTimeMilliseconds());
        Command.Span.CopyTo(record[HeaderLength..]);
        Result.Span.CopyTo(record[(HeaderLength + Command.Length)..]);
        output.Advance(Length);
    }
}
