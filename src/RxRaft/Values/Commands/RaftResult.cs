using System.Collections.Generic;

namespace RxRaft;

/// <summary>The result of any <see cref="ICommand{TState, TResult}"/>, where several types meet, as in the feed. Immutable.</summary>
/// <remarks>Two are equal if their commands have the same type, and their values are equal.</remarks>
public abstract class RaftResult
{
    private protected RaftResult() { }

    /// <summary>What the command's <c>Apply</c> has returned.</summary>
    public abstract object? Value { get; }

    internal abstract Type CommandType { get; }

    /// <summary>Returns the value with the type that its command declares.</summary>
    /// <param name="command">The command of this result, or any other of the same type.</param>
    /// <exception cref="ArgumentException">This is the result of another type of command.</exception>
    public TResult For<TState, TResult>(ICommand<TState, TResult> command)
    {
        ArgumentNullException.ThrowIfNull(command);
        return Unwrap<TResult>(command.GetType());
    }

    /// <summary>Returns the text of the value.</summary>
    public override string ToString() => $"{Value}";

    /// <exception cref="ArgumentException">This is the result of another type of command.</exception>
    internal TResult Unwrap<TResult>(Type command) => command == CommandType ? Unwrap<TResult>() : throw new ArgumentException(
        $"The result belongs to a {CommandType.Name}, not to a {command.Name}. If both were proposed with the same idempotency key, "
        + $"the {command.Name} was not applied: give each request its own key");

    internal TResult Unwrap<TResult>() => ((IValue<TResult>)this).Content;

    /// <summary>Gives the value without boxing it.</summary>
    internal interface IValue<TResult>
    {
        TResult Content { get; }
    }
}

/// <remarks>The command is a type argument instead of a field, because a node may keep millions of results for idempotency keys.</remarks>
internal sealed class RaftResult<TCommand, TResult>(TResult value) : RaftResult, RaftResult.IValue<TResult>
{
    private readonly TResult value = value;

    public override object? Value => value;

    TResult IValue<TResult>.Content => value;

    internal override Type CommandType => typeof(TCommand);

    public override bool Equals(object? obj) =>
        obj is RaftResult<TCommand, TResult> other && EqualityComparer<TResult>.Default.Equals(value, other.value);

    public override int GetHashCode() => value?.GetHashCode() ?? 0;
}
