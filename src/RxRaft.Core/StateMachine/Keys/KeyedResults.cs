namespace RxRaft.Protocol;

/// <summary>The outcomes of recent commands with an <see cref="IdempotencyKey"/>. Immutable, and part of the replicated state.</summary>
/// <param name="Queues">None is empty. There is only one, except after a change of the lifetime or of a level.</param>
/// <param name="ForgottenUntil">The elapsed time after which no call may begin to repeat one of the removed keys.</param>
/// <remarks>§6.3. A session covers the retries of one node. These also cover a client that repeats its request at another node.</remarks>
internal sealed record KeyedResults(Seq<KeyQueue> Queues, TimeSpan ForgottenUntil)
{
    public static readonly KeyedResults Empty = new([], TimeSpan.Zero);

    /// <summary>Null before the first key at library level 2.</summary>
    public KeyStarts? Starts { get; init; }
}

/// <summary>The keys with the same lifetime and feature level, oldest first. So they also expire in this order.</summary>
/// <param name="Chunks">Of <see cref="ChunkLength"/> items each. Only the places after the last key may still change.</param>
/// <param name="Start">The place of the first key in the first chunk.</param>
internal sealed record KeyQueue(TimeSpan Lifetime, int FeatureLevel, KeyedResult[][] Chunks, int Start, int Count)
{
    public const int ChunkLength = 512;

    /// <summary>Whether the last 32 bits of each hash are replaced by the <see cref="IdempotencyKey.Fingerprint"/>.</summary>
    /// <remarks>The other 96 bits still identify a key, and so a fingerprint costs no memory.</remarks>
    public bool HasFingerprints { get; init; }

    public KeyedResult this[int index] => Chunks[(Start + index) / ChunkLength][(Start + index) % ChunkLength];
}

/// <summary>A key with its outcome. It needs no object of its own, because there may be millions.</summary>
/// <param name="Upper">The upper half of the <see cref="IdempotencyKey.Hash"/>. A whole one would be aligned, which wastes space.</param>
/// <param name="Lower">The lower half: see <see cref="KeyQueue.HasFingerprints"/>.</param>
/// <param name="AppliedAt">The elapsed time of its command.</param>
internal readonly record struct KeyedResult(ulong Upper, ulong Lower, TimeSpan AppliedAt, CompactOutcome Outcome);

/// <summary>Stores an outcome. A result is kept without the object around it, which would add 32 bytes to each key.</summary>
internal readonly record struct CompactOutcome
{
    private readonly RaftResult result;
    private readonly RequestOutcome<RaftResult>? outcomeWithoutResult;

    public CompactOutcome(RequestOutcome<RaftResult> outcome)
    {
        if (outcome is RequestOutcome<RaftResult>.Applied applied) result = applied.Result;
        else outcomeWithoutResult = outcome;
    }

    /// <param name="featureLevel">The level at which the command was applied.</param>
    public RequestOutcome<RaftResult> Expand(int featureLevel) =>
        outcomeWithoutResult ?? new RequestOutcome<RaftResult>.Applied(result) { FeatureLevel = featureLevel };
}
