using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace RxRaft;

/// <summary>The idempotency key of a command, as its caller gave it.</summary>
/// <param name="Text">Not empty.</param>
internal sealed record CommandKey(string Text)
{
    /// <summary>When the call began, on the clock of its channel.</summary>
    public MonotonicTime CallStart { get; init; }

    /// <inheritdoc cref="IdempotencyKey.StartedAt"/>
    public long StartedAt { get; init; }

    /// <summary>That of the caller; 0 if it gave none, until a node has called <see cref="GetFingerprint"/>.</summary>
    public uint Fingerprint { get; init; }

    /// <summary>Computes the <see cref="IdempotencyKey.Hash"/>.</summary>
    public UInt128 Hash => BinaryPrimitives.ReadUInt128BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(Text)));

    /// <exception cref="ArgumentException">The key is null, empty, or not valid UTF-16.</exception>
    public static CommandKey Create(string idempotencyKey) => new(CheckText(idempotencyKey, nameof(idempotencyKey)));

    /// <inheritdoc cref="Create(string)"/>
    public static CommandKey Create(RequestKey key) => new(CheckText(key.Text, nameof(key)))
    {
        StartedAt = key.StartedAt is { } start ? KeyRules.ToMilliseconds(start) : 0,
        Fingerprint = key.Fingerprint is { } text ? Shorten(StableHash.Compute(text)) : 0,
    };

    /// <summary>Returns the caller's fingerprint, or else that of its command.</summary>
    /// <param name="bytes">The command, as this node has serialized it.</param>
    public uint GetFingerprint<TState>(IStateMachine<TState> stateMachine, ICommand<TState> command, ReadOnlySpan<byte> bytes) =>
        Fingerprint != 0
            ? Fingerprint
            : Shorten(stateMachine.Contract.GetCommand(stateMachine.Commands[command.GetType()].Name).ComputeDigest(bytes));

    /// <summary>Creates the key of one attempt, in the form of the cluster's library level.</summary>
    /// <param name="state">That of the node that proposes the attempt.</param>
    /// <param name="limit">What the memory of that node allows.</param>
    /// <param name="knownTime">See <see cref="IdempotencyKey.KnownTime"/>.</param>
    /// <param name="callAge">By the caller's clock, which may be slow. It must be measured after the known time was read.</param>
    public IdempotencyKey ForAttempt(NodeState state, KeyLimit limit, TimeSpan knownTime, TimeSpan callAge)
    {
        var (settings, maxKeys) = (state.Options, state.Options.Limits.MaxIdempotencyKeys);
        var key = new IdempotencyKey(Hash, settings.IdempotencyKeyLifetime, Math.Min(maxKeys, limit.Capacity))
        {
            KnownTime = knownTime,
            CallAge = new((long)(callAge.Ticks / (1 - settings.ClockDriftBound))),     // saturates
        };
        return state.CommittedMetadata.LibraryLevel < KeyRules.LibraryLevel
            ? key
            : key with { Room = Math.Min(maxKeys, limit.Room), Fingerprint = Fingerprint, StartedAt = StartedAt };
    }

    private static uint Shorten(ulong digest) => Math.Max(1, (uint)(digest >> 32));

    /// <summary>UTF-8 replaces half a surrogate pair, so two different keys could count as one.</summary>
    private static string CheckText(string text, string parameter)
    {
        ArgumentException.ThrowIfNullOrEmpty(text, parameter);
        if (Ascii.IsValid(text) || Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text)) == text) return text;

        throw new ArgumentException(
            "The key contains half a surrogate pair: do not cut text within a character, and put bytes in Base64", parameter);
    }
}
