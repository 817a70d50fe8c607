using Google.Protobuf;
using RxRaft.Wire;

namespace RxRaft;

/// <summary>Fills a reply with the result of a query, or with as many results of a view as fit.</summary>
internal sealed class ResultsReply
{
    /// <summary>The most that the tags, the lengths and the position of one result can take.</summary>
    private const int BytesPerResult = 18;

    private long length;

    public ResultsReply(Reply empty, bool isView)
    {
        Message = empty;
        if (isView) Message.Value.View = new();
    }

    public Reply Message { get; }

    public bool IsEmpty => length == 0;

    /// <returns>False if the frame would be longer than <paramref name="maxBytes"/>. The first result is always added.</returns>
    public bool TryAdd(int position, ReadOnlyMemory<byte> result, int maxBytes)
    {
        if (!IsEmpty && length + result.Length > maxBytes - SerializationBuffer.EnvelopeBytes) return false;

        length += result.Length + BytesPerResult;
        if (Message.Value.View is { } view) view.Results[position] = UnsafeByteOperations.UnsafeWrap(result);
        else Message.Value.Value_ = UnsafeByteOperations.UnsafeWrap(result);
        return true;
    }

    /// <summary>Adds a piece of a table to the reply for a view.</summary>
    public void Add(int position, RowUpdate piece)
    {
        length += piece.CalculateSize() + BytesPerResult;
        Message.Value.View.Rows[position] = piece;
    }
}
