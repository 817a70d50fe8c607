using System.Collections.Generic;
using System.Reactive.Concurrency;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>The backoffs of clients between two attempts. They end as soon as the node knows a new leader. Thread-safe.</summary>
/// <param name="maxBackoff">The length of a backoff while the leader does not change.</param>
/// <param name="now">The node's clock.</param>
/// <param name="timers">Ends the backoffs.</param>
/// <param name="continuations">Decides where a client continues.</param>
internal sealed class RetryBackoffs(
    TimeSpan maxBackoff, Func<MonotonicTime> now, IScheduler timers, IContinuationRunner continuations)
{
    private static readonly TimeSpan MinBackoff = TimeSpan.FromMilliseconds(1);

    private readonly Lock gate = new();
    private readonly LinkedList<Backoff> backoffs = [];                     // thousands of clients may wait at the same time
    private Term leaderTerm;                                            // default while no leader is known; only steps use it
    private MonotonicTime? leaderFoundAt;
    private bool isClosed;

    /// <summary>Waits until another attempt is worthwhile.</summary>
    public async Task Wait(CancellationToken cancellationToken)
    {
        var backoff = new LinkedListNode<Backoff>(new());
        TimeSpan length;
        lock (gate)
        {
            if (isClosed) return;

            // An attempt may have failed because of the very change that would have ended this backoff. So a backoff is no longer than
            // the leader has been known, and doubles with each further attempt.
            length = leaderFoundAt is { } foundAt && now() - foundAt + MinBackoff is var shorter && shorter < maxBackoff
                ? shorter
                : maxBackoff;
            backoffs.AddLast(backoff);
        }

        try
        {
            using var timer = timers.Schedule(length, () => continuations.RunContinuation(backoff.Value));
            await backoff.Value.Task.WaitAsync(cancellationToken).ContinueInline();
        }
        finally
        {
            lock (gate) backoffs.Remove(backoff);
        }
    }

    /// <summary>Ends the current backoffs if the node has found a leader. Call it after each step, one call at a time.</summary>
    public void OnStep(NodeState state)
    {
        var term = state.LeaderId.IsSome ? state.CurrentTerm : default;
        if (term == leaderTerm) return;

        leaderTerm = term;
        lock (gate) leaderFoundAt = state.LeaderId.IsSome ? now() : null;
        if (state.LeaderId.IsSome) EndBackoffs();
    }

    /// <summary>Ends all current and future backoffs, because the node has stopped.</summary>
    public void Close()
    {
        lock (gate) isClosed = true;
        EndBackoffs();
    }

    private void EndBackoffs()
    {
        Backoff[] current;
        lock (gate) current = [.. backoffs];
        foreach (var backoff in current) continuations.RunContinuation(backoff);
    }

    private sealed class Backoff : TaskCompletionSource, IThreadPoolWorkItem
    {
        public void Execute() => TrySetResult();
    }
}
