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
}
