using System.Collections.Generic;
using System.Diagnostics.Metrics;
using System.Linq;

namespace RxRaft.Hosting;

/// <summary>Totals and queue sizes of a node's transport.</summary>
internal static class TransportMetrics
{
    /// <param name="getQueueSizes">Returns the size of the send queue to each peer.</param>
    public static void Add(Meter meter, Func<TransportCounters> getCounters, Func<KeyValuePair<NodeId, SendQueueSize>[]> getQueueSizes)
    {
        AddQueueSize("rxraft.transport.queue.size", "By", "Bytes queued, by rxraft.peer.id", queue => queue.Bytes);
        AddQueueSize("rxraft.transport.queue.length", "{message}", "Messages queued, by rxraft.peer.id", queue => queue.Messages);

        AddTotal("rxraft.transport.io", "By", "Bytes sent and received",
            counters => MeasureDirections(counters.BytesSent, counters.BytesReceived));
        AddTotal("rxraft.transport.messages", "{message}", "Messages sent and received",
            counters => MeasureDirections(counters.FramesSent, counters.FramesReceived));
        AddTotal("rxraft.transport.message.dropped", "{message}", "Messages that were not sent",
            counters => [new(counters.MessagesDropped)]);
        AddTotal("rxraft.transport.message.skipped", "{message}", "Received messages of a kind that this version does not support",
            counters => [new(counters.MessagesSkipped)]);
        AddTotal("rxraft.transport.connection.established", "{connection}", "Established connections, outbound and inbound",
            counters => [new(counters.ConnectionsEstablished)]);
        AddTotal("rxraft.transport.connection.failed", "{attempt}", "Failed attempts to connect to a peer",
            counters => [new(counters.FailedConnectionAttempts)]);
        AddTotal("rxraft.transport.connection.rejected", "{connection}", "Rejected connections, by reason", counters =>
            Enum.GetValues<ConnectionRejectionReason>().Select(reason => new Measurement<long>(
                counters.RejectedConnections.GetValueOrDefault(reason),
                RaftMetrics.Tag("rxraft.rejection.reason", MetricTagValues.ToSnakeCase($"{reason}")))));

        void AddTotal(
            string name, string unit, string description, Func<TransportCounters, IEnumerable<Measurement<long>>> measure) =>
            meter.CreateObservableCounter(name, () => measure(getCounters()), unit, description);

        void AddQueueSize(string name, string unit, string description, Func<SendQueueSize, long> getValue) =>
            meter.CreateObservableUpDownCounter(
                name,
                () => getQueueSizes().Select(queue => new Measurement<long>(
                    getValue(queue.Value), RaftMetrics.Tag("rxraft.peer.id", (long)queue.Key.Value))),
                unit, description);
    }

    private static IEnumerable<Measurement<long>> MeasureDirections(long sent, long received) =>
    [
        new(sent, RaftMetrics.Tag("network.io.direction", "transmit")),
        new(received, RaftMetrics.Tag("network.io.direction", "receive")),
    ];
}
