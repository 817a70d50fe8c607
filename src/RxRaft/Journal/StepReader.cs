using System.Buffers;
using System.IO;
using Journals = RxRaft.Proto.Journals;
using Kind = RxRaft.Proto.Journals.Step.Types.Kind;

namespace RxRaft.Recording;

/// <summary>Reads inputs from the records of a journal. Not thread-safe.</summary>
internal sealed class StepReader
{
    private readonly MessageReader messageReader = new(int.MaxValue);

    /// <summary>Reads one input.</summary>
    /// <exception cref="InvalidFrameException">The record contradicts itself, or its kind is unknown.</exception>
    /// <exception cref="InvalidDataException">Its JSON cannot be decoded.</exception>
    public Input Read(Journals.Step step, ReadOnlyMemory<byte> attachment)
    {
        var input = step.Kind switch
        {
            Kind.Tick => new Input.Tick(),
            Kind.Receive => new Input.Receive(new(step.NodeId), ReadMessage(attachment)),
            Kind.Persisted => new Input.Persisted(
                new(step.Term), step.HasNodeId ? Some(new NodeId(step.NodeId)) : None,
                new(new(step.IndexTerm), new(step.Index))),
            Kind.Propose => new Input.Propose(new ByteReader(attachment).ReadProposals()),
            Kind.Read => new Input.Read(ReadRequests(new(attachment))),
            Kind.Applied => new Input.Applied(new(step.Index)),
            Kind.Json => JournalJson.Read<Input>(attachment.Span),
            _ => throw new InvalidFrameException($"an input of kind {(int)step.Kind}; the highest known kind is {(int)Kind.Json}"),
        };
        return input with { At = new(TimeSpan.FromTicks(step.Time)), ClockOffset = TimeSpan.FromTicks(step.ClockOffset) };
    }

    private RaftMessage ReadMessage(ReadOnlyMemory<byte> frame)
    {
        var bytes = new ReadOnlySequence<byte>(frame);
        return FrameHeader.TryReadFrame(ref bytes, int.MaxValue, out var header, out var message, out var attachment)
            && bytes.IsEmpty
            && messageReader.Read(header.Kind, message, attachment) is { } result
                ? result
                : throw new InvalidFrameException($"a message of {frame.Length} bytes that cannot be decoded");
    }

    private static Seq<RequestId> ReadRequests(ByteReader bytes)
    {
        var requests = new RequestId[bytes.ReadCount(minItemLength: 2)];
        for (var i = 0; i < requests.Length; i++) requests[i] = bytes.ReadRequestId();
        return requests.AsSeq();
    }
}
