using System.Linq;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft;

/// <summary>One type of command, for code that does not know that type. Thread-safe.</summary>
internal abstract class CommandKind<TState>(RaftCommandAttribute declaration, Type type, Type resultType)
{
    private bool? mayContainCommands;

    public string Name => declaration.Name;

    public JsonEncodedText EncodedName { get; } = JsonEncodedText.Encode(declaration.Name);

    public int FeatureLevel => declaration.FeatureLevel;

    public bool FreesMemory => declaration.FreesMemory;

    public Type Type => type;

    public Type ResultType => resultType;

    /// <summary>Whether it has another command as a member, for example to schedule it.</summary>
    public bool MayContainCommands => mayContainCommands ??= SchemaDigest.FindTypes(type).Contains(typeof(ICommand<TState>));

    public abstract (TState State, RaftResult Result) Apply(TState state, ICommand<TState> command, ApplyContext context);

    public abstract ICommand<TState> ReadCommand(ReadOnlySpan<byte> json, JsonSerializerOptions options);

    public abstract RaftResult ReadResult(ReadOnlySpan<byte> json, JsonSerializerOptions options);

    public abstract void Write(Utf8JsonWriter writer, ICommand<TState> command, JsonSerializerOptions options);

    public abstract void Write(Utf8JsonWriter writer, RaftResult result, JsonSerializerOptions options);
}

/// <inheritdoc cref="CommandKind{TState}"/>
internal sealed class CommandKind<TState, TCommand, TResult>(RaftCommandAttribute declaration)
    : CommandKind<TState>(declaration, typeof(TCommand), typeof(TResult))
    where TCommand : ICommand<TState, TResult>
{
    // Nearly all calls of one method have the same options.
    private JsonTypeInfo<TCommand>? readCommand, writtenCommand;
    private JsonTypeInfo<TResult>? readResult, writtenResult;

    public override (TState State, RaftResult Result) Apply(TState state, ICommand<TState> command, ApplyContext context)
    {
        var (next, result) = ((TCommand)command).Apply(state, context);
        return (next, RaftResult.Create<TCommand, TResult>(result));
    }

    public override ICommand<TState> ReadCommand(ReadOnlySpan<byte> json, JsonSerializerOptions options) =>
        JsonSerializer.Deserialize(json, GetContract(ref readCommand, options)) ?? throw new JsonException($"The command '{Name}' is null");

    public override RaftResult ReadResult(ReadOnlySpan<byte> json, JsonSerializerOptions options) =>
        RaftResult.Create<TCommand, TResult>(JsonSerializer.Deserialize(json, GetContract(ref readResult, options))!);

    public override void Write(Utf8JsonWriter writer, ICommand<TState> command, JsonSerializerOptions options) =>
        JsonSerializer.Serialize(writer, (TCommand)command, GetContract(ref writtenCommand, options));

    public override void Write(Utf8JsonWriter writer, RaftResult result, JsonSerializerOptions options) =>
        JsonSerializer.Serialize(writer, result.Unwrap<TResult>(), GetContract(ref writtenResult, options));

    private static JsonTypeInfo<T> GetContract<T>(ref JsonTypeInfo<T>? latest, JsonSerializerOptions options) =>
        latest is { } known && known.Options == options ? known : latest = options.GetContract<T>();
}
