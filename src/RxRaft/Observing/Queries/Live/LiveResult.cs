using System.Collections.Generic;
using System.Runtime.CompilerServices;

namespace RxRaft;

/// <summary>The latest result of a query for one argument, with all its observers. Only its live query changes it.</summary>
internal abstract class LiveResult
{
    private const int MaxKeptResultBytes = 2_048;

    [ThreadStatic]
    private static ObjectSizes? sizes;

    /// <summary>Serialized, because <c>Equals</c> may ignore something on which the result depends.</summary>
    public required Fingerprint Argument { get; init; }

    public ChangeKey[] Keys { get; set; } = [];

    /// <summary>Whether its latest evaluation has read a table.</summary>
    /// <remarks>The next one must then serialize the result, because a lazy one reads only then.</remarks>
    public bool ReadsTables { get; set; }

    public LinkedListNode<LiveResult>[] IndexEntries { get; set; } = [];

    public LinkedList<QuerySubscription> Subscriptions { get; } = [];

    /// <summary>The serializer is stopped when the result exceeds the largest frame limit of its observers.</summary>
    public int MaxFrameBytes { get; set; }

    /// <summary>The version of the last state for which the query has run.</summary>
    public (long Epoch, ulong Index) EvaluatedAt { get; set; }

    /// <summary>That of the latest value; null before the first.</summary>
    public Fingerprint? Fingerprint { get; protected set; }

    /// <summary>Runs the query, and throws what it or its serializer throws.</summary>
    /// <param name="needsValue">Whether to return the value even if it has not changed.</param>
    /// <returns>Null if the value has not changed and is not needed.</returns>
    public abstract QueryValue? Evaluate(LogIndex index, object? state, bool needsValue);

    /// <summary>Runs the query and its serializer, and remembers nothing. For any thread.</summary>
    public abstract byte[] ComputeBytes(object? state);

    /// <remarks>The serialized size does not tell: a lazy sequence of one item may hold a whole old state.</remarks>
    protected static bool IsLarge(object? result) =>
        (sizes ??= new()).Measure(result, isInline: false, MaxKeptResultBytes) >= MaxKeptResultBytes;
}

/// <inheritdoc cref="LiveResult"/>
internal sealed class LiveResult<TState, TArgument, TResult>(
    Func<TState, TArgument, TResult> read, TArgument argument, ISerializer<TResult> serializer) : LiveResult
{
    private TResult? smallResult;
    private WeakReference? largeResult;     // it stays alive only while the state refers to it

    public override QueryValue? Evaluate(LogIndex index, object? state, bool needsValue)
    {
        using var culture = InvariantScope.Enter();
        var result = read((TState)state!, argument);
        if (!needsValue && !ReadsTables && IsSameAsLatest(result)) return null;

        var value = new QueryValue(this, index, state, Serialize(result));
        var hasChanged = value.Fingerprint != Fingerprint;
        Remember(result);
        if (hasChanged) Fingerprint = value.Fingerprint;
        return hasChanged || needsValue ? value : null;
    }

    public override byte[] ComputeBytes(object? state)
    {
        using var culture = InvariantScope.Enter();
        return Serialize(read((TState)state!, argument));
    }

    private bool IsSameAsLatest(TResult result) => largeResult is null
        ? SameValue.IsProven(smallResult, result)
        : largeResult.Target is TResult latest && SameValue.IsProven(latest, result);

    private void Remember(TResult result)
    {
        var isLarge = RuntimeHelpers.IsReferenceOrContainsReferences<TResult>() && IsLarge(result);
        smallResult = isLarge ? default : result;
        largeResult = isLarge ? largeResult ?? new(null) : null;
        largeResult?.Target = result;
    }

    private byte[] Serialize(TResult result) => SerializationBuffer.Serialize(serializer, result, MaxFrameBytes);
}

/// <summary>The whole state, for observers in the process of the node. Its values have no bytes, and each counts as a change.</summary>
internal sealed class LocalStateQuery<TState>() : RaftQuery<TState, Unit, TState>((state, _) => state)
{
    internal override LiveResult BindResult(Fingerprint argument, QuerySerializers serializers) => new LiveState { Argument = argument };

    private sealed class LiveState : LiveResult
    {
        public override QueryValue Evaluate(LogIndex index, object? state, bool needsValue) => new(this, index, state, bytes: []);

        public override byte[] ComputeBytes(object? state) => [];
    }
}
