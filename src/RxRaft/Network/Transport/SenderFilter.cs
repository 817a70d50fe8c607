using System.Threading;

namespace RxRaft;

/// <summary>Removes and counts messages that carry this node's own id, or come from a node that the transport does not know.</summary>
/// <remarks>Senders need not be members of the cluster (§4.1). Thread-safe.</remarks>
internal sealed class SenderFilter(NodeId self, ITransport transport)
{
    private long rejectedCount;

    public long RejectedCount => Interlocked.Read(ref rejectedCount);

    /// <summary>Returns the messages of known senders. Allocates nothing if these are all.</summary>
    public Seq<Input.Receive> RemoveUnknown(Seq<Input.Receive> messages)
    {
        var (count, knownCount) = (messages.Count, 0);
        while (knownCount < count && IsFromKnownNode(messages[knownCount])) knownCount++;
        if (knownCount == count) return messages;

        var accepted = messages.Filter(IsFromKnownNode).Strict();
        Interlocked.Add(ref rejectedCount, count - accepted.Count);
        return accepted;
    }

    private bool IsFromKnownNode(Input.Receive message) => message.From != self && transport.IsKnownNode(message.From);
}
