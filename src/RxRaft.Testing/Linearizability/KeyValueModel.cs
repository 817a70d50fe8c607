using System.Collections.Generic;

namespace RxRaft.Testing;

/// <summary>The sequential specification of a key-value store of strings.</summary>
internal sealed class KeyValueModel : ISequentialModel<StringMap, KeyValueCommand, Option<string>>
{
    /// <summary>The only instance.</summary>
    public static readonly KeyValueModel Instance = new();

    /// <summary>The empty store. Its keys are compared ordinally: a node refuses a state that is sorted by a culture.</summary>
    public StringMap InitialState => StringMap.Empty;

    /// <summary>The equality of the map, which is faster than the default.</summary>
    public IEqualityComparer<StringMap> StateComparer => EqualityComparer<StringMap>.Default;

    /// <summary>Applies a command.</summary>
    /// <returns>The new store, and the value before the command.</returns>
    public (StringMap State, Option<string> Result) Apply(StringMap state, KeyValueCommand command)
    {
        var current = state.Find(command.Key);
        var next = command switch
        {
            KeyValueCommand.Get => state,
            KeyValueCommand.Put(var key, var value) => state.AddOrUpdate(key, value),
            KeyValueCommand.Append(var key, var value) => state.AddOrUpdate(key, current.IfNone("") + value),
            KeyValueCommand.CompareAndSet(var key, var expected, var value) =>
                current == expected ? state.AddOrUpdate(key, value) : state,
            KeyValueCommand.Delete(var key) => state.Remove(key),
        };
        return (next, current);
    }

    /// <summary>Returns the key of a command: commands on different keys are independent.</summary>
    public string GetPartitionKey(KeyValueCommand command) => command.Key;
}
