namespace RxRaft.Samples.KeyValue;

/// <summary>A command of the log: changes that are applied together.</summary>
/// <param name="Time">Clock of the proposing node, in milliseconds since 1970. Used to convert dates to durations.</param>
/// <param name="Changes">In the order of their application. An empty batch only advances the store's clock.</param>
[RaftCommand("batch")]
internal sealed record ChangeBatch(long Time, Seq<Change> Changes) : ICommand<Store, Seq<ChangeResult>>
{
    public (Store State, Seq<ChangeResult> Result) Apply(Store store, ApplyContext context) =>
        StoreStateMachine.ApplyBatch(store, this, context);

    public bool Equals(ChangeBatch? other) => other is not null && Time == other.Time && Changes == other.Changes;

    public override int GetHashCode() => HashCode.Combine(Time, Changes);
}
