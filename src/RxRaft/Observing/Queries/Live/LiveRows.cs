using System.Linq;
using System.Text.Json;

namespace RxRaft;

/// <summary>The latest result of a query that returns a table. It is not serialized, so a change costs what has changed.</summary>
/// <param name="options">Those of the state machine.</param>
internal sealed class LiveRows<TState, TArgument, TResult>(
    Func<TState, TArgument, TResult> read, TArgument argument, ISerializer<TResult> serializer, JsonSerializerOptions options) : LiveResult
{
    private PageTree latest;
    private long version;

    public override QueryValue? Evaluate(LogIndex index, object? state, bool needsValue)
    {
        using var culture = InvariantScope.Enter();
        var result = read((TState)state!, argument) as ITable
            ?? throw new InvalidOperationException("It has returned null instead of a table: return an empty one");
        TableReads.Current?.AddTable(result);

        var table = result.InFormat(options);
        var hasChanged = Fingerprint is null || PageDifference.FindAll(latest, table.Rows).Any();
        latest = table.Rows;
        if (hasChanged) Fingerprint = new(BitConverter.GetBytes(++version));
        return hasChanged || needsValue ? new(this, index, state, table, Fingerprint!) : null;
    }

    public override byte[] ComputeBytes(object? state)
    {
        using var culture = InvariantScope.Enter();
        return SerializationBuffer.Serialize(serializer, read((TState)state!, argument), MaxFrameBytes);
    }
}
