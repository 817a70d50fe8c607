namespace RxRaft.Protocol;

/// <summary>Decides whether a command with an unknown idempotency key may be applied.</summary>
internal static class KeyRules
{
    /// <summary>The library level from which keys outlast their lifetime, and have a fingerprint and a start.</summary>
    public const int LibraryLevel = 2;

    /// <summary>How long a key stays unless its room is needed.</summary>
    public static readonly TimeSpan Retention = TimeSpan.FromDays(7);

    /// <summary>Returns why the command must not be applied; null if it may.</summary>
    public static RequestOutcome<RaftResult>.Rejected? FindRejection(KeyTable keys, IdempotencyKey key, ApplyContext context)
    {
        if (keys.MayHaveForgotten(key.Hash, callStart: key.KnownTime - key.CallAge))
            return new(RejectionCause.IdempotencyKeyExpired,
                "the cluster may have forgotten the idempotency key since the call began: do not repeat the request");

        if (key.StartedAt != 0 && FindWrongStart(keys, key, context) is { } rejection) return rejection;

        // To make room, a young key would have to be removed, and its command could then be applied twice.
        var isFull = keys.Count >= key.MaxKeys
            && (!context.HasLibraryLevel(LibraryLevel) || keys.CountYoung(context.ElapsedTime) >= key.MaxKeys);
        return isFull
            ? new(RejectionCause.TooManyIdempotencyKeys,
                TextFormat.Invariant($"MaxIdempotencyKeys and MaxIdempotencyBytes allow {key.MaxKeys} keys, and all are in use: ")
                + "retry later, raise the limit, return smaller results, or shorten IdempotencyKeyLifetime")
            : null;
    }

    /// <summary>Stores the key of a command that was just applied.</summary>
    public static void Remember(KeyTable keys, IdempotencyKey key, ApplyContext context, RequestOutcome<RaftResult> outcome)
    {
        if (context.HasLibraryLevel(LibraryLevel))
        {
            keys.AddStart(key, context.ElapsedTime, ToMilliseconds(context.WallClock));
            keys.MakeRoom(context.ElapsedTime, key.Room == 0 ? key.MaxKeys : key.Room);
        }

        keys.Add(key, context.ElapsedTime, context.FeatureLevel, outcome);
    }

    /// <summary>Creates the answer to another command with a known key. Its caller may be a stranger, so it has no result.</summary>
    public static RequestOutcome<RaftResult> RejectReuse(RequestOutcome<RaftResult> first) =>
        new RequestOutcome<RaftResult>.Rejected(RejectionCause.IdempotencyKeyReused,
            $"the idempotency key belongs to another command, which {(first.IsApplied ? "was applied" : "has failed")}. This one had no "
            + "effect: give each operation its own key, or pass a RequestKey with a Fingerprint if its command differs between attempts");

    /// <summary>Converts a time to the unit of <see cref="IdempotencyKey.StartedAt"/>. The result is above 0.</summary>
    public static long ToMilliseconds(DateTimeOffset time) => Math.Max(1, time.UtcTicks / TimeSpan.TicksPerMillisecond);

    private static RequestOutcome<RaftResult>.Rejected? FindWrongStart(KeyTable keys, IdempotencyKey key, ApplyContext context)
    {
        var wallClock = ToMilliseconds(context.WallClock);
        if (key.StartedAt <= keys.GetForgottenStart(context.ElapsedTime, wallClock))
            return new(RejectionCause.IdempotencyKeyExpired,
                "the cluster has forgotten idempotency keys that are as old as the StartedAt of this one: do not repeat the request");

        // Once such a key is forgotten, all operations that begin before its time would be refused.
        var maxLead = key.Lifetime.Ticks / 2 / TimeSpan.TicksPerMillisecond;
        return key.StartedAt - wallClock > maxLead
            ? new(RejectionCause.InvalidRequest,
                "the StartedAt of the idempotency key is ahead of the cluster's wall clock by more than half of IdempotencyKeyLifetime: "
                + "correct the clock or the time zone")
            : null;
    }
}
