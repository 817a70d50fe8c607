using Journals = RxRaft.Proto.Journals;
using Kind = RxRaft.Proto.Journals.Step.Types.Kind;

namespace RxRaft.Recording;

/// <summary>Writes inputs as records of a journal: the frequent ones in a binary form, all others as JSON. Not thread-safe.</summary>
internal sealed class StepWriter
{
    private readonly MessageWriter messageWriter = new(int.MaxValue);

    /// <summary>Returns whether a type is an input that is never written as JSON.</summary>
    public static bool IsBinary(Type type) => type.BaseType == typeof(Input) && Enum.TryParse<Kind>(type.Name, out _);

    /// <summary>Appends the record of an input to a buffer.</summary>
    /// <param name="input">The input.</param>
    /// <param name="stateChecksum">The checksum of the state after the input; null if the input halted the node.</param>
    /// <param name="buffer">The buffer.</param>
    /// <param name="stateAfter">The state after the input, if it is to be saved.</param>
    /// <param name="cluster">The node and the simulated time, for a cluster journal.</param>
    public void Write(
        Input input, uint? stateChecksum, ByteWriter buffer, Journals.SavedState? stateAfter = null,
        (NodeId Node, TimeSpan Time) cluster = default)
    {
        var step = CreateStep(input);
        (step.Time, step.ClockOffset, step.StateAfter) = (input.At.SinceStart.Ticks, input.ClockOffset.Ticks, stateAfter);
        (step.ClusterNode, step.ClusterTime) = (cluster.Node.Value, cluster.Time.Ticks);
        if (stateChecksum is { } checksum) step.StateChecksum = checksum;
        var start = JournalRecordFormat.BeginRecord(JournalRecordType.Step, step, buffer);
        if (input is Input.Receive(_, var message)) messageWriter.TryWrite(message, buffer);
        else if (input is Input.Propose(var proposals)) buffer.WriteProposals(proposals);
        else if (input is Input.Read(var requests)) WriteRequests(requests, buffer);
        else if (step.Kind == Kind.Json) buffer.WriteBytes(JournalJson.Write(input));
        JournalRecordFormat.EndRecord(start, buffer);
    }

    private static Journals.Step CreateStep(Input input) => input switch
    {
        Input.Tick => new() { Kind = Kind.Tick },
        Input.Receive(var from, _) => new() { Kind = Kind.Receive, NodeId = from.Value },
        Input.Persisted persisted => CreateStep(persisted),
        Input.Propose => new() { Kind = Kind.Propose },
        Input.Read => new() { Kind = Kind.Read },
        Input.Applied(var index) => new() { Kind = Kind.Applied, Index = index.Value },
        _ => new() { Kind = Kind.Json },
    };

    private static Journals.Step CreateStep(Input.Persisted persisted)
    {
        var step = new Journals.Step
        {
            Kind      = Kind.Persisted,
            Term      = persisted.CurrentTerm.Value,
            Index     = persisted.LastLog.Index.Value,
            IndexTerm = persisted.LastLog.Term.Value,
        };
        if (persisted.VotedFor.Case is NodeId vote) step.NodeId = vote.Value;
        return step;
    }

    private static void WriteRequests(Seq<RequestId> requests, ByteWriter buffer)
    {
        buffer.WriteVarint((ulong)requests.Count);
        foreach (var request in requests) buffer.Write(request);
    }
}
