using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace RxRaft;

/// <summary>The result of any <see cref="ICommand{TState, TResult}"/>, as a node keeps it. Immutable.</summary>
/// <remarks>Two are equal if their commands have the same type, and their values are equal.</remarks>
internal readonly record struct RaftResult
{
    // A node keeps millions of results for its feed and its idempotency keys. An object for each number would slow the garbage collector.
    // So a small value is in these bits, and all results of its command share one holder.
    private readonly Holder? holder;
    private readonly long bits;

    private RaftResult(Holder holder, long bits) => (this.holder, this.bits) = (holder, bits);

    /// <summary>What the command's <c>Apply</c> has returned.</summary>
    public object? Value => holder?.Box(bits);

    public Type CommandType => holder?.CommandType ?? throw new InvalidOperationException("No command has returned this result");

    /// <inheritdoc/>
    public bool Equals(RaftResult other) => (holder == other.holder && bits == other.bits)
        || (holder?.CommandType == other.holder?.CommandType && Equals(Value, other.Value));

    /// <inheritdoc/>
    public override int GetHashCode() => Value?.GetHashCode() ?? 0;

    /// <summary>Returns the text of the value.</summary>
    public override string ToString() => $"{Value}";

    [DynamicDependency(DynamicallyAccessedMemberTypes.NonPublicFields, typeof(RaftResult))]     // for ObjectSizes
    [DynamicDependency(DynamicallyAccessedMemberTypes.NonPublicFields, typeof(Holder<>))]
    public static RaftResult Create<TCommand, TResult>(TResult value)
    {
        if (!FitsIntoBits<TResult>()) return new(new Holder<TCommand, TResult>(value), 0);

        var bits = 0L;
        Unsafe.As<long, TResult>(ref bits) = value;
        return new(Holder<TCommand, TResult>.Shared, bits);
    }

    /// <summary>Returns whether the result of any state machine may keep objects alive.</summary>
    public static bool MayHoldObjects<TResult>(TResult result) =>
        RuntimeHelpers.IsReferenceOrContainsReferences<TResult>() && result is not RaftResult { holder.IsShared: true };

    /// <summary>Returns the value for the caller that has proposed a type of command.</summary>
    /// <exception cref="ArgumentException">It is the result of another type of command.</exception>
    public static TResult Select<TResult>(Type command, RaftResult result) => result.RequireCommand(command).Unwrap<TResult>();

    /// <inheritdoc cref="Select"/>
    public static object? SelectValue(Type command, RaftResult result) => result.RequireCommand(command).Value;

    public TResult Unwrap<TResult>() => ((Holder<TResult>)holder!).Read(bits);

    private RaftResult RequireCommand(Type command) => command == CommandType ? this : throw new ArgumentException(
        $"The result belongs to a {CommandType.Name}, not to a {command.Name}. If both were proposed with the same idempotency key, "
        + $"the {command.Name} was not applied: give each request its own key");

    private static bool FitsIntoBits<T>() => !RuntimeHelpers.IsReferenceOrContainsReferences<T>() && Unsafe.SizeOf<T>() <= sizeof(long);

    private abstract class Holder
    {
        public abstract Type CommandType { get; }

        public abstract bool IsShared { get; }

        public abstract object? Box(long bits);
    }

    private abstract class Holder<TResult>(TResult value) : Holder
    {
        public override bool IsShared => FitsIntoBits<TResult>();

        public TResult Read(long bits) => FitsIntoBits<TResult>() ? Unsafe.As<long, TResult>(ref bits) : value;

        public override object? Box(long bits) => Read(bits);
    }

    private sealed class Holder<TCommand, TResult>(TResult value) : Holder<TResult>(value)
    {
        public static readonly Holder<TCommand, TResult> Shared = new(default!);

        public override Type CommandType => typeof(TCommand);
    }
}
