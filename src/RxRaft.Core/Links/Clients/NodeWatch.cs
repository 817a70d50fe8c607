namespace RxRaft.Links;

/// <summary>What a <see cref="NodeWatch"/> wants done.</summary>
internal enum WatchEffect { Ping, TimeOut }

/// <summary>Decides when a client asks a node for its status, and when it gives up the connection.</summary>
internal sealed record NodeWatch(Liveness Liveness) : IReducer<NodeWatch, Traffic, WatchEffect>
{
    private const int PingsPerTimeout = 4;

    public MonotonicTime Deadline => Liveness.NextSample;

    public static NodeWatch Start(TimeSpan silenceTimeout, MonotonicTime now) =>
        new(Liveness.Start(silenceTimeout / PingsPerTimeout, now));

    public Decision<NodeWatch, WatchEffect> Step(Traffic input, MonotonicTime now)
    {
        var sampled = Liveness.Sample(input, now);
        return new(new NodeWatch(sampled), sampled.Silence < PingsPerTimeout * sampled.Interval ? WatchEffect.Ping : WatchEffect.TimeOut);
    }
}
