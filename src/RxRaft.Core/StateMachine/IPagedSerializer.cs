using System.Buffers;

namespace RxRaft.Protocol;

/// <summary>A serializer that can add <i>pages</i> to a snapshot: bytes with which the same build reads its state faster.</summary>
/// <remarks>The bytes of the state are the same as without pages, so any other reader ignores them.</remarks>
internal interface IPagedSerializer<T>
{
    /// <summary>Whether its states can have any.</summary>
    bool HasPages { get; }

    /// <summary>Writes a state, and returns the function that writes its pages.</summary>
    Action<IBufferWriter<byte>> SerializeWithPages(T value, IBufferWriter<byte> writer);

    T DeserializeWithPages(ReadOnlySequence<byte> bytes, ReadOnlySequence<byte> pages);
}
