namespace RxRaft.Samples.KeyValue;

/// <summary>A reply to a client. The cases are the types of RESP.</summary>
internal closed record Reply
{
    /// <summary>A short text without line breaks.</summary>
    public sealed record SimpleString(string Text) : Reply;

    /// <param name="Text">The first word, in upper case, is the kind of the error.</param>
    public sealed record Error(string Text) : Reply;

    public sealed record Integer(long Value) : Reply;

    public sealed record BulkString(Bytes Value) : Reply;

    public sealed record Null : Reply;

    public sealed record Array(Seq<Reply> Items) : Reply;

    /// <summary>Names with values. RESP2 has no maps and gets an array in which they alternate.</summary>
    public sealed record Map(Seq<(string Name, Reply Value)> Items) : Reply;

    public static readonly Reply Ok = new SimpleString("OK");
    public static readonly Reply NoValue = new Null();

    public static Reply From(Option<Bytes> value) => value.Case is Bytes bytes ? new BulkString(bytes) : NoValue;

    public static Reply From(string text) => new BulkString(Bytes.FromText(text));

    /// <summary>An error of the kind ERR.</summary>
    public static Reply GenericError(string text) => new Error($"ERR {text}");
}
