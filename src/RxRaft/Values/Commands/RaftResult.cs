using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace RxRaft;

/// <summary>The result of any <see cref="ICommand{TState, TResult}"/>, as a node keeps it. Immutable.</summary>
/// <remarks>Two are equal if their commands have the same type, and their values are equal.</remarks>
internal readonly record struct RaftResult
{
    // A node keeps millions of results for its feed and its idempotency keys. An extra object for each would slow the garbage collector.
    // So a small value is in the bits, and the reference is a SmallValues that all results of its command share.
    // Any other value is the reference itself, and the bits are the handle of its command's type.
    private readonly object? reference;
    private readonly long bits;

    private RaftResult(object? reference, long bits) => (this.reference, this.bits) = (reference, bits);

    /// <summary>What the command's <c>Apply</c> has returned.</summary>
    public object? Value => reference is SmallValues small ? small.Box(bits) : reference;

    /// <summary>The bits of a value that is an integer or a flag, without a box; null for all other values.</summary>
    public long? Integer => reference is SmallValues { IsInteger: true } ? bits : null;

    public Type CommandType => FindCommandType() ?? throw new InvalidOperationException("No command has returned this result");

    /// <inheritdoc/>
    public bool Equals(RaftResult other) => (reference == other.reference && bits == other.bits)
        || (FindCommandType() == other.FindCommandType() && Equals(Value, other.Value));

    /// <inheritdoc/>
    public override int GetHashCode() => Value?.GetHashCode() ?? 0;

    /// <summary>Returns the text of the value.</summary>
    public override string ToString() => $"{Value}";

    [DynamicDependency(DynamicallyAccessedMemberTypes.NonPublicFields, typeof(RaftResult))]     // for ObjectSizes
    public static RaftResult Create<TCommand, TResult>(TResult value)
    {
        if (!FitsIntoBits<TResult>()) return new(value, typeof(TCommand).TypeHandle.Value);

        var bits = 0L;
        Unsafe.As<long, TResult>(ref bits) = value;
        return new(SmallValues<TCommand, TResult>.Instance, bits);
    }

    /// <summary>Returns whether the result of any state machine may keep objects alive.</summary>
    public static bool MayHoldObjects<TResult>(TResult result) =>
        RuntimeHelpers.IsReferenceOrContainsReferences<TResult>() && result is not RaftResult { reference: SmallValues or null };

    /// <summary>Returns the value for the caller that has proposed a type of command.</summary>
    /// <exception cref="ArgumentException">It is the result of another type of command.</exception>
    public static TResult Select<TResult>(Type command, RaftResult result) => result.RequireCommand(command).Unwrap<TResult>();

    /// <inheritdoc cref="Select"/>
    public static object? SelectValue(Type command, RaftResult result) => result.RequireCommand(command).Value;

    public TResult Unwrap<TResult>() => reference is SmallValues<TResult> ? SmallValues<TResult>.Read(bits) : (TResult)reference!;

    private Type? FindCommandType() =>
        reference is SmallValues small ? small.CommandType : Type.GetTypeFromHandle(RuntimeTypeHandle.FromIntPtr((nint)bits));

    private RaftResult RequireCommand(Type command) => command == CommandType ? this : throw new ArgumentException(
        $"The result belongs to a {CommandType.Name}, not to a {command.Name}. If both were proposed with the same idempotency key, "
        + $"the {command.Name} was not applied: give each request its own key");

    private static bool FitsIntoBits<T>() => !RuntimeHelpers.IsReferenceOrContainsReferences<T>() && Unsafe.SizeOf<T>() <= sizeof(long);

    private abstract class SmallValues
    {
        public abstract Type CommandType { get; }

        public abstract bool IsInteger { get; }

        public abstract object? Box(long bits);
    }

    private abstract class SmallValues<TResult> : SmallValues
    {
        public override bool IsInteger => typeof(TResult).IsPrimitive && default(TResult) is not (float or double);

        public static TResult Read(long bits) => Unsafe.As<long, TResult>(ref bits);

        public override object? Box(long bits) => Read(bits);
    }

    private sealed class SmallValues<TCommand, TResult> : SmallValues<TResult>
    {
        public static readonly SmallValues<TCommand, TResult> Instance = new();

        public override Type CommandType => typeof(TCommand);
    }
}
