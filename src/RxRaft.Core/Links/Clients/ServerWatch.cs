namespace RxRaft.Links;

/// <summary>What a <see cref="ServerWatch"/> wants done.</summary>
internal enum WatchEffect { Ping, TimeOut }

/// <summary>Decides when a client asks a node for its status, and when it gives up the connection.</summary>
internal sealed record ServerWatch(Liveness Liveness) : IReducer<ServerWatch, Traffic, WatchEffect>
{
    private const int PingsPerTimeout = 4;

    public MonotonicTime Deadline => Liveness.NextSample;

    public static ServerWatch Start(TimeSpan silenceTimeout, MonotonicTime now) =>
        new(Liveness.Start(silenceTimeout / PingsPerTimeout, now));

    public Decision<ServerWatch, WatchEffect> Step(Traffic input, MonotonicTime now)
    {
        var sampled = Liveness.Sample(input, now);
        return new(new ServerWatch(sampled), sampled.Silence < PingsPerTimeout * sampled.Interval ? WatchEffect.Ping : WatchEffect.TimeOut);
    }
}
