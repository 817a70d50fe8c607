using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;

namespace RxRaft;

/// <summary>
/// Limits on the memory and work of a node. Requests that exceed a limit are retried until their timeout.
/// </summary>
/// <remarks>All values must be above 0. The size of an entry is counted by <see cref="LogEntry.Size"/>.</remarks>
public sealed record Limits
{
    /// <summary>The default limits.</summary>
    public static readonly Limits Default = new();

    /// <summary>
    /// The maximum size of the entries in one append message, in bytes. A single entry may be larger. Default: 256 KiB.
    /// </summary>
    public int MaxAppendBytes { get; init; } = 256 << 10;

    /// <summary>The maximum number of unacknowledged appends with entries per follower. Default: 64.</summary>
    [JsonInclude]       // simulations vary it, and the replay of their journals needs it
    internal int MaxInflightAppends { get; init; } = 64;

    /// <summary>
    /// The maximum size of the unacknowledged entries per follower, in bytes. One append may exceed it. Default: 4 MiB.
    /// </summary>
    public long MaxInflightBytes { get; init; } = 4 << 20;

    /// <summary>
    /// The maximum size of one command, in bytes, inclusive. Larger commands are rejected.
    /// Default: 1 MiB.
    /// </summary>
    public int MaxCommandBytes { get; init; } = 1 << 20;

    /// <summary>
    /// The maximum number of entries, committed or not, that the state machine has not applied yet, plus the proposals that
    /// the node has forwarded or holds back. As many commands of each session may wait for a slow state machine. Default: 16,384.
    /// </summary>
    public int MaxPendingProposals { get; init; } = 16_384;

    /// <summary>
    /// The maximum size of the entries that the state machine has not applied yet, in bytes. A follower above this limit
    /// accepts no entries until its state machine has caught up. Default: null, which means 1/16 of the memory of the process, and at
    /// most 64 MiB.
    /// </summary>
    public long? MaxBacklogBytes { get; init; }

    /// <summary>
    /// The maximum memory of the states of all state machines together, in bytes, as the node estimates it. At the limit, commands are
    /// rejected with <see cref="RejectionCause.StateFull"/> unless they are essential, as with <c>FreesMemory</c>. Commands in flight
    /// may exceed it. Default: null, which means a quarter of the memory of the process. In virtual time, null means no limit.
    /// </summary>
    public long? MaxStateBytes { get; init; }

    /// <summary>The maximum number of pending reads. Default: 16,384.</summary>
    public int MaxPendingReads { get; init; } = 16_384;

    /// <summary>The maximum size of one snapshot chunk in a message, in bytes. Default: 64 KiB.</summary>
    public int SnapshotChunkBytes { get; init; } = 64 << 10;

    /// <summary>
    /// The maximum number of unacknowledged snapshot chunks per follower. A transfer begins with two, and uses more as far as the link
    /// and <see cref="MaxInflightBytes"/> allow. Default: 256.
    /// </summary>
    [JsonInclude]
    internal int MaxInflightChunks { get; init; } = 256;

    /// <summary>
    /// The maximum number of client sessions. Above it, the least recently used session expires. Default: 1,024.
    /// </summary>
    public int MaxSessions { get; init; } = 1_024;

    /// <summary>
    /// The maximum number of streams whose name and count the cluster remembers for <c>ProposeResumable</c>. Further names are rejected
    /// until others are forgotten. The setting of the proposing node counts. Default: 10,000.
    /// </summary>
    public int MaxNamedStreams { get; init; } = 10_000;

    /// <summary>
    /// The maximum number of idempotency keys that the cluster remembers, each with its result. A new key replaces the oldest one, and is
    /// rejected if all are younger than <c>IdempotencyKeyLifetime</c>. The setting of the proposing node counts. Default: 3,000,000.
    /// </summary>
    public int MaxIdempotencyKeys { get; init; } = 3_000_000;

    /// <summary>
    /// The maximum memory of these keys and their results, in bytes, as the proposing node measures it. Above it, new keys are rejected
    /// too. Commands in flight may exceed it. Keys outlast <c>IdempotencyKeyLifetime</c> only while all keys fit into half of it, up to
    /// 128 MiB, or into an eighth if that is more. Default: null, which means 1/4 of the memory of the process, and at most 1 GiB.
    /// </summary>
    public long? MaxIdempotencyBytes { get; init; }

    /// <summary>
    /// The maximum number of committed entries that a learner may lack to become a voter at once. If it lacks more, it must first show that
    /// it stores committed entries within an election timeout. Default: 128.
    /// </summary>
    [JsonInclude]
    internal int MaxPromotionLag { get; init; } = 128;

    /// <summary>
    /// The maximum number of applied commands that a node keeps in memory for its change feed, with their results. A subscriber that is
    /// further behind gets a reset. Default: 250,000.
    /// </summary>
    public int MaxFeedCommands { get; init; } = 250_000;

    /// <summary>
    /// The maximum memory of these commands and results, in bytes. Each result is measured; one that does not fit resets all subscribers.
    /// Default: null, which means 1/64 of the memory of the process, and at most 32 MiB.
    /// </summary>
    public int? MaxFeedBytes { get; init; }

    /// <summary>
    /// The maximum number of subscribers of a node's change feed: local ones, browsers and remote clients together. When it is
    /// reached, each client name and the node's own process may still have a tenth of it. Further ones are rejected with
    /// <see cref="RejectionCause.TooManySubscribers"/>. Each 16 KiB of a remote request count as one more subscriber. Default: 10,000.
    /// </summary>
    public int MaxFeedSubscribers { get; init; } = 10_000;

    /// <summary>
    /// The maximum number of subscriptions to <c>Observe</c> and <c>States</c> at a node, local and remote ones together. Each state
    /// machine is counted separately. When it is reached, each client name and the node's own process may still have a tenth of it.
    /// Further ones are rejected with <see cref="RejectionCause.TooManySubscribers"/>. Each KiB of a remote request counts as one more
    /// observer. A view counts as one observer for each of its results.
    /// Default: 200,000.
    /// </summary>
    public int MaxObservers { get; init; } = 200_000;

    /// <summary>The <see cref="MaxBacklogBytes"/> in force.</summary>
    internal long BacklogLimit => MaxBacklogBytes ?? 64 << 20;

    /// <summary>The <see cref="MaxFeedBytes"/> in force.</summary>
    internal int FeedLimit => MaxFeedBytes ?? 32 << 20;

    /// <summary>The <see cref="MaxIdempotencyBytes"/> in force.</summary>
    internal long IdempotencyLimit => MaxIdempotencyBytes ?? 1 << 30;

    /// <summary>The memory that idempotency keys may fill by staying beyond their lifetime.</summary>
    /// <remarks>Even light traffic fills it, and every snapshot and restart then pays for it. So it is far below the limit.</remarks>
    internal long KeyRoomBytes => Math.Max(Math.Min(IdempotencyLimit / 2, 128 << 20), IdempotencyLimit / 8);

    /// <summary>Returns these limits with defaults that fit a process with little memory.</summary>
    internal Limits FitInto(long memoryBytes) => this with
    {
        MaxBacklogBytes = MaxBacklogBytes ?? (memoryBytes / 16 < BacklogLimit ? memoryBytes / 16 : null),
        MaxIdempotencyBytes = MaxIdempotencyBytes ?? (memoryBytes / 4 < IdempotencyLimit ? memoryBytes / 4 : null),
        MaxFeedBytes = MaxFeedBytes ?? (memoryBytes / 64 < FeedLimit ? (int)(memoryBytes / 64) : null),
    };

    /// <summary>One text for each limit that is not above 0, with its name and value.</summary>
    internal Seq<string> Problems => ProblemList.Of(
        Check(MaxAppendBytes), Check(MaxInflightAppends), Check(MaxInflightBytes), Check(MaxCommandBytes), Check(MaxNamedStreams),
        Check(MaxPendingProposals), Check(BacklogLimit, nameof(MaxBacklogBytes)), Check(MaxPendingReads), Check(SnapshotChunkBytes),
        Check(MaxInflightChunks), Check(MaxSessions), Check(MaxPromotionLag), Check(MaxIdempotencyKeys),
        Check(IdempotencyLimit, nameof(MaxIdempotencyBytes)), Check(MaxStateBytes ?? long.MaxValue, nameof(MaxStateBytes)),
        Check(MaxFeedCommands), Check(FeedLimit, nameof(MaxFeedBytes)), Check(MaxFeedSubscribers), Check(MaxObservers));

    private static (bool, string) Check(long limit, [CallerArgumentExpression(nameof(limit))] string name = "") =>
        (limit <= 0, TextFormat.Invariant($"{name} is {limit}: it must be above 0"));
}
