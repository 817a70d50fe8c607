namespace RxRaft;

/// <summary>An idempotency key, with what its caller knows about the operation. Every attempt must have the same values.</summary>
public readonly record struct RequestKey
{
    /// <summary>Creates a key without a time, whose attempts are compared by their commands.</summary>
    /// <param name="text">See <see cref="Text"/>.</param>
    public RequestKey(string text) => Text = text;

    /// <summary>Identifies the operation. Not empty. All clients share the keys, so add the user's name to one from outside.</summary>
    public string Text { get; init; }

    /// <summary>When the operation began, such as the time in its message; null if that is unknown.</summary>
    /// <remarks>
    /// With it, the command is never applied twice, however late it is repeated. If the cluster does not know the key, and has forgotten
    /// keys of that time, the call fails with <see cref="RejectionCause.IdempotencyKeyExpired"/>. A time that is ahead of the cluster's
    /// wall clock by more than half of <see cref="ProtocolOptions.IdempotencyKeyLifetime"/> is rejected.
    /// </remarks>
    public DateTimeOffset? StartedAt { get; init; }

    /// <summary>Any text that is equal exactly for the attempts of one operation, such as its request; null to compare commands.</summary>
    /// <remarks>For a command that differs between attempts, as by a new id or the current time. The cluster keeps only a hash.</remarks>
    public string? Fingerprint { get; init; }
}
