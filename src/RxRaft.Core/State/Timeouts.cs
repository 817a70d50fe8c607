using System.Diagnostics.CodeAnalysis;

namespace RxRaft;

/// <summary>The settings on which the nodes of a cluster must agree, because leases and elections depend on them.</summary>
/// <remarks>§6.4.1.</remarks>
public readonly record struct Timeouts
{
    /// <summary>Creates one for an object initializer.</summary>
    public Timeouts() { }

    [SetsRequiredMembers]
    internal Timeouts(TimeSpan minElectionTimeout, TimeSpan maxElectionTimeout, TimeSpan heartbeatInterval, double clockDriftBound) =>
        (MinElectionTimeout, MaxElectionTimeout, HeartbeatInterval, ClockDriftBound) =
            (minElectionTimeout, maxElectionTimeout, heartbeatInterval, clockDriftBound);

    /// <summary>See <see cref="ProtocolOptions.MinElectionTimeout"/>.</summary>
    public required TimeSpan MinElectionTimeout { get; init; }

    /// <summary>See <see cref="ProtocolOptions.MaxElectionTimeout"/>.</summary>
    public required TimeSpan MaxElectionTimeout { get; init; }

    /// <summary>See <see cref="ProtocolOptions.HeartbeatInterval"/>.</summary>
    public required TimeSpan HeartbeatInterval { get; init; }

    /// <summary>See <see cref="ProtocolOptions.ClockDriftBound"/>.</summary>
    public required double ClockDriftBound { get; init; }

    /// <summary>Returns a text like <c>election timeout 150.0 ms to 300.0 ms, heartbeat 50.0 ms, clock drift 0.05</c>.</summary>
    public override string ToString() =>
        $"election timeout {TextFormat.Milliseconds(MinElectionTimeout)} to {TextFormat.Milliseconds(MaxElectionTimeout)}, "
        + TextFormat.Invariant($"heartbeat {TextFormat.Milliseconds(HeartbeatInterval)}, clock drift {ClockDriftBound}");

    /// <summary>Returns the timeouts of some settings.</summary>
    internal static Timeouts From(ProtocolOptions settings) =>
        new(settings.MinElectionTimeout, settings.MaxElectionTimeout, settings.HeartbeatInterval, settings.ClockDriftBound);

    /// <summary>Returns the settings with these timeouts.</summary>
    internal ProtocolOptions ApplyTo(ProtocolOptions settings) => settings with
    {
        MinElectionTimeout = MinElectionTimeout,
        MaxElectionTimeout = MaxElectionTimeout,
        HeartbeatInterval  = HeartbeatInterval,
        ClockDriftBound    = ClockDriftBound,
    };
}
