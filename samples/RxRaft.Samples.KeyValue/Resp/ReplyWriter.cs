using System.Buffers;
using System.Buffers.Text;
using System.Collections.Generic;
using System.Text;

namespace RxRaft.Samples.KeyValue;

/// <summary>Writes replies to a buffer, in RESP2 or RESP3.</summary>
/// <remarks>Values that do not fit into a small buffer are not copied, but referenced: the store has them anyway.</remarks>
internal sealed class ReplyWriter
{
    private const int InitialCapacity = 4096;
    private const int MaxReusedCapacity = 8 << 10;
    private const int BytesPerReference = 24;

    private readonly List<(int Offset, Bytes Value)> references = [];       // each belongs at an offset of the buffer
    private ArrayBufferWriter<byte> writer = new(InitialCapacity);

    /// <summary>Whether to use RESP3, which has types for null and maps. Clients select it with HELLO 3.</summary>
    public bool UsesResp3 { get; set; }

    /// <summary>Everything written since the last <see cref="Clear"/>, except for referenced values.</summary>
    public ReadOnlyMemory<byte> Written => writer.WrittenMemory;

    /// <summary>Total size of the referenced values.</summary>
    public long ReferencedBytes { get; private set; }

    /// <summary>Number of bytes to send.</summary>
    public long Length => writer.WrittenCount + ReferencedBytes;

    /// <summary>The memory of this writer, without referenced values.</summary>
    public long AllocatedBytes => writer.Capacity + (long)references.Capacity * BytesPerReference;

    /// <summary>Returns the bytes to send. Each chunk is a part of the given array, and valid until the next one.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> ReadChunks(byte[] chunk)
    {
        var length = 0;
        foreach (var piece in GetPieces())
            for (var rest = piece; !rest.IsEmpty;)
            {
                var count = Math.Min(rest.Length, chunk.Length - length);
                rest[..count].CopyTo(chunk.AsMemory(length));
                rest   = rest[count..];
                length = (length + count) % chunk.Length;
                if (length == 0) yield return chunk;
            }

        yield return chunk.AsMemory(0, length);
    }

    public void Clear()
    {
        references.Clear();
        (references.Capacity, ReferencedBytes) = (0, 0);
        if (writer.Capacity > MaxReusedCapacity) writer = new(InitialCapacity);
        writer.ResetWrittenCount();
    }

    public void Write(Reply reply)
    {
        switch (reply)
        {
            case Reply.SimpleString(var text): WriteLine('+', text); break;
            case Reply.Error(var text): WriteLine('-', ToSingleLine(text)); break;
            case Reply.Integer(var number): WriteHeader(':', number); break;
            case Reply.BulkString(var bytes): WriteBulkString(bytes); break;
            case Reply.Null: writer.Write(UsesResp3 ? "_\r\n"u8 : "$-1\r\n"u8); break;
            case Reply.Array(var items):
                WriteHeader('*', items.Count);
                foreach (var item in items) Write(item);
                break;
            case Reply.Map(var items):
                WriteHeader(UsesResp3 ? '%' : '*', UsesResp3 ? items.Count : 2 * items.Count);
                foreach (var (name, value) in items)
                {
                    WriteBulkString(Bytes.FromText(name));
                    Write(value);
                }

                break;
            default: throw Unreachable.Case(reply);
        }
    }

    private IEnumerable<ReadOnlyMemory<byte>> GetPieces()
    {
        var start = 0;
        foreach (var (offset, value) in references)
        {
            yield return Written[start..offset];
            yield return value.Memory;
            start = offset;
        }

        yield return Written[start..];
    }

    private void WriteBulkString(Bytes bytes)
    {
        WriteHeader('$', bytes.Length);
        if (bytes.Length <= BytesPerReference || writer.WrittenCount + bytes.Length <= InitialCapacity) writer.Write(bytes.Span);
        else
        {
            references.Add((writer.WrittenCount, bytes));
            ReferencedBytes += bytes.Length;
        }

        writer.Write("\r\n"u8);
    }

    private void WriteHeader(char type, long number)
    {
        var span = writer.GetSpan(24);
        span[0] = (byte)type;
        Utf8Formatter.TryFormat(number, span[1..], out var digits);
        "\r\n"u8.CopyTo(span[(1 + digits)..]);
        writer.Advance(digits + 3);
    }

    private void WriteLine(char type, string text)
    {
        writer.GetSpan(1)[0] = (byte)type;
        writer.Advance(1);
        Encoding.UTF8.GetBytes(text, writer);
        writer.Write("\r\n"u8);
    }

    /// <summary>Errors contain text that the client sent. Its line breaks must not end the error.</summary>
    private static string ToSingleLine(string text) => text.Replace('\r', ' ').Replace('\n', ' ');
}
