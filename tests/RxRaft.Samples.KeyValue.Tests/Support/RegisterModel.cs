using RxRaft.Testing;

namespace RxRaft.Samples.KeyValue;

/// <summary>A command for a key that several clients use.</summary>
public abstract record RegisterCommand(string Key)
{
    public sealed record Get(string Key) : RegisterCommand(Key);

    public sealed record Set(string Key, string Value) : RegisterCommand(Key);

    public sealed record CompareAndSwap(string Key, string Expected, string Value) : RegisterCommand(Key);

    public sealed record Append(string Key, string Value) : RegisterCommand(Key);
}

/// <summary>The sequential behaviour of the store, for the linearizability checker. Results are the replies as text.</summary>
public sealed class RegisterModel : ISequentialModel<Map<string, string>, RegisterCommand, string>
{
    public const string NoValue = "(nil)";

    public static readonly RegisterModel Instance = new();

    public Map<string, string> InitialState => Map<string, string>();

    public (Map<string, string> State, string Result) Apply(Map<string, string> state, RegisterCommand command)
    {
        var old = state.Find(command.Key);
        return command switch
        {
            RegisterCommand.Get => (state, old.IfNone(NoValue)),
            RegisterCommand.Set(var key, var value) => (state.AddOrUpdate(key, value), "OK"),
            RegisterCommand.CompareAndSwap(var key, var expected, var value) => old.Exists(text => text == expected)
                ? (state.AddOrUpdate(key, value), "1")
                : (state, "0"),
            RegisterCommand.Append(var key, var value) =>
                (state.AddOrUpdate(key, old.IfNone("") + value), $"{old.IfNone("").Length + value.Length}"),
            _ => throw new InvalidOperationException($"{command}"),
        };
    }

    public string GetPartitionKey(RegisterCommand command) => command.Key;
}
