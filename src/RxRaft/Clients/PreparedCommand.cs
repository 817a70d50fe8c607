using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace RxRaft;

/// <summary>A command that is ready to be proposed. It is serialized once, so that every attempt has the same bytes.</summary>
/// <param name="Bytes">The serialized command.</param>
/// <param name="FeatureLevel">The level that must be active before the command may enter the log.</param>
internal readonly record struct PreparedCommand(ReadOnlyMemory<byte> Bytes, int FeatureLevel)
{
    private const int MaxSpareBufferBytes = 64 << 10;

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? spareBuffer;

    /// <summary>Null if the caller gave none.</summary>
    public CommandKey? Key { get; init; }

    /// <summary>Serializes a command into the memory of a queue, but does not add it to that queue.</summary>
    /// <remarks>Also deserializes the command, so that the caller gets the exception. Otherwise every node would stop applying.</remarks>
    public static PreparedCommand Create<TState, TCommand, TResult>(
        IStateMachine<TState, TCommand, TResult> stateMachine, TCommand command, RequestQueue queue)
    {
        (var buffer, spareBuffer) = (spareBuffer ?? new(), null);       // the serializer may itself propose a command
        stateMachine.CommandSerializer.Serialize(command, buffer);
        var bytes = queue.Store(buffer.WrittenSpan);                    // before it is deserialized: the value may keep its bytes
        buffer.ResetWrittenCount();
        if (buffer.Capacity <= MaxSpareBufferBytes) spareBuffer = buffer;

        stateMachine.CommandSerializer.Deserialize(bytes);
        return new(bytes, GetFeatureLevel(stateMachine, command));
    }

    /// <summary>Returns the level that a command needs, according to the program that has created or read it.</summary>
    /// <exception cref="InvalidOperationException">That program does not support the level.</exception>
    public static int GetFeatureLevel<TState, TCommand, TResult>(IStateMachine<TState, TCommand, TResult> stateMachine, TCommand command)
    {
        var level = Math.Max(stateMachine.MinFeatureLevel, stateMachine.GetFeatureLevel(command));
        return level <= stateMachine.MaxFeatureLevel
            ? level
            : throw new InvalidOperationException(
                $"The command needs feature level {level}, but MaxFeatureLevel is {stateMachine.MaxFeatureLevel}: raise it");
    }

    /// <summary>Creates the key of one attempt.</summary>
    /// <param name="text">The caller's key.</param>
    /// <param name="settings">Those of the node that proposes the attempt.</param>
    /// <param name="knownTime">See <see cref="IdempotencyKey.KnownTime"/>.</param>
    /// <param name="callAge">By the caller's clock, which may be slow. It must be measured after the known time was read.</param>
    public static IdempotencyKey CreateKey(string text, ProtocolSettings settings, TimeSpan knownTime, TimeSpan callAge) => new(
        BinaryPrimitives.ReadUInt128BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(text))),
        settings.IdempotencyKeyLifetime, settings.Limits.MaxIdempotencyKeys)
    {
        KnownTime = knownTime,
        CallAge = new((long)(callAge.Ticks / (1 - settings.ClockDriftBound))),     // saturates
    };

    /// <summary>Says why the cluster cannot take the command yet; null if it can. Committed levels never fall, so null is final.</summary>
    public string? FindMissingLevel(NodeState state) =>
        FeatureLevel > 1 && FeatureLevel > state.CommittedMetadata.FeatureLevel
            ? FeatureLevels.DescribeInactive(state, FeatureLevel)
            : null;
}

/// <summary>The idempotency key of a command, as its caller gave it.</summary>
/// <param name="Text">Not empty.</param>
/// <param name="CallStart">When the call began, on the clock of its channel.</param>
internal sealed record CommandKey(string Text, MonotonicTime CallStart);
