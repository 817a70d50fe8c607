using System.Collections.Generic;
using System.Reactive.Concurrency;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>The pauses of clients between two attempts. They end as soon as the node knows a new leader. Thread-safe.</summary>
/// <param name="maxPause">The length of a pause while the leader does not change.</param>
/// <param name="now">The node's clock.</param>
/// <param name="timers">Ends the pauses.</param>
/// <param name="continuations">Decides where a client continues.</param>
internal sealed class RetryPauses(
    TimeSpan maxPause, Func<MonotonicTime> now, IScheduler timers, IContinuationRunner continuations)
{
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(1);

    private readonly Lock gate = new();
    private readonly LinkedList<Pause> pauses = [];                     // thousands of clients may wait at the same time
    private Term leaderTerm;                                            // default while no leader is known; only steps use it
    private MonotonicTime? leaderFoundAt;
    private bool isClosed;

    /// <summary>Waits until another attempt is worthwhile.</summary>
    public async Task Wait(CancellationToken cancellationToken)
    {
        var pause = new LinkedListNode<Pause>(new());
        TimeSpan length;
        lock (gate)
        {
            if (isClosed) return;

            // An attempt may have failed because of the very change that would have ended this pause. So a pause is no longer than
            // the leader has been known, and doubles with each further attempt.
            length = leaderFoundAt is { } foundAt && now() - foundAt + MinPause is var shorter && shorter < maxPause ? shorter : maxPause;
            pauses.AddLast(pause);
        }

        try
        {
            using var timer = timers.Schedule(length, () => continuations.RunContinuation(pause.Value));
            await pause.Value.Task.WaitAsync(cancellationToken).ContinueInline();
        }
        finally
        {
            lock (gate) pauses.Remove(pause);
        }
    }

    /// <summary>Ends the current pauses if the node has found a leader. Call it after each step, one call at a time.</summary>
    public void OnStep(NodeState state)
    {
        var term = state.LeaderId.IsSome ? state.CurrentTerm : default;
        if (term == leaderTerm) return;

        leaderTerm = term;
        lock (gate) leaderFoundAt = state.LeaderId.IsSome ? now() : null;
        if (state.LeaderId.IsSome) EndPauses();
    }

    /// <summary>Ends all current and future pauses, because the node has stopped.</summary>
    public void Close()
    {
        lock (gate) isClosed = true;
        EndPauses();
    }

    private void EndPauses()
    {
        Pause[] current;
        lock (gate) current = [.. pauses];
        foreach (var pause in current) continuations.RunContinuation(pause);
    }

    private sealed class Pause : TaskCompletionSource, IThreadPoolWorkItem
    {
        public void Execute() => TrySetResult();
    }
}
