namespace RxRaft.Transport;

/// <summary>Finds the beginning and the end of each period in which messages to one peer are dropped. Not thread-safe.</summary>
internal sealed class DropReporter(NodeId peer)
{
    /// <summary>A queue that overflows again and again counts as one period.</summary>
    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(2);

    private (MonotonicTime Time, long Total)? beginning;
    private (MonotonicTime Time, long Total) latest;

    /// <summary>Returns the event to raise, or null. Called periodically.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="total">The number of messages dropped since the start.</param>
    /// <param name="isConnected">Whether there is a connection. Without one, a period does not end.</param>
    public TransportEvent? Update(MonotonicTime now, long total, bool isConnected)
    {
        var before = latest.Total;
        if (total > before) latest = (now, total);

        if (beginning is not { } first)
        {
            if (total <= before) return null;

            beginning = (now, before);
            return new TransportEvent.MessagesDropped(peer, total - before);
        }

        if (!isConnected || now - latest.Time < QuietTime) return null;

        beginning = null;
        return new TransportEvent.DroppingEnded(peer, latest.Total - first.Total, latest.Time - first.Time);
    }
}
