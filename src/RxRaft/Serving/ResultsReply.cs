using Google.Protobuf;
using RxRaft.Wire;

namespace RxRaft;

/// <summary>Fills a reply with the result of a query, or with as many results of a view as fit.</summary>
internal sealed class ResultsReply(Reply message, bool isView)
{
    /// <summary>The most that the tags, the lengths and the position of one result can take.</summary>
    private const int BytesPerResult = 18;

    private long length;

    public Reply Message => message;

    public bool IsEmpty => length == 0;

    /// <returns>False if the frame would be longer than <paramref name="maxBytes"/>. The first result is always added.</returns>
    public bool TryAdd(int position, ReadOnlyMemory<byte> result, int maxBytes)
    {
        if (!IsEmpty && length + result.Length > maxBytes - SerializationBuffer.EnvelopeBytes) return false;

        length += result.Length + BytesPerResult;
        if (isView) message.Value.Results[position] = UnsafeByteOperations.UnsafeWrap(result);
        else message.Value.Value_ = UnsafeByteOperations.UnsafeWrap(result);
        return true;
    }
}
