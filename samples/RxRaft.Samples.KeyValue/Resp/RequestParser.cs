using System.Buffers.Text;
using System.Collections.Generic;

namespace RxRaft.Samples.KeyValue;

/// <summary>
/// Parses requests from a stream of bytes that arrives in arbitrary pieces. Accepts arrays of RESP and lines of text, as from
/// telnet.
/// </summary>
/// <remarks>
/// Memory grows with the bytes that were received, within the limits. A large announced length alone allocates nothing.
/// </remarks>
internal sealed class RequestParser
{
    private const int MaxLineLength = 64 << 10;
    private const int MaxHeaderLength = 32;
    private const int InitialPartCapacity = 16 << 10;
    private const int PartGrowthFactor = 16;                // doubling leaves large arrays behind, which .NET collects late
    private const int MaxReusedParts = 16, MaxReusedLineLength = 512;

    private readonly List<Bytes> parts = [];
    private byte[] line = new byte[64];
    private int lineBytes;                                  // received bytes of the current line
    private byte[] part = [];
    private int partBytes;                                  // received bytes of the current part
    private int partLength = -1;                            // -1 if no part is being read
    private int missingParts;                               // of the current request
    private int requestBytes;                               // announced lengths of all parts of the current request

    public RequestLimits Limits { get; set; } = RequestLimits.Unauthenticated;

    /// <summary>The approximate memory of the incomplete request.</summary>
    public long AllocatedBytes =>
        line.Length + requestBytes - Math.Max(0, partLength) + part.Length + (long)parts.Count * Request.MemoryPerPart;

    /// <summary>Reads the next request.</summary>
    /// <param name="input">Received bytes. The bytes that were read are removed.</param>
    /// <returns>Null if more bytes are needed.</returns>
    /// <exception cref="RespProtocolException">The input is invalid. The parser cannot be used afterwards.</exception>
    public Request? ReadNext(ref ReadOnlySpan<byte> input)
    {
        while (true)
        {
            if (partLength >= 0)
            {
                if (!ReadPart(ref input)) return null;
                if (missingParts == 0) return CreateRequest();
            }
            else if (!ReadLine(ref input, missingParts > 0 ? MaxHeaderLength : MaxLineLength)) return null;
            else if (ProcessLine() is { } request) return request;
        }
    }

    /// <returns>False if the end of the line is still missing.</returns>
    private bool ReadLine(ref ReadOnlySpan<byte> input, int maxLength)
    {
        var end   = input.IndexOf((byte)'\n');
        var bytes = end < 0 ? input : input[..end];
        if (lineBytes + bytes.Length > maxLength)
            throw new RespProtocolException(missingParts > 0 ? "too big bulk count string" : "too big inline request");

        if (lineBytes + bytes.Length > line.Length)
            System.Array.Resize(ref line, Math.Max(2 * line.Length, lineBytes + bytes.Length));
        bytes.CopyTo(line.AsSpan(lineBytes));
        lineBytes += bytes.Length;
        input = input[(end < 0 ? input.Length : end + 1)..];
        return end >= 0;
    }

    /// <returns>The request if the line is a complete one.</returns>
    private Request? ProcessLine()
    {
        var text = line.AsSpan(0, lineBytes);
        if (text is [.. var withoutReturn, (byte)'\r']) text = withoutReturn;
        lineBytes = 0;
        if (line.Length > MaxReusedLineLength) line = new byte[MaxReusedLineLength];

        if (missingParts > 0) BeginPart(text);
        else if (text is [(byte)'*', .. var count]) BeginRequest(ParseLength(count, Limits.MaxParts, "multibulk"));
        else if (InlineRequestParser.Parse(text, Limits) is { Length: > 0 } words) return new Request(words);
        return null;
    }

    /// <param name="partCount">0 and -1 announce an empty request, which is ignored.</param>
    private void BeginRequest(int partCount) => (missingParts, requestBytes) = (Math.Max(0, partCount), 0);

    private void BeginPart(ReadOnlySpan<byte> header)
    {
        if (header is not [(byte)'$', .. var length])
            throw new RespProtocolException($"expected '$', got '{(header.IsEmpty ? "" : ToPrintable(header[0]))}'");

        partLength = ParseLength(length, Limits.MaxPartBytes, "bulk");
        if (partLength < 0) throw new RespProtocolException("invalid bulk length");
        if (requestBytes + partLength > Limits.MaxRequestBytes)
            throw new RespProtocolException($"a request of more than {Limits.MaxRequestBytes} bytes");

        requestBytes += partLength;
        partBytes = 0;
        part = new byte[Math.Min(partLength + 2, InitialPartCapacity)];
    }

    /// <summary>Reads a part with the CRLF at its end.</summary>
    /// <returns>False if more bytes are needed.</returns>
    private bool ReadPart(ref ReadOnlySpan<byte> input)
    {
        var bytes = input[..Math.Min(input.Length, partLength + 2 - partBytes)];
        if (partBytes + bytes.Length > part.Length)
            System.Array.Resize(ref part, Math.Min(partLength + 2, PartGrowthFactor * (partBytes + bytes.Length)));

        bytes.CopyTo(part.AsSpan(partBytes));
        partBytes += bytes.Length;
        input = input[bytes.Length..];
        if (partBytes < partLength + 2) return false;
        if (part[partLength] != '\r' || part[partLength + 1] != '\n')
            throw new RespProtocolException("expected CRLF after a bulk");

        parts.Add(new Bytes(part.AsMemory(0, partLength)));
        (part, partLength) = ([], -1);
        missingParts--;
        return true;
    }

    private Request CreateRequest()
    {
        var request = new Request([.. parts]);
        parts.Clear();
        if (parts.Capacity > MaxReusedParts) parts.Capacity = MaxReusedParts;
        requestBytes = 0;
        return request;
    }

    /// <summary>Parses a length of -1 or more.</summary>
    private static int ParseLength(ReadOnlySpan<byte> text, int maximum, string name) =>
        Utf8Parser.TryParse(text, out long number, out var consumed) && consumed == text.Length
        && number >= -1 && number <= maximum
            ? (int)number
            : throw new RespProtocolException($"invalid {name} length");

    private static string ToPrintable(byte value) => value is > 32 and < 127 ? $"{(char)value}" : $"\\x{value:x2}";
}
