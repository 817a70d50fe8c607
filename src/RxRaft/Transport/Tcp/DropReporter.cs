using System.Threading;

namespace RxRaft.Transport;

/// <summary>Finds the beginning and the end of each period in which messages to one peer are dropped. Thread-safe.</summary>
internal sealed class DropReporter(NodeId peer)
{
    // A queue that overflows again and again counts as one period.
    private const long QuietMilliseconds = 2_000;

    private readonly Lock gate = new();
    private (long Time, long Total)? beginning;
    private (long Time, long Total) latest;

    /// <summary>Returns the event to raise, or null. Called periodically.</summary>
    /// <param name="now">The current <see cref="Environment.TickCount64"/>.</param>
    /// <param name="total">The number of messages dropped since the start.</param>
    /// <param name="isConnected">Whether there is a connection. Without one, a period does not end.</param>
    public TransportEvent? Update(long now, long total, bool isConnected)
    {
        lock (gate)
        {
            var before = latest.Total;
            if (total > before) latest = (now, total);
            if (beginning is not { } first)
            {
                if (total <= before) return null;

                beginning = (now, before);
                return new TransportEvent.MessagesDropped(peer, total - before);
            }

            if (!isConnected || now - latest.Time < QuietMilliseconds) return null;

            beginning = null;
            return new TransportEvent.DroppingEnded(peer, latest.Total - first.Total, TimeSpan.FromMilliseconds(latest.Time - first.Time));
        }
    }
}
