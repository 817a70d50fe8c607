namespace RxRaft.Links;

/// <summary>The rules of reconnecting, for peers and clients: when the next attempt may start.</summary>
internal sealed record RedialPace(DialOptions Options, Randomness Random)
{
    private const int MaxImmediateRetries = 2;

    /// <summary>How much longer each backoff is while <see cref="IsSpare"/>.</summary>
    private const int SpareFactor = 4;

    /// <summary>Only keeps the arithmetic in range: handshakes time out long before.</summary>
    private const int MaxCountedHandshakes = 5;

    /// <summary>Whether any attempt has succeeded so far.</summary>
    public bool HasConnected { get; private init; }

    /// <summary>Whether nothing waits for the connection. A node that starts would otherwise get handshakes from all its clients.</summary>
    public bool IsSpare { get; init; }

    /// <summary>The earliest time for an attempt while no handshake runs, without the extra wait of <see cref="IsSpare"/>.</summary>
    public MonotonicTime NextAttempt { get; private init; }

    /// <summary>The backoff that ends at <see cref="NextAttempt"/>; zero if there is none.</summary>
    private TimeSpan Delay { get; init; }

    /// <summary>None if the running handshakes have begun before the latest sign of the other process.</summary>
    private Option<MonotonicTime> LastHandshakeStart { get; init; }

    private int Failures { get; init; }

    /// <summary>The number of handshakes that have begun since the dialing last stopped.</summary>
    private long Handshakes { get; init; }

    private int ImmediateRetriesLeft { get; init; }

    private MonotonicTime NextImmediateRedial { get; init; }

    /// <summary>Returns when the next attempt may start, beside so many handshakes.</summary>
    public MonotonicTime GetNextAttempt(int runningHandshakes)
    {
        var earliest = IsSpare ? NextAttempt + (SpareFactor - 1) * Delay : NextAttempt;
        if (runningHandshakes == 0 || LastHandshakeStart.Case is not MonotonicTime start) return earliest;

        var factor = Math.Pow(4, Math.Min(runningHandshakes, MaxCountedHandshakes) - 1);
        return MonotonicTime.Max(earliest, start + factor * Options.HandshakeSpacing);
    }

    public RedialPace OnAttemptStarted(MonotonicTime now) => AllowAttemptAt(now + Options.ProbeInterval.IfNone(TimeSpan.Zero));

    /// <remarks>
    /// Unlike a lost request to connect, a handshake costs the other side CPU time. If it is slower than these attempts, it would
    /// only ever get to those that have already timed out.
    /// </remarks>
    public RedialPace OnHandshakeStarted(MonotonicTime now)
    {
        var started = this with { LastHandshakeStart = now };
        return Handshakes < Options.MaxQuickHandshakes ? started with { Handshakes = Handshakes + 1 } : started.BackOff(now);
    }

    /// <remarks>Clients are too many for quick attempts.</remarks>
    public RedialPace OnFailure(ConnectError error, MonotonicTime now) =>
        Options.ProbeInterval.IsNone ? BackOff(now) : OnPeerFailure(error, now);

    public RedialPace OnConnected() => this with { HasConnected = true };

    public RedialPace OnStopped() => this with { Handshakes = 0 };

    /// <summary>Lets the next attempt start at once: it ends a short interruption, or shows that the other process has ended.</summary>
    /// <remarks>The other side may close each new connection at once. Then the delay grows, until a connection has lasted.</remarks>
    public RedialPace OnConnectionEnded(TimeSpan lifetime, MonotonicTime now)
    {
        var ended = this with
        {
            Failures = lifetime > 2 * Options.Backoff.Max ? 0 : Failures,
            NextImmediateRedial = now + Options.Backoff.Max,
        };
        return now < NextImmediateRedial
            ? ended.BackOff(now) with { ImmediateRetriesLeft = 0 }
            : ended.AllowAttemptAt(now) with { ImmediateRetriesLeft = MaxImmediateRetries };
    }

    public RedialPace RetryNow() => AllowAttemptAt(MonotonicTime.Zero) with { Failures = 0, LastHandshakeStart = None };

    private RedialPace AllowAttemptAt(MonotonicTime time) => this with { NextAttempt = time, Delay = TimeSpan.Zero };

    private RedialPace OnPeerFailure(ConnectError error, MonotonicTime now) => error switch
    {
        // A dying process closes its sockets one by one, and may still be listening. The next attempt shows that it has ended.
        ConnectError.Closed when ImmediateRetriesLeft > 0 =>
            this with { NextAttempt = now, ImmediateRetriesLeft = ImmediateRetriesLeft - 1 },

        // The network may recover at any moment. A relay shows its failure by closing the connection to a peer that has worked before.
        ConnectError.TimedOut or ConnectError.Refused or ConnectError.Unreachable => this,
        ConnectError.Closed when HasConnected => this,

        // These persist, and each attempt costs the other side a log message, or the name server a query.
        ConnectError.Closed or ConnectError.NotFound or ConnectError.Rejected => BackOff(now),
    };

    private RedialPace BackOff(MonotonicTime now)
    {
        var (delay, random) = Options.Backoff.Draw(Failures + 1, Random);
        return this with { Failures = Failures + 1, NextAttempt = now + delay, Delay = delay, Random = random };
    }
}
