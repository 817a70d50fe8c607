using System.Collections.Generic;

namespace RxRaft;

/// <summary>Measures the writes of a node, and tells the algorithm when they are slow. Used only while no other step runs.</summary>
/// <param name="report">Submits an input to the node.</param>
internal sealed class WriteTimes(Action<Input> report)
{
    private readonly Queue<MonotonicTime> starts = new();       // a write may start before the node has learned that the last one ended
    private readonly RecentDurations recent = new();
    private StorageStatus reported = StorageStatus.Fast;
    private TimeSpan lastDuration;
    private MonotonicTime lastActivity;

    public TimeSpan Median => recent.Median;

    /// <summary>When the running write began; <see cref="MonotonicTime.Never"/> if there is none.</summary>
    public MonotonicTime CurrentStart => starts.TryPeek(out var start) ? start : MonotonicTime.Never;

    public void OnStarted(MonotonicTime now) => starts.Enqueue(now);

    public void OnStep(Input input, NodeState state)
    {
        if (input is Input.Persisted && starts.TryDequeue(out var start))
        {
            (lastDuration, lastActivity) = (state.Now - start, state.Now);
            recent.Add(lastDuration);
        }

        // Below this, two writes in turn leave most of a lease unused.
        var threshold = TimeSpan.FromTicks(state.Options.MinElectionTimeout.Ticks / 8);
        var writeTime = Median < threshold ? TimeSpan.Zero : Durations.Min(Median, StorageStatus.MaxWriteTime);
        var slowWriteStart = state.Now - CurrentStart < threshold ? MonotonicTime.Never : CurrentStart;
        if (writeTime == reported.WriteTime && slowWriteStart == reported.SlowWriteStart) return;

        reported = new(writeTime, slowWriteStart);
        report(new Input.StorageMeasured(reported));
    }

    /// <summary>Requests a write if there has been none for a while. That keeps the disk busy for a sixth of the time at most.</summary>
    public void ProbeIfIdle(NodeState state)
    {
        if (starts.Count > 0 || state.Now < lastActivity + state.Options.MaxElectionTimeout + 5 * lastDuration) return;

        lastActivity = state.Now;
        report(new Input.ProbeStorage());
    }
}
