namespace RxRaft.Verification.Network;

/// <summary>The settings that a seed has chosen. Here and in all scenarios, times are milliseconds.</summary>
internal sealed record Plan(
    double Latency, double PartialProbability, int BufferBytes, bool PrefersTls, double KeepAlive, double HandshakeTimeout,
    double FrameTimeout, double Unresponsive, double MinDelay, double MaxDelay, double Silence)
{
    /// <summary>With a millisecond for the steps in between, each of which takes one tick.</summary>
    public double RoundTrip => 2 * Latency + 1;

    /// <summary>The time for TCP, TLS, the Hello and the first frame.</summary>
    public double Connect => 4 * RoundTrip + 10;

    /// <summary>The time between two Pongs. See <see cref="TcpConnectionOptions.KeepAliveInterval"/>.</summary>
    public double Pong => 4 * KeepAlive;

    /// <summary>The time between two Pings on an idle link.</summary>
    public double Ping => 2 * Pong;

    /// <summary>The time from a write without a Pong to the search for a new connection.</summary>
    public double Overdue => Pong + 4 * Latency + 250;

    public static Plan Draw(World world) => new(
        Latency: world.Pick(0.1, 0.5, 2, 4),
        PartialProbability: world.Pick(0, 0.1, 0.5),
        BufferBytes: world.Pick(16 << 10, 64 << 10, 256 << 10),
        PrefersTls: world.Pick(false, true),
        KeepAlive: world.Pick(40, 50, 100),
        HandshakeTimeout: world.Pick(1_000, 2_000),
        FrameTimeout: world.Pick(3_200, 4_000),
        Unresponsive: world.Pick(5_000, 6_000),
        MinDelay: world.Pick(20, 50),
        MaxDelay: world.Pick(600, 1_000),
        Silence: world.Pick(400, 1_000, 2_000));

    public TcpConnectionOptions ToOptions() => new()
    {
        KeepAliveInterval = TimeSpan.FromMilliseconds(KeepAlive),
        HandshakeTimeout = TimeSpan.FromMilliseconds(HandshakeTimeout),
        FrameTimeout = TimeSpan.FromMilliseconds(FrameTimeout),
        UnresponsivePeerTimeout = TimeSpan.FromMilliseconds(Unresponsive),
        MinReconnectDelay = TimeSpan.FromMilliseconds(MinDelay),
        MaxReconnectDelay = TimeSpan.FromMilliseconds(MaxDelay),
    };
}
