using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace RxRaft;

/// <summary>The result of any command, as a node keeps it. Immutable.</summary>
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

    /// <summary>Whether it may keep objects alive.</summary>
    public bool MayHoldObjects => reference is not (SmallValues or null);

    public Type CommandType => FindCommandType() ?? throw new InvalidOperationException("No command has returned this result");

    /// <inheritdoc/>
    public bool Equals(RaftResult other) => (reference == other.reference && bits == other.bits)
        || (FindCommandType() == other.FindCommandType() && Equals(Value, other.Value));

    /// <inheritdoc/>
    public override int GetHashCode() => Value?.GetHashCode() ?? 0;

    /// <summary>Returns the text of the value.</summary>
    public override string ToString() => $"{Value}";

    [DynamicDependency(nameof(reference)), DynamicDependency(nameof(bits))]     // for ObjectSizes
    public static RaftResult Create<TCommand, TResult>(TResult value)
    {
        if (!FitsIntoBits<TResult>()) return new(value, typeof(TCommand).TypeHandle.Value);

        var bits = 0L;
        Unsafe.As<long, TResult>(ref bits) = value;
        return new(SharedValues<TCommand, TResult>.Instance, bits);
    }

    /// <summary>Returns the value for the caller that has proposed a type of command.</summary>
    /// <exception cref="ArgumentException">It is the result of another type of command.</exception>
    public static TResult Select<TResult>(Type command, RaftResult result) => result.RequireCommand(command).Unwrap<TResult>();

    /// <inheritdoc cref="Select"/>
    public static object? SelectValue(Type command, RaftResult result) => result.RequireCommand(command).Value;

    public TResult Unwrap<TResult>() =>
        reference is SmallValues small && small.ValueType == typeof(TResult) ? ReadBits<TResult>(bits) : (TResult)reference!;

    private Type? FindCommandType() =>
        reference is SmallValues small ? small.CommandType : Type.GetTypeFromHandle(RuntimeTypeHandle.FromIntPtr((nint)bits));

    private RaftResult RequireCommand(Type command) => command == CommandType ? this : throw new ArgumentException(
        $"The result belongs to a {CommandType.Name}, not to a {command.Name}. If both were proposed with the same idempotency key, "
        + $"the {command.Name} was not applied: give each request its own key");

    private static bool FitsIntoBits<T>() => !RuntimeHelpers.IsReferenceOrContainsReferences<T>() && Unsafe.SizeOf<T>() <= sizeof(long);

    private static T ReadBits<T>(long bits) => Unsafe.As<long, T>(ref bits);

    /// <summary>Says what the bits mean in the results of one type of command.</summary>
    private sealed class SmallValues(Type commandType, Type valueType, Func<long, object?> box)
    {
        public Type CommandType { get; } = commandType;

        public Type ValueType { get; } = valueType;

        public bool IsInteger { get; } = valueType.IsPrimitive && valueType != typeof(float) && valueType != typeof(double);

        public Func<long, object?> Box { get; } = box;
    }

    private static class SharedValues<TCommand, TResult>
    {
        public static readonly SmallValues Instance = new(typeof(TCommand), typeof(TResult), static bits => ReadBits<TResult>(bits));
    }
}
