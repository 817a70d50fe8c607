namespace RxRaft.Protocol;

/// <summary>The id that a caller gave its request. Of all commands with the same key, only the first is applied.</summary>
/// <param name="Hash">The first 128 bits of the SHA-256 hash of the caller's text.</param>
/// <param name="Lifetime">The <see cref="ProtocolSettings.IdempotencyKeyLifetime"/> of the proposing node.</param>
/// <param name="MaxKeys">The <see cref="Limits.MaxIdempotencyKeys"/> of the proposing node.</param>
/// <remarks>§6.3. The limits are part of the entry, so that all state machines remember the same keys.</remarks>
[Experimental("RXRAFT001")]
public sealed record IdempotencyKey(UInt128 Hash, TimeSpan Lifetime, int MaxKeys);
