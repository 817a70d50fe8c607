using System.Buffers;
using System.Collections.Generic;
using System.Text.Json;

namespace RxRaft.TestSupport;

/// <summary>The command of a <see cref="PlainStateMachine{TState, TCommand, TResult}"/>, for patterns and <c>ChangedBy</c>.</summary>
public abstract record Plain<TCommand>(TCommand Value)
{
    public sealed override string ToString() => $"{Value}";
}

/// <inheritdoc cref="Plain{TCommand}"/>
[RaftCommand("command")]
public sealed record Plain<TState, TCommand, TResult>(TCommand Value) : Plain<TCommand>(Value), ICommand<TState, TResult>
{
    public (TState State, TResult Result) Apply(TState state, ApplyContext context) =>
        throw new NotSupportedException("Only a PlainStateMachine applies this command");
}

/// <summary>A state machine with one <c>Apply</c> for commands of any type, such as numbers, for tests of the runtime.</summary>
/// <remarks>
/// It stores only the value of a command or result, without a name, so that a test decides each byte of the log. Nodes therefore do not
/// check the JSON contracts of these two types: a test of commands themselves must declare real ones.
/// </remarks>
public abstract class PlainStateMachine<TState, TCommand, TResult>(JsonSerializerOptions? options = null)
    : RaftStateMachine<TState>(options, [typeof(Plain<TState, TCommand, TResult>)])
{
    /// <summary>The name of this instance; by default <c>main</c>.</summary>
    public string? GivenName { get; init; }

    /// <summary>The queries of this instance; by default the public static ones of its class.</summary>
    public IReadOnlyList<RaftQuery>? GivenQueries { get; init; }

    public override string Name => GivenName ?? base.Name;

    public override IEnumerable<RaftQuery> Queries => GivenQueries ?? base.Queries;

    /// <summary>Null for JSON.</summary>
    public virtual ISerializer<TState>? StateFormat => null;

    public virtual ISerializer<TCommand> CommandFormat => field ??= new SystemTextJsonSerializer<TCommand>(JsonOptions);

    public virtual ISerializer<TResult> ResultFormat => field ??= new SystemTextJsonSerializer<TResult>(JsonOptions);

    internal sealed override ISerializer<TState> StateSerializer => StateFormat ?? base.StateSerializer;

    internal sealed override ISerializer<ICommand<TState>> CommandSerializer =>
        field ??= new Converting<ICommand<TState>, TCommand>(CommandFormat, Unwrap, Wrap);

    internal sealed override ISerializer<RaftResult> ResultSerializer =>
        field ??= new Converting<RaftResult, TResult>(ResultFormat, result => result.Unwrap<TResult>(), WrapResult);

    public abstract (TState State, TResult Result) Apply(TState state, TCommand command, ApplyContext context);

    public virtual int GetFeatureLevel(TCommand command) => 1;

    public virtual bool FreesMemory(TCommand command) => false;

    public sealed override int GetFeatureLevel(ICommand<TState> command) => GetFeatureLevel(Unwrap(command));

    public sealed override bool FreesMemory(ICommand<TState> command) => FreesMemory(Unwrap(command));

    public ICommand<TState, TResult> Wrap(TCommand command) => new Plain<TState, TCommand, TResult>(command);

    internal static RaftResult WrapResult(TResult result) => RaftResult.Create<Plain<TState, TCommand, TResult>, TResult>(result);

    internal sealed override (TState State, RaftResult Result) Apply(TState state, ICommand<TState> command, ApplyContext context)
    {
        var (next, result) = Apply(state, Unwrap(command), context);
        return (next, WrapResult(result));
    }

    protected RaftTimer<TState> At(TimeSpan elapsedTime, TCommand command) => new(elapsedTime, Wrap(command));

    protected RaftTimer<TState> At(DateTimeOffset wallClock, TCommand command) => new(wallClock, Wrap(command));

    private static TCommand Unwrap(ICommand<TState> command) => ((Plain<TCommand>)command).Value;

    private sealed class Converting<T, TValue>(ISerializer<TValue> inner, Func<T, TValue> unwrap, Func<TValue, T> wrap)
        : ISerializer<T>, IMessageSerializer<T>
    {
        public void Serialize(T value, IBufferWriter<byte> writer) => inner.Serialize(unwrap(value), writer);

        public T Deserialize(ReadOnlyMemory<byte> bytes) => wrap(inner.Deserialize(bytes));

        public T Read(ReadOnlyMemory<byte> bytes, ValueSource source) => wrap(inner.Read(bytes, source));

        public ReadOnlyMemory<byte> ToPlain(ReadOnlyMemory<byte> bytes) => inner.ToPlain(bytes);

        public bool IsTooDeepForLevel1(ReadOnlyMemory<byte> bytes) => inner.IsTooDeepForLevel1(bytes);
    }
}
