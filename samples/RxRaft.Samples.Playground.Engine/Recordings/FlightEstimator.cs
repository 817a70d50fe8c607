using System.Runtime.CompilerServices;

namespace RxRaft.Samples.Playground;

/// <summary>Estimates the messages in flight. A journal has only the messages that its node has received.</summary>
/// <param name="nodes">The nodes that have a journal.</param>
/// <remarks>
/// A message leaves with the step that sends it, and arrives with the receiver's next input that is the same message. If there is no
/// such input, or the sender has no journal, the message takes a fixed time.
/// </remarks>
internal sealed class FlightEstimator(SortedList<NodeId, RecordedNode> nodes)
{
    /// <summary>The number of steps of a node that are searched, back for sent messages and forward for received ones.</summary>
    public const int MaxSteps = 24;

    private static readonly TimeSpan AssumedLatency = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan MaxLatency = TimeSpan.FromMilliseconds(300);

    private readonly ConditionalWeakTable<ReplayedStep, List<Flight>> flightsByStep = [];

    /// <summary>Returns the messages in flight just after a moment, the oldest first.</summary>
    public MessageInFlight[] GetMessages(int index, TimeSpan time)
    {
        var messages = new List<MessageInFlight>();
        foreach (var node in nodes.Values)
        {
            if (node.FindRun(index) is not { Run: { } run, Node: { } self } segment) continue;

            var last = segment.FindPosition(index);
            for (var position = Math.Max(1, last - MaxSteps + 1); position <= last; position++)
            {
                if (time - segment.GetTime(position) > MaxLatency) continue;

                foreach (var (message, arrivalIndex) in GetFlights(segment, position))
                    if (arrivalIndex is null ? time < message.ArrivesAt : index < arrivalIndex) messages.Add(message);
            }

            for (var position = last + 1; position < Math.Min(run.Count, last + 1 + MaxSteps); position++)
            {
                var arrival = segment.GetTime(position);
                if (arrival - AssumedLatency > time) break;

                if (run.GetSender(position) is { } sender && nodes.GetValueOrDefault(sender)?.FindRun(index) is null
                    && run.GetInput(position) is Input.Receive receive)
                    messages.Add(new(sender, self, receive.Message, arrival - AssumedLatency, arrival));
            }
        }

        return [.. messages.OrderBy(message => message.SentAt)];
    }

    /// <summary>Compares messages without their data, which a replay may not have.</summary>
    private static bool IsSame(RaftMessage sent, RaftMessage received) => sent.Term == received.Term && (sent, received) switch
    {
        (RaftMessage.AppendEntries one, RaftMessage.AppendEntries other) => one.Round == other.Round && one.PrevLog == other.PrevLog
            && one.Entries.Count == other.Entries.Count && one.LeaderCommit == other.LeaderCommit,
        (RaftMessage.InstallSnapshot one, RaftMessage.InstallSnapshot other) => one.Round == other.Round && one.Offset == other.Offset,
        _ => sent.Equals(received),
    };

    private List<Flight> GetFlights(Segment segment, int position)
    {
        var step = segment.Run![position];
        if (flightsByStep.TryGetValue(step, out var flights)) return flights;

        flightsByStep.Add(step, flights = []);
        var effects = step.Transition.Effects;
        for (var i = 0; i < effects.Count; i++)
        {
            if (effects[i] is Effect.Send send) flights.Add(FindFlight(segment, position, send.To, send.Message));
            else if (effects[i] is Effect.SendSnapshotChunk chunk)
                flights.Add(FindFlight(segment, position, chunk.To, chunk.ToMessage(GetPlaceholder(chunk.Length))));
        }

        return flights;
    }

    /// <summary>Returns zeros in place of the data of a snapshot, which the sender's journal does not have.</summary>
    private static byte[] GetPlaceholder(int length) => new byte[Math.Clamp(length, 0, 4 << 20)];

    private Flight FindFlight(Segment sender, int sendPosition, NodeId to, RaftMessage message)
    {
        var (from, index, sentAt) = (sender.Node!.Value, sender.Indexes[sendPosition], sender.GetTime(sendPosition));
        if (nodes.GetValueOrDefault(to)?.FindRun(index) is { Run: { } run } receiver)
        {
            var first = receiver.FindPosition(index) + 1;
            for (var position = first; position < Math.Min(run.Count, first + 2 * MaxSteps); position++)
            {
                var arrival = receiver.GetTime(position);
                if (arrival - sentAt > MaxLatency) break;

                if (run.GetSender(position) == from && run.GetInput(position) is Input.Receive receive && IsSame(message, receive.Message))
                    return new(new(from, to, receive.Message, sentAt, arrival), receiver.Indexes[position]);
            }
        }

        return new(new(from, to, message, sentAt, sentAt + AssumedLatency), null);
    }

    private sealed record Flight(MessageInFlight Message, int? ArrivalIndex);
}
