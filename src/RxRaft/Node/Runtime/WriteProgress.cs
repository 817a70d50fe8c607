namespace RxRaft;

/// <summary>Counts writes, to know whether an effect with <see cref="Effect.DependsOnlyOnTerm"/> may pass the pending ones.</summary>
/// <remarks>Comparing with the durable values would not do: a pending write may replace them, and a later one bring them back.</remarks>
internal sealed class WriteProgress
{
    private Term term;                  // of the last requested write
    private NodeMetadata? metadata;     // likewise
    private long requested;
    private long started;
    private long durable;
    private long lastChange;            // the number of the last write that changes the term or the promise

    public bool AreTermAndPromiseDurable => durable >= lastChange;

    public void OnRequested(Effect.Persist write)
    {
        requested++;
        var changesPromise = write.Metadata is { } next
            && (next.Info != metadata?.Info || next.PromisedTimeout != metadata.PromisedTimeout);
        if (write.CurrentTerm != term || changesPromise) lastChange = requested;
        term = write.CurrentTerm;
        metadata = write.Metadata ?? metadata;
    }

    /// <param name="count">The number of requested writes that are merged into the one that starts.</param>
    public void OnStarted(int count) => started += count;

    public void OnStartedWritesDurable() => durable = started;
}
