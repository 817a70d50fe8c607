using System.Threading;

namespace RxRaft.Samples;

/// <summary>Adds a number to the counter, and returns the new count.</summary>
[RaftCommand("add")]
internal sealed record Add(long Amount) : ICommand<long, long>
{
    /// <inheritdoc/>
    public (long State, long Result) Apply(long count, ApplyContext context) => (count + Amount, count + Amount);
}

/// <summary>The replicated state machine of this program: a counter.</summary>
internal sealed class Counter : RaftStateMachine<long>
{
    /// <inheritdoc/>
    public override long InitialState => 0;

    /// <summary>Returns the count that a node has applied, even if it is cut off. 0 before its first entry, and after its stop.</summary>
    public static long GetLocalCount(RaftNode node)
    {
        // A node that has a state answers at once. The screen does not wait for one that has none.
        using var waiting = new CancellationTokenSource();
        var read = node.GetClient<long>().ReadStaleStateAsync(waiting.Token);
        waiting.Cancel();
        return read.IsCompletedSuccessfully ? read.Result.State : 0;
    }
}
