using System.Buffers;

namespace RxRaft;

/// <summary>A command that is ready to be proposed. It is serialized once, so that every attempt has the same bytes.</summary>
/// <param name="Bytes">The serialized command.</param>
/// <param name="FeatureLevel">The level that must be active before the command may enter the log.</param>
internal readonly record struct PreparedCommand(ReadOnlyMemory<byte> Bytes, int FeatureLevel)
{
    /// <inheritdoc cref="CommandLevels.Added"/>
    public ContractPart? Added { get; init; }

    /// <inheritdoc cref="CommandLevels.Removed"/>
    public ContractPart? Removed { get; init; }

    /// <summary>Null if the caller gave none.</summary>
    public CommandKey? Key { get; init; }

    /// <summary>The leases that must hold when it is applied; null if there are none.</summary>
    public HeldLease[]? Leases { get; init; }

    /// <summary>Whether it passes the <see cref="ShortageGate"/>. Only a node sets this, never a remote client.</summary>
    public bool IsEssential { get; init; }

    /// <summary>
    /// The command in <see cref="JsonForm.Plain"/>, for the nodes of library level 1. Null if they can read <see cref="Bytes"/>, or if the
    /// level is known to be higher. Empty if the command is too deep for them.
    /// </summary>
    public byte[]? Level1Bytes { get; init; }

    /// <summary>Serializes a command into the memory of a queue, but does not add it to that queue.</summary>
    /// <remarks>Also deserializes the command, so that the caller gets the exception. Otherwise every node would stop applying.</remarks>
    /// <param name="source">The bytes from which this node has read the command, if any. They must never change.</param>
    public static PreparedCommand Create<TState>(
        IStateMachine<TState> stateMachine, ICommand<TState> command, RequestQueue queue, ReadOnlyMemory<byte> source = default)
    {
        var bytes = Serialize(stateMachine.CommandSerializer, command, queue, source);
        return FromBytes(stateMachine, command, bytes) with { IsEssential = stateMachine.IsEssential(command) };
    }

    /// <summary>Adds its levels to a command that is already serialized.</summary>
    public static PreparedCommand FromBytes<TState>(
        IStateMachine<TState> stateMachine, ICommand<TState> command, ReadOnlyMemory<byte> bytes)
    {
        var levels = GetLevels(stateMachine, command, bytes.Span);
        return new(bytes, levels.Needed) { Added = levels.Added, Removed = levels.Removed };
    }

    /// <summary>Returns the levels of a command, as the program that has created or read it declares them.</summary>
    /// <exception cref="InvalidOperationException">That program does not support the level.</exception>
    public static CommandLevels GetLevels<TState>(IStateMachine<TState> stateMachine, ICommand<TState> command, ReadOnlySpan<byte> bytes)
    {
        var declared = stateMachine.GetLevels(command, bytes);
        var level = Math.Max(stateMachine.MinFeatureLevel, declared.Needed);
        return level <= stateMachine.MaxFeatureLevel
            ? declared with { Needed = level, Added = level > stateMachine.MinFeatureLevel ? declared.Added : null }
            : throw new InvalidOperationException(
                $"The command needs feature level {level}, but MaxFeatureLevel is {stateMachine.MaxFeatureLevel}: raise it");
    }

    /// <summary>Adds <see cref="Level1Bytes"/> if the cluster may need them.</summary>
    public PreparedCommand AllowLevel1<T>(ISerializer<T> serializer, NodeState state)
    {
        if (!IsAtLevel1(state)) return this;

        return serializer.IsTooDeepForLevel1(Bytes) ? this with { Level1Bytes = [] } : AddPlainForm(serializer);
    }

    /// <summary>Adds <see cref="Level1Bytes"/> if they differ from <see cref="Bytes"/>.</summary>
    public PreparedCommand AddPlainForm<T>(ISerializer<T> serializer)
    {
        var plain = serializer.ToPlain(Bytes);
        return plain.Equals(Bytes) ? this : this with { Level1Bytes = plain.ToArray() };
    }

    /// <summary>Returns the bytes for the log, unless <see cref="FindLevelProblem"/> finds one.</summary>
    public ReadOnlyMemory<byte> GetBytes(NodeState state) => NeedsLevel1Bytes(state) ? Level1Bytes : Bytes;

    /// <summary>Returns the fences for the log; null if there are none. The nodes of library level 1 could not read them.</summary>
    public Fence[]? GetFences(NodeState state) =>
        Leases is null || IsAtLevel1(state) ? null : HeldLease.GetFences(Leases, state.Configuration.Metadata.Identity);

    /// <summary>Returns whether the command is refused or changed at the known levels. A node that has just started knows none.</summary>
    public bool NeedsCurrentLevels(NodeState state, string machineName) =>
        NeedsLevel1Bytes(state) || MayLoseKeyRules(state) || (Leases is not null && IsAtLevel1(state))
        || FindLevelProblem(state, machineName) is not null;

    /// <summary>Says why the cluster cannot take the command at its committed levels; null if it can.</summary>
    public string? FindLevelProblem(NodeState state, string machineName) =>
        Level1Bytes is [] && IsAtLevel1(state)
            ? TextFormat.Invariant($"the command is nested more than {ValueDepth.AtLevel1} levels deep, ")
                + $"so it needs {LibraryLevels.Describe(LibraryLevels.First + 1)}: upgrade all nodes"
        : FeatureLevel > 1 && FeatureLevel > state.CommittedMetadata.GetFeatureLevel(machineName)
            ? UpgradeText.DescribeInactiveLevel(state, FeatureLevel, machineName)
        : Removed is null ? null
        : new CommandLevels(FeatureLevel, Removed).FindRemoval(state.CommittedMetadata.GetFeatureLevel(machineName));

    /// <summary>Adds to the reason of a rejection what needs the level, and what the caller should write.</summary>
    /// <param name="reason">Why the level is not active.</param>
    /// <param name="activeLevel">As far as the caller's process knows. If it is high enough, the rejection has another reason.</param>
    /// <remarks>The caller's process does this, because the program of a node may be too old to know that part.</remarks>
    public string AddRemedy(string reason, int activeLevel)
    {
        if (Added is null || FeatureLevel <= activeLevel) return reason;

        var condition = TextFormat.Invariant($"only if client.FeatureLevel >= {FeatureLevel}");
        var remedy = Added.IsMember ? $"set it {condition}, and otherwise leave it at its default" : $"send it {condition}";
        return TextFormat.Invariant($"{reason}. {Added.Source} needs feature level {FeatureLevel}: {remedy}");
    }

    private static bool IsAtLevel1(NodeState state) => state.CommittedMetadata.LibraryLevel <= LibraryLevels.First;

    /// <summary>Whether the key would get the form of level 1 although the level may be higher. A leader has the latest one.</summary>
    private bool MayLoseKeyRules(NodeState state) => Key is not null && IsAtLevel1(state)
        && !(state.Role is Role.Leader && state.Configuration.Metadata.LibraryLevel < KeyRules.LibraryLevel);

    private bool NeedsLevel1Bytes(NodeState state) => Level1Bytes is not null && IsAtLevel1(state);

    /// <exception cref="ArgumentException">The serializer has thrown the inner exception.</exception>
    private static ReadOnlyMemory<byte> Serialize<T>(ISerializer<T> serializer, T command, RequestQueue queue, ReadOnlyMemory<byte> source)
    {
        try
        {
            var buffer = SerializationBuffer.Rent();
            serializer.Serialize(command, buffer);
            var isAsRead = !source.IsEmpty && source.Span.SequenceEqual(buffer.WrittenSpan);
            var bytes = isAsRead ? queue.Keep(source) : queue.Store(buffer.WrittenSpan);
            buffer.Return();
            if (!isAsRead) serializer.Deserialize(bytes);       // not from the buffer: the value may keep its bytes
            return bytes;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            throw new ArgumentException($"The command cannot be serialized: {failure.Message}", nameof(command), failure);
        }
    }
}

/// <summary>The buffer into which a thread serializes one value after the other. A serializer may use it again within its call.</summary>
internal sealed class SerializationBuffer : IBufferWriter<byte>
{
    /// <summary>Room for the frame's header and the other fields of a message.</summary>
    public const int EnvelopeBytes = 128;

    private const int MaxSpareBytes = 64 << 10;

    [ThreadStatic]
    private static SerializationBuffer? spare;

    /// <summary>A larger buffer is left to the garbage collector, but reused until it is collected.</summary>
    [ThreadStatic]
    private static WeakReference<SerializationBuffer?>? largeSpare;

    private readonly ArrayBufferWriter<byte> buffer = new();
    private int maxFrameBytes;

    public ReadOnlySpan<byte> WrittenSpan => buffer.WrittenSpan;

    /// <summary>Returns an empty buffer. After an exception it need not be returned.</summary>
    /// <param name="maxFrameBytes">The buffer stops a serializer whose value does not fit into a frame of this size.</param>
    public static SerializationBuffer Rent(int maxFrameBytes = int.MaxValue)
    {
        var rented = spare ?? TakeLargeSpare() ?? new();
        spare = null;
        rented.maxFrameBytes = maxFrameBytes;
        return rented;
    }

    /// <exception cref="InvalidOperationException">The value does not fit into a frame. Its serializer was stopped early.</exception>
    public static byte[] Serialize<T>(ISerializer<T> serializer, T value, int maxFrameBytes)
    {
        var buffer = Rent(maxFrameBytes);
        serializer.Serialize(value, buffer);
        return buffer.Complete();
    }

    /// <exception cref="InvalidOperationException">A value of this length does not fit into a frame.</exception>
    public static void RequireFit(long length, int maxFrameBytes)
    {
        if (length > maxFrameBytes - EnvelopeBytes)
            throw new InvalidOperationException($"it does not fit into MaxFrameBytes, {maxFrameBytes}: ask for less, or raise that limit");
    }

    public void Return()
    {
        buffer.ResetWrittenCount();
        if (buffer.Capacity > MaxSpareBytes) (largeSpare ??= new(null)).SetTarget(this);
        else spare = this;
    }

    /// <summary>Returns the written bytes in memory that never changes, and gives up the buffer.</summary>
    public byte[] Complete()
    {
        var bytes = buffer.WrittenSpan.ToArray();
        Return();
        return bytes;
    }

    /// <exception cref="InvalidOperationException">The value does not fit.</exception>
    public void Advance(int count)
    {
        RequireFit((long)buffer.WrittenCount + count, maxFrameBytes);
        buffer.Advance(count);
    }

    public Memory<byte> GetMemory(int sizeHint = 0) => buffer.GetMemory(sizeHint);

    public Span<byte> GetSpan(int sizeHint = 0) => buffer.GetSpan(sizeHint);

    private static SerializationBuffer? TakeLargeSpare()
    {
        if (largeSpare is null || !largeSpare.TryGetTarget(out var large)) return null;

        largeSpare.SetTarget(null);
        return large;
    }
}
