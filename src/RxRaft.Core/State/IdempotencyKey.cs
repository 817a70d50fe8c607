namespace RxRaft.Protocol;

/// <summary>The id that a caller gave its request. Of all commands with the same key, only the first is applied.</summary>
/// <param name="Hash">The first 128 bits of the SHA-256 hash of the caller's text.</param>
/// <param name="Lifetime">The <see cref="ProtocolOptions.IdempotencyKeyLifetime"/> of the proposing node.</param>
/// <param name="MaxKeys">The <see cref="Limits.MaxIdempotencyKeys"/> of the proposing node, or as many as fit its memory.</param>
/// <remarks>
/// §6.3. The limits are part of the entry, so that all state machines remember the same keys. An attempt can be delayed anywhere, until
/// the cluster has forgotten its key. So it says when its call began: not before <see cref="KnownTime"/> minus <see cref="CallAge"/>.
/// </remarks>
[Experimental("RXRAFT001")]
public readonly record struct IdempotencyKey(UInt128 Hash, TimeSpan Lifetime, int MaxKeys)
{
    /// <summary>The latest <see cref="ApplyContext.ElapsedTime"/> that the client knew when it sent this attempt. Not negative.</summary>
    public TimeSpan KnownTime { get; init; }

    /// <summary>An upper bound for the time from the start of the call to the moment when this attempt was sent. Not negative.</summary>
    public TimeSpan CallAge { get; init; }

    /// <summary>
    /// How many keys the proposing node has room for. Beyond that, those that are older than their lifetime are forgotten. 0 in the form
    /// of library level 1, which also has no <see cref="Fingerprint"/> and no <see cref="StartedAt"/>.
    /// </summary>
    public int Room { get; init; }

    /// <summary>A hash of the command, or of the caller's fingerprint. It is equal in all attempts of a request; 0 if unknown.</summary>
    public uint Fingerprint { get; init; }

    /// <summary>When the operation began, in the unit of <see cref="Payload.Command.WallClock"/>; 0 if the caller has not said.</summary>
    public long StartedAt { get; init; }

    /// <summary>Whether all values are within their ranges. Check it for each key that is decoded.</summary>
    internal bool IsValid =>
        this is { Lifetime.Ticks: > 0 and <= TimeSpan.TicksPerDay, MaxKeys: > 0, KnownTime.Ticks: >= 0, CallAge.Ticks: >= 0 }
        && this is ({ Room: > 0, StartedAt: >= 0 and <= Payload.Command.MaxWallClock } or { Room: 0, Fingerprint: 0, StartedAt: 0 });
}
