namespace RxRaft.Links;

/// <summary>The counters of a connection at one moment. Reducers see only these, never the bytes.</summary>
internal sealed record Traffic
{
    public static readonly Traffic None = new();

    /// <summary>Counted below TLS, so that an incomplete TLS record is progress, too.</summary>
    public long BytesReceived { get; init; }

    /// <inheritdoc cref="BytesReceived"/>
    public long BytesSent { get; init; }

    /// <summary>The number of batches of messages that were written. Pings and Pongs are none.</summary>
    public long BatchesSent { get; init; }

    /// <summary>The number of reads that have ended between two frames.</summary>
    public long WholeReads { get; init; }

    /// <summary>Whether the latest read has ended within a frame.</summary>
    public bool IsWithinFrame { get; init; }

    /// <summary>Whether bytes wait to be read, or the reader is busy or pauses. The other side is not to blame for that.</summary>
    public bool IsReaderBehind { get; init; }

    /// <summary>Whether bytes wait for room in the socket.</summary>
    public bool IsWriting { get; init; }

    /// <summary>When the first write after the latest received bytes began; <see cref="MonotonicTime.Never"/> if there was none.</summary>
    public MonotonicTime UnansweredSince { get; init; } = MonotonicTime.Never;
}

/// <summary>Assesses a connection by periodic samples of its traffic: at both ends, for peers and for clients.</summary>
/// <remarks>
/// The operating system cannot do that. A relay acknowledges data that it never delivers, and after a partition TCP waits for seconds
/// before it sends again. Durations are counted in samples, so that a pause of this process is no silence of the other side.
/// </remarks>
/// <param name="Interval">The time between two samples.</param>
/// <param name="NextSample">When the next one is due.</param>
internal sealed record Liveness(TimeSpan Interval, MonotonicTime NextSample)
{
    /// <summary>For how long nothing has arrived.</summary>
    public TimeSpan Silence { get; private init; }

    /// <summary>For how long a write has made no progress.</summary>
    public TimeSpan WriteStall { get; private init; }

    public Traffic Latest { get; private init; } = Traffic.None;

    /// <summary>Whether no message was written between the last two samples, and none waits.</summary>
    public bool IsIdle => Latest.BatchesSent == Previous.BatchesSent && !Latest.IsWriting;

    /// <summary>Whether bytes have arrived between the last two samples.</summary>
    public bool HasReceived => Latest.BytesReceived > Previous.BytesReceived;

    /// <summary>Whether bytes have arrived between the last two samples, and every read has ended within a frame.</summary>
    public bool IsReceivingLongFrame => HasReceived && Latest.IsWithinFrame && Latest.WholeReads == Previous.WholeReads;

    private Traffic Previous { get; init; } = Traffic.None;

    public static Liveness Start(TimeSpan interval, MonotonicTime now) => new(interval, Align(interval, now));

    /// <summary>Changes the time between samples. The next one counts as a whole interval.</summary>
    public Liveness WithInterval(TimeSpan interval, MonotonicTime now) =>
        interval == Interval ? this : this with { Interval = interval, NextSample = Align(interval, now) };

    /// <summary>Takes a sample. One before its time can end a silence, but not prolong it.</summary>
    public Liveness Sample(Traffic traffic, MonotonicTime now)
    {
        var elapsed = now >= NextSample ? Interval : TimeSpan.Zero;
        var isSilent = traffic.BytesReceived == Latest.BytesReceived && !traffic.IsReaderBehind;
        var isStalled = traffic.IsWriting && Latest.IsWriting && traffic.BytesSent == Latest.BytesSent;
        return new(Interval, Align(Interval, now))
        {
            Silence = isSilent ? Silence + elapsed : TimeSpan.Zero,
            WriteStall = isStalled ? WriteStall + elapsed : TimeSpan.Zero,
            Previous = Latest,
            Latest = traffic,
        };
    }

    /// <summary>Returns the next multiple of the interval, so that one wake-up of a thread serves all its connections.</summary>
    private static MonotonicTime Align(TimeSpan interval, MonotonicTime now) =>
        new(TimeSpan.FromTicks((now.SinceStart.Ticks / interval.Ticks + 1) * interval.Ticks));
}
