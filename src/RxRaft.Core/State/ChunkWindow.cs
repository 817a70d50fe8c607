namespace RxRaft.Protocol;

/// <summary>How many snapshot chunks a leader may have in flight to one follower.</summary>
/// <param name="Chunks">The number of chunks. <see cref="Limits.MaxInflightChunks"/> may allow fewer.</param>
/// <param name="LastSentRound">The round of the latest chunk.</param>
/// <param name="TimedChunk">The chunk whose round trip is being measured: the offset after its last byte, and when it was sent.</param>
/// <param name="MinRoundTrip">The shortest round trip since the window was at its minimum.</param>
/// <remarks>
/// The difference between a round trip and the shortest one is time spent in queues, where heartbeats wait as well. The window grows until
/// that time reaches a heartbeat interval, similar to TCP Vegas.
/// </remarks>
[Experimental("RXRAFT001")]
public sealed record ChunkWindow(
    int Chunks, Round LastSentRound, Option<(long End, MonotonicTime SentAt)> TimedChunk, TimeSpan MinRoundTrip)
{
    private const int MinChunks = 2;

    /// <summary>The window at the beginning of a transfer.</summary>
    public static readonly ChunkWindow Initial = new(MinChunks, Round.Zero, None, TimeSpan.Zero);

    internal ChunkWindow OnSent(Round round, long end, MonotonicTime now) =>
        this with { LastSentRound = round, TimedChunk = TimedChunk.IsSome ? TimedChunk : Some((end, now)) };

    internal ChunkWindow OnLost() => this with { Chunks = Math.Max(MinChunks, Chunks / 2), TimedChunk = None };

    /// <summary>Adapts the window, once in each round trip.</summary>
    internal ChunkWindow OnAcknowledged(long receivedBytes, MonotonicTime now, ProtocolOptions settings)
    {
        if (TimedChunk.Case is not (long end, MonotonicTime sentAt) || receivedBytes < end) return this;

        // Measuring again at the minimum lets the window recover if the route has become longer.
        var roundTrip = now - sentAt;
        var shortest = Chunks == MinChunks || roundTrip < MinRoundTrip ? roundTrip : MinRoundTrip;
        var (queued, allowed, limits) = (roundTrip - shortest, settings.HeartbeatInterval, settings.Limits);
        var chunks = queued > allowed ? (long)(Chunks * Math.Max(0.5, (shortest + allowed) / roundTrip))
            : queued > allowed / 4 || Chunks == MinChunks ? Chunks + 1L
            : 2L * Chunks;
        var maxChunks = Math.Min(limits.MaxInflightChunks, limits.MaxInflightBytes / limits.SnapshotChunkBytes);
        return this with { Chunks = (int)Math.Max(MinChunks, Math.Min(chunks, maxChunks)), TimedChunk = None, MinRoundTrip = shortest };
    }
}
