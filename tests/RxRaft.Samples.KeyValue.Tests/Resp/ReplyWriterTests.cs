using System.Linq;
using System.Text;

namespace RxRaft.Samples.KeyValue;

public sealed class ReplyWriterTests
{
    /// <summary>Contains all types of replies.</summary>
    private static readonly Reply NestedReply = new Reply.Array(Seq<Reply>(
        Reply.Ok, Reply.GenericError("no"), new Reply.Integer(-7), Reply.From("a\r\nb"), Reply.From(""), Reply.NoValue,
        new Reply.Map(Seq1(("k", (Reply)new Reply.Integer(long.MinValue))))));

    [Fact]
    public void RESP2_writes_maps_as_arrays_and_null_as_a_missing_string() => Assert.Equal(
        "*7\r\n+OK\r\n-ERR no\r\n:-7\r\n$4\r\na\r\nb\r\n$0\r\n\r\n$-1\r\n*2\r\n$1\r\nk\r\n:-9223372036854775808\r\n",
        Write(NestedReply, usesResp3: false));

    [Fact]
    public void RESP3_writes_maps_and_null_with_their_own_types() => Assert.Equal(
        "*7\r\n+OK\r\n-ERR no\r\n:-7\r\n$4\r\na\r\nb\r\n$0\r\n\r\n_\r\n%1\r\n$1\r\nk\r\n:-9223372036854775808\r\n",
        Write(NestedReply, usesResp3: true));

    [Fact]
    public void Error_is_a_single_line_even_if_it_quotes_line_breaks() =>
        Assert.Equal("-ERR a  b\r\n", Write(Reply.GenericError("a\r\nb"), usesResp3: false));

    [Theory]
    [InlineData(1)]
    [InlineData(1000)]
    [InlineData(1 << 20)]
    public void Large_values_are_not_copied_but_sent_in_their_place(int chunkBytes)
    {
        var values = Seq("a", new string('b', 20_000), new string('c', 5_000), "d");
        var writer = new ReplyWriter();

        writer.Write(new Reply.Array(values.Map(Reply.From)));

        Assert.InRange(writer.AllocatedBytes, 0, 5_000);
        Assert.Equal(
            "*4\r\n" + string.Concat(values.Map(value => $"${value.Length}\r\n{value}\r\n")),
            string.Concat(writer.ReadChunks(new byte[chunkBytes]).Select(chunk => Encoding.ASCII.GetString(chunk.Span))));
    }

    private static string Write(Reply reply, bool usesResp3)
    {
        var writer = new ReplyWriter { UsesResp3 = usesResp3 };
        writer.Write(reply);
        return Encoding.UTF8.GetString(writer.Written.Span);
    }
}
