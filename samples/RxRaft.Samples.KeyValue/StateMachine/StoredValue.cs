namespace RxRaft.Samples.KeyValue;

/// <summary>The value of a key, with its deadline.</summary>
/// <param name="Deadline">Time on the store's clock at which the key expires, in milliseconds.</param>
/// <remarks>A class, not a struct: the map copies references instead of whole values when it copies a node.</remarks>
internal sealed record StoredValue(Bytes Value, Option<long> Deadline)
{
    public bool HasExpired(long now) => Deadline.Case is long deadline && deadline <= now;
}
