using System.Buffers;
using Google.Protobuf;

namespace RxRaft.Transport;

/// <summary>Encodes and decodes <see cref="RaftMessage.Sender"/>, which is the same in nearly all messages. Not thread-safe.</summary>
internal sealed class EnvelopeCache
{
    private static readonly MessageParser<Proto.Envelope> Parser = Proto.Envelope.Parser.WithDiscardUnknownFields(true);

    private NodeInfo sender = NodeInfo.None;
    private byte[] bytes = [];

    /// <summary>Returns the bytes to write before a message. Protobuf reads both together as one message.</summary>
    public ReadOnlySpan<byte> Encode(NodeInfo info)
    {
        if (info == sender) return bytes;

        sender = info;
        bytes = info == NodeInfo.None ? [] : new Proto.Envelope { Sender = MetadataEncoding.ToProto(info) }.ToByteArray();
        return bytes;
    }

    /// <summary>Returns the sender of a message; <see cref="NodeInfo.None"/> if it has none.</summary>
    /// <param name="message">Loses its first bytes if they are the known sender, so that they are not parsed again.</param>
    /// <exception cref="InvalidProtocolBufferException">The bytes are not a valid protobuf message.</exception>
    /// <exception cref="InvalidFrameException">The sender is invalid.</exception>
    public NodeInfo Decode(ref ReadOnlySequence<byte> message)
    {
        if (bytes.Length > 0 && message.FirstSpan.StartsWith(bytes))
        {
            message = message.Slice(bytes.Length);
            return sender;
        }

        if (Parser.ParseFrom(message) is not { Sender: not null } envelope) return NodeInfo.None;

        (sender, bytes) = (MetadataEncoding.FromProto(envelope.Sender), envelope.ToByteArray());
        return sender;
    }
}
