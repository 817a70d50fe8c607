using System.Collections.Generic;
using System.Linq;
using System.Text;
using CsCheck;

namespace RxRaft.Samples.KeyValue;

public sealed class RequestParserTests
{
    /// <summary>Requests, each with its parts.</summary>
    private static readonly Gen<byte[][][]> Requests = Gen.Byte.Array[0, 40].Array[1, 4].Array[1, 5];

    private static readonly Gen<(int Position, byte Value)> ReplacedByte = Gen.Select(
        Gen.Int[0, 200], Gen.OneOf(Gen.Byte, Gen.OneOf("*$\r\n-0123456789\"'\\x"u8.ToArray())));

    [Fact]
    public void Requests_do_not_depend_on_how_the_input_is_split() =>
        Gen.Select(Requests, Gen.Int[1, 30].Array[1, 10]).Sample((requests, chunkSizes) =>
            Assert.Equal(requests.Select(Format), Parse(Encode(requests), chunkSizes)), iter: 2000);

    [Fact]
    public void Damaged_input_is_parsed_or_rejected_with_a_protocol_exception() =>
        Gen.Select(Requests, ReplacedByte.Array[1, 8], Gen.Int[1, 30].Array[1, 5]).Sample((requests, replacedBytes, chunkSizes) =>
        {
            var input = Encode(requests);
            foreach (var (position, value) in replacedBytes) input[position % input.Length] = value;
            try
            {
                Assert.All(Parse(input, chunkSizes), request => Assert.NotNull(request));
            }
            catch (RespProtocolException)
            {
                // Invalid input is rejected this way.
            }
        }, iter: 5000);

    [Theory]
    [InlineData("PING\r\n", "PING")]
    [InlineData("PING\n", "PING")]
    [InlineData("\r\n\r\nPING\r\n*0\r\n*-1\r\nECHO  a\t b \r\n", "PING;ECHO|a|b")]
    [InlineData("set \"a b\" \"\\x41\\n\\\"\\\\\" 'it\\'s' '\\n' \"\"\r\n", "set|a b|A\n\"\\|it's|\\n|")]
    [InlineData("*1\r\n$4\r\nPING\r\nPING\r\n*2\r\n$3\r\nGET\r\n$0\r\n\r\n", "PING;PING;GET|")]
    [InlineData("*1\r\n$-1", "")]
    public void Lines_of_text_and_arrays_are_valid_requests(string input, string requests) =>
        Assert.Equal(requests, string.Join(';', Parse(Encoding.Latin1.GetBytes(input), [7])));

    [Theory]
    [InlineData("*1\r\n:1\r\n", "expected '$', got ':'")]
    [InlineData("*1\r\n\r\n", "expected '$', got ''")]
    [InlineData("*x\r\n", "invalid multibulk length")]
    [InlineData("*65537\r\n", "invalid multibulk length")]
    [InlineData("*-2\r\n", "invalid multibulk length")]
    [InlineData("*1\r\n$1048577\r\n", "invalid bulk length")]
    [InlineData("*1\r\n$-1\r\n", "invalid bulk length")]
    [InlineData("*1\r\n$9999999999999999999999\r\n", "invalid bulk length")]
    [InlineData("*1\r\n$1\r\nab\r\n", "expected CRLF after a bulk")]
    [InlineData("*1\r\n$11111111111111111111111111111111111", "too big bulk count string")]
    [InlineData("get \"a\r\n", "unbalanced quotes in request")]
    [InlineData("get 'a'b\r\n", "unbalanced quotes in request")]
    public void Invalid_input_is_rejected_with_the_reason(string input, string error) =>
        Assert.Equal(error, Assert.Throws<RespProtocolException>(() => Parse(Encoding.Latin1.GetBytes(input), [5])).Message);

    [Fact]
    public void Line_without_an_end_is_rejected_at_the_size_limit()
    {
        var parser = new RequestParser();
        var error = Assert.Throws<RespProtocolException>(() =>
        {
            for (var i = 0; i < 100; i++)
            {
                ReadOnlySpan<byte> input = new byte[1000];
                parser.ReadNext(ref input);
            }
        });

        Assert.Equal("too big inline request", error.Message);
    }

    [Fact]
    public void Total_size_of_a_request_is_limited() => Assert.Contains(
        "more than 1572864 bytes",
        Assert.Throws<RespProtocolException>(() => Parse(Encode([[new byte[1 << 20], new byte[1 << 20]]]), [9999])).Message,
        StringComparison.Ordinal);

    [Fact]
    public void Unauthenticated_client_may_send_only_small_requests() => Assert.Equal(
        "invalid bulk length",
        Assert.Throws<RespProtocolException>(() =>
        {
            ReadOnlySpan<byte> input = "*2\r\n$4\r\nAUTH\r\n$16385\r\n"u8;
            new RequestParser().ReadNext(ref input);
        }).Message);

    [Fact]
    public void Announced_length_alone_allocates_no_memory()
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var i = 0; i < 100; i++)
        {
            ReadOnlySpan<byte> input = "*65536\r\n$1048576\r\n"u8;
            new RequestParser { Limits = RequestLimits.Authenticated }.ReadNext(ref input);
        }

        Assert.True(GC.GetAllocatedBytesForCurrentThread() - before < 100 * 20_000);
    }

    /// <summary>Parses input that arrives in chunks. The sizes repeat.</summary>
    private static List<string> Parse(byte[] input, int[] chunkSizes)
    {
        var parser   = new RequestParser { Limits = RequestLimits.Authenticated };
        var requests = new List<string>();
        for (var (position, i) = (0, 0); position < input.Length; i++)
        {
            var size = Math.Min(chunkSizes[i % chunkSizes.Length], input.Length - position);
            ReadOnlySpan<byte> chunk = input.AsSpan(position, size);
            while (parser.ReadNext(ref chunk) is { } request) requests.Add(Format(request));
            Assert.True(chunk.IsEmpty);
            position += size;
        }

        return requests;
    }

    private static string Format(Request request) =>
        string.Join('|', Enumerable.Range(-1, request.ArgumentCount + 1).Select(i => Encoding.Latin1.GetString(request[i].Span)));

    private static string Format(byte[][] request) => string.Join('|', request.Select(Encoding.Latin1.GetString));

    private static byte[] Encode(byte[][][] requests) =>
    [
        .. requests.SelectMany(request => (byte[])
        [
            .. Encoding.ASCII.GetBytes($"*{request.Length}\r\n"),
            .. request.SelectMany(part => (byte[])[.. Encoding.ASCII.GetBytes($"${part.Length}\r\n"), .. part, .. "\r\n"u8]),
        ]),
    ];
}
