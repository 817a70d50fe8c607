using System.Buffers;
using System.Text.Json;

namespace RxRaft;

/// <summary>One type of command, for code that does not know that type. Thread-safe.</summary>
internal abstract class CommandKind<TState>(RaftCommandAttribute declaration, Type type, Type resultType)
{
    public string Name => declaration.Name;

    public bool FreesMemory => declaration.FreesMemory;

    public Type Type => type;

    public Type ResultType => resultType;

    public abstract (TState State, RaftResult Result) Apply(
        ICommandApplier<TState> applier, TState state, ICommand<TState> command, ApplyContext context);

    /// <summary>Reads a command that is a member of another value.</summary>
    public abstract ICommand<TState> Read(ref Utf8JsonReader reader, JsonSerializerOptions options);

    /// <summary>Writes a command that is a member of another value.</summary>
    public abstract void Write(Utf8JsonWriter writer, ICommand<TState> command, JsonSerializerOptions options);

    public abstract ContentSerializer<ICommand<TState>> CreateCommandSerializer(ISerializerSource source);

    public abstract ContentSerializer<RaftResult> CreateResultSerializer(ISerializerSource source);
}

/// <inheritdoc cref="CommandKind{TState}"/>
internal sealed class CommandKind<TState, TCommand, TResult>(RaftCommandAttribute declaration)
    : CommandKind<TState>(declaration, typeof(TCommand), typeof(TResult))
    where TCommand : ICommand<TState, TResult>
{
    /// <summary>Whether a serializer of the application may write the command. Those of RxRaft's own commands have tests.</summary>
    private readonly bool isCompared = !JsonContractCheck.IsOwn(typeof(TCommand));

    private readonly string origin = $"{typeof(TCommand).Name}.Apply";

    public override (TState State, RaftResult Result) Apply(
        ICommandApplier<TState> applier, TState state, ICommand<TState> command, ApplyContext context)
    {
        ApplyContextExtensions.RestartIds();
        var (next, result) = applier.Apply(state, (ICommand<TState, TResult>)command, context);
        return (ReplicatedState.RequireNotErased(state, next, origin), RaftResult.Create<TCommand, TResult>(result));
    }

    public override ICommand<TState> Read(ref Utf8JsonReader reader, JsonSerializerOptions options) =>
        RequireValue(JsonSerializer.Deserialize(ref reader, options.GetContract<TCommand>()));

    public override void Write(Utf8JsonWriter writer, ICommand<TState> command, JsonSerializerOptions options) =>
        JsonSerializer.Serialize(writer, (TCommand)command, options.GetContract<TCommand>());

    public override ContentSerializer<ICommand<TState>> CreateCommandSerializer(ISerializerSource source) =>
        new Content<ICommand<TState>, TCommand>(source, static command => (TCommand)command, RequireValue, isCompared);

    public override ContentSerializer<RaftResult> CreateResultSerializer(ISerializerSource source) =>
        new Content<RaftResult, TResult>(
            source, static result => result.Unwrap<TResult>(), RaftResult.Create<TCommand, TResult>, isCompared: false);

    private ICommand<TState> RequireValue(TCommand? command) => command ?? throw new JsonException($"The command '{Name}' is null");

    private sealed class Content<T, TValue>(ISerializerSource source, Func<T, TValue> unwrap, Func<TValue, T> wrap, bool isCompared)
        : ContentSerializer<T>
    {
        private readonly ISerializer<TValue> serializer =
            (source.CreateSerializer<TValue>() ?? new SystemTextJsonSerializer<TValue>(source.JsonOptions)).ForMessages();

        public override Type Type => typeof(TValue);

        public override JsonSerializerOptions? JsonOptions => (serializer as SystemTextJsonSerializer<TValue>)?.Options;

        public override void Write(T value, IBufferWriter<byte> writer)
        {
            if (isCompared && serializer is not SystemTextJsonSerializer<TValue>) WriteAndCompare(unwrap(value), writer);
            else serializer.Serialize(unwrap(value), writer);
        }

        public override T Read(ReadOnlyMemory<byte> bytes, ValueSource source) => wrap(serializer.Read(bytes, source));

        public override ReadOnlyMemory<byte> ToPlain(ReadOnlyMemory<byte> bytes) => serializer.ToPlain(bytes);

        public override bool IsTooDeepForLevel1(ReadOnlyMemory<byte> bytes) => serializer.IsTooDeepForLevel1(bytes);

        /// <remarks>All nodes lose the same member if the serializer forgets it, so no comparison of states could show that.</remarks>
        private void WriteAndCompare(TValue command, IBufferWriter<byte> writer)
        {
            var written = new CopyingWriter(writer);
            serializer.Serialize(command, written);
            var copy = serializer.Deserialize(written.Copy);
            if (ValueDifference.FindInCopy(command, copy, CopyCheck.EqualsOrContent, "command") is { } path)
                throw new SerializationLossException($"{path} is read back with another value, so the command was not proposed: "
                    + "correct the value or the serializer. If that member is only a cache, mark it with [RaftCache]");
        }
    }
}
