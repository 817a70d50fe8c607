using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace RxRaft;

/// <summary>The result of any <see cref="ICommand{TState, TResult}"/>, for APIs with all commands, such as the feed. Immutable.</summary>
/// <remarks>Two are equal if their commands have the same type, and their values are equal.</remarks>
public readonly record struct RaftResult
{
    // A node keeps millions of results for its feed and its idempotency keys. An object for each number would slow the garbage collector.
    // So a small value is in these bits, and all results of its command share one holder.
    private readonly Holder? holder;
    private readonly long bits;

    private RaftResult(Holder holder, long bits) => (this.holder, this.bits) = (holder, bits);

    /// <summary>What the command's <c>Apply</c> has returned.</summary>
    public object? Value => holder?.Box(bits);

    internal Type CommandType => holder?.CommandType ?? throw new InvalidOperationException("No command has returned this result");

    /// <summary>Returns the value with the type that its command declares.</summary>
    /// <param name="command">The command of this result, or any other of the same type.</param>
    /// <exception cref="ArgumentException">This is the result of another type of command.</exception>
    public TResult For<TState, TResult>(ICommand<TState, TResult> command)
    {
        ArgumentNullException.ThrowIfNull(command);
        return Unwrap<TResult>(command.GetType());
    }

    /// <inheritdoc/>
    public bool Equals(RaftResult other) => (holder == other.holder && bits == other.bits)
        || (holder?.CommandType == other.holder?.CommandType && Equals(Value, other.Value));

    /// <inheritdoc/>
    public override int GetHashCode() => Value?.GetHashCode() ?? 0;

    /// <summary>Returns the text of the value.</summary>
    public override string ToString() => $"{Value}";

    [DynamicDependency(DynamicallyAccessedMemberTypes.NonPublicFields, typeof(RaftResult))]     // for ObjectSizes
    [DynamicDependency(DynamicallyAccessedMemberTypes.NonPublicFields, typeof(Holder<>))]
    internal static RaftResult Create<TCommand, TResult>(TResult value)
    {
        if (!FitsIntoBits<TResult>()) return new(new Holder<TCommand, TResult>(value), 0);

        var bits = 0L;
        Unsafe.As<long, TResult>(ref bits) = value;
        return new(Holder<TCommand, TResult>.Shared, bits);
    }

    /// <summary>Returns whether the result of any state machine may keep objects alive.</summary>
    internal static bool MayHoldObjects<TResult>(TResult result) =>
        RuntimeHelpers.IsReferenceOrContainsReferences<TResult>() && result is not RaftResult { holder.IsShared: true };

    /// <exception cref="ArgumentException">This is the result of another type of command.</exception>
    internal TResult Unwrap<TResult>(Type command) => command == CommandType ? Unwrap<TResult>() : throw new ArgumentException(
        $"The result belongs to a {CommandType.Name}, not to a {command.Name}. If both were proposed with the same idempotency key, "
        + $"the {command.Name} was not applied: give each request its own key");

    internal TResult Unwrap<TResult>() => ((Holder<TResult>)holder!).Read(bits);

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
