namespace RxRaft.Links;

/// <summary>The times of <see cref="Dialing"/>.</summary>
/// <param name="Timeout">The limit for each lookup, and for all steps with one IP address.</param>
/// <param name="Backoff">The delays after failures. The answer to a lookup is used again for the longest of them.</param>
internal sealed record DialOptions(TimeSpan Timeout, Backoff Backoff)
{
    /// <summary>The time between two attempts while the network fails. They overlap if they get no answer.</summary>
    /// <remarks>
    /// For peers: TCP repeats a lost request to connect only after a second or more. Clients are too many for that. They have none, make
    /// one attempt at a time, and back off after every failure.
    /// </remarks>
    public Option<TimeSpan> ProbeInterval { get; init; }

    /// <summary>After so many handshakes without a connection, each further one backs off.</summary>
    public long MaxQuickHandshakes { get; init; } = long.MaxValue;

    /// <summary>The time after the start of a handshake until another may run beside it. Four times that for each further one.</summary>
    /// <remarks>For TLS: a handshake may be slow because processors are busy, and each further one slows all of them down.</remarks>
    public TimeSpan HandshakeSpacing { get; init; }

    /// <summary>The time in one step after which the next IP address of a name is tried too (RFC 8305, §5).</summary>
    public static readonly TimeSpan AttemptDelay = TimeSpan.FromMilliseconds(250);

    public bool SupportsIPv6 { get; init; } = true;
}
