namespace RxRaft.Testing;

/// <summary>A command for a key-value store of strings. Its result is the value before the command, if there was one.</summary>
internal closed record KeyValueCommand : ICommand<StringMap, Option<string>>
{
    private KeyValueCommand(string key) => Key = key;

    /// <summary>The key that the command reads or writes.</summary>
    public string Key { get; init; }

    /// <summary>Applies the command as <see cref="KeyValueModel"/> does.</summary>
    public (StringMap State, Option<string> Result) Apply(StringMap state, ApplyContext context) =>
        KeyValueModel.Instance.Apply(state, this);

    /// <summary>Reads a value.</summary>
    [RaftCommand("get")]
    public sealed record Get(string Key) : KeyValueCommand(Key);

    /// <summary>Writes a value.</summary>
    [RaftCommand("put")]
    public sealed record Put(string Key, string Value) : KeyValueCommand(Key);

    /// <summary>Appends to a value. A missing value counts as empty.</summary>
    [RaftCommand("append")]
    public sealed record Append(string Key, string Value) : KeyValueCommand(Key);

    /// <summary>Writes a value only if the current one is the expected one. None expects that there is no value.</summary>
    [RaftCommand("cas")]
    public sealed record CompareAndSet(string Key, Option<string> Expected, string Value) : KeyValueCommand(Key);

    /// <summary>Removes a value.</summary>
    [RaftCommand("delete")]
    public sealed record Delete(string Key) : KeyValueCommand(Key);

    /// <summary>Returns a text such as <c>put x 1</c>.</summary>
    public sealed override string ToString() => this switch
    {
        Get(var key) => $"get {key}",
        Put(var key, var value) => $"put {key} {value}",
        Append(var key, var value) => $"append {key} {value}",
        CompareAndSet(var key, var expected, var value) => $"cas {key} {expected} {value}",
        Delete(var key) => $"delete {key}",
    };
}
