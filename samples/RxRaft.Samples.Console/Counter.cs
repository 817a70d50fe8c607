namespace RxRaft.Samples;

/// <summary>
/// The replicated state machine of this program: a counter. A command is the number to add, its result the new count.
/// </summary>
internal sealed class Counter : JsonStateMachine<long, long, long>
{
    /// <inheritdoc/>
    public override long InitialState => 0;

    /// <inheritdoc/>
    public override (long State, long Result) Apply(long count, long increment, ApplyContext context) =>
        (count + increment, count + increment);

    /// <summary>Returns the count that a node has applied, even if it is cut off. 0 before its first entry, and after its stop.</summary>
    public static long GetLocalCount(RaftNode<long, long, long> node)
    {
        try
        {
            return node.ReadStale().State;
        }
        catch (Exception failure) when (failure is RaftRequestException or ObjectDisposedException)
        {
            return 0;
        }
    }
}
