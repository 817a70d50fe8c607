using System.IO;
using Journals = RxRaft.Proto.Journals;

namespace RxRaft.Samples.Playground;

/// <summary>The fields of a step's record that an index needs.</summary>
/// <remarks>The generated parser would allocate the whole message with its proposals, for each of millions of steps.</remarks>
internal struct StepSummary
{
    public long Time;
    public ulong Sender;                    // 0 if the input is not a message
    public ulong ClusterNode;
    public long ClusterTime;
    public bool HasChecksum;
    public bool HasSavedState;

    /// <exception cref="InvalidDataException">The bytes are not a protobuf message.</exception>
    public static StepSummary Read(ReadOnlySpan<byte> message)
    {
        var (summary, kind, node) = (default(StepSummary), 0UL, 0UL);
        for (var offset = 0; offset < message.Length;)
        {
            var tag = ReadVarint(message, ref offset);
            var wireType = tag & 7;
            var value = wireType is 0 or 2 ? ReadVarint(message, ref offset) : 0;
            var length = wireType switch { 0 => 0UL, 1 => 8UL, 2 => value, 5 => 4UL, _ => ulong.MaxValue };
            if (length > (ulong)(message.Length - offset)) throw new InvalidDataException("a step with an incomplete field");

            offset += (int)length;
            switch ((int)(tag >> 3))
            {
                case Journals.Step.KindFieldNumber: kind = value; break;
                case Journals.Step.TimeFieldNumber: summary.Time = (long)value; break;
                case Journals.Step.StateChecksumFieldNumber: summary.HasChecksum = true; break;
                case Journals.Step.NodeIdFieldNumber: node = value; break;
                case Journals.Step.StateAfterFieldNumber: summary.HasSavedState = true; break;
                case Journals.Step.ClusterNodeFieldNumber: summary.ClusterNode = value; break;
                case Journals.Step.ClusterTimeFieldNumber: summary.ClusterTime = (long)value; break;
            }
        }

        if (kind == (ulong)Journals.Step.Types.Kind.Receive) summary.Sender = node;
        return summary;
    }

    private static ulong ReadVarint(ReadOnlySpan<byte> message, ref int offset)
    {
        var value = 0UL;
        for (var shift = 0; shift < 64 && offset < message.Length; shift += 7)
        {
            var next = message[offset++];
            value |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80) return value;
        }

        throw new InvalidDataException("a step with an incomplete number");
    }
}
