using System.Text.Json;
using System.Text.Json.Serialization;

namespace RxRaft;

/// <summary>One type of command, for code that does not know that type. Thread-safe.</summary>
internal abstract class CommandKind<TState>(RaftCommandAttribute declaration, Type type, Type resultType)
{
    public string Name => declaration.Name;

    public JsonEncodedText EncodedName { get; } = JsonEncodedText.Encode(declaration.Name);

    public int FeatureLevel => declaration.FeatureLevel;

    public Type Type => type;

    public Type ResultType => resultType;

    public abstract (TState State, RaftResult Result) Apply(TState state, ICommand<TState> command, ApplyContext context);

    public abstract ICommand<TState> ReadCommand(ref Utf8JsonReader reader, JsonSerializerOptions options);

    public abstract RaftResult ReadResult(ref Utf8JsonReader reader, JsonSerializerOptions options);

    public abstract void Write(Utf8JsonWriter writer, ICommand<TState> command, JsonSerializerOptions options);

    public abstract void Write(Utf8JsonWriter writer, RaftResult result, JsonSerializerOptions options);
}

/// <inheritdoc cref="CommandKind{TState}"/>
internal sealed class CommandKind<TState, TCommand, TResult>(RaftCommandAttribute declaration)
    : CommandKind<TState>(declaration, typeof(TCommand), typeof(TResult))
    where TCommand : ICommand<TState, TResult>
{
    public override (TState State, RaftResult Result) Apply(TState state, ICommand<TState> command, ApplyContext context)
    {
        var (next, result) = ((TCommand)command).Apply(state, context);
        return (next, new RaftResult<TCommand, TResult>(result));
    }

    /// <remarks>Every node reads every command, and <c>JsonSerializer.Deserialize</c> would scan its bytes twice.</remarks>
    public override ICommand<TState> ReadCommand(ref Utf8JsonReader reader, JsonSerializerOptions options)
    {
        var contract = options.GetContract<TCommand>();
        var command = reader.TokenType == JsonTokenType.StartObject && contract.Converter is JsonConverter<TCommand> converter
            ? converter.Read(ref reader, typeof(TCommand), options)
            : JsonSerializer.Deserialize(ref reader, contract);
        return command ?? throw new JsonException($"The command '{Name}' is null");
    }

    public override RaftResult ReadResult(ref Utf8JsonReader reader, JsonSerializerOptions options) =>
        new RaftResult<TCommand, TResult>(JsonSerializer.Deserialize(ref reader, options.GetContract<TResult>())!);

    public override void Write(Utf8JsonWriter writer, ICommand<TState> command, JsonSerializerOptions options) =>
        JsonSerializer.Serialize(writer, (TCommand)command, options.GetContract<TCommand>());

    public override void Write(Utf8JsonWriter writer, RaftResult result, JsonSerializerOptions options) =>
        JsonSerializer.Serialize(writer, result.Unwrap<TResult>(), options.GetContract<TResult>());
}
