namespace RxRaft.Hosting;

/// <summary>Decides what a node logs while it rebuilds its state from its snapshot and its log. A quick start logs nothing.</summary>
/// <param name="Goal">Inclusive: the last entry of the log at the start.</param>
/// <param name="StartedAt">The time of the node's first step.</param>
internal sealed record StartProgress(LogIndex Goal, MonotonicTime StartedAt)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private MonotonicTime NextReport { get; init; } = StartedAt + Interval;

    private bool HasReported { get; init; }

    private bool HasEnded { get; init; }

    public static StartProgress Begin(NodeState state) => new(state.LastLog.Index, state.Now);

    /// <returns>Also the rest of a sentence that begins with the node; null if there is nothing to log.</returns>
    public (StartProgress Next, string? Report) Observe(NodeState state)
    {
        if (HasEnded) return (this, null);

        // A leader may have replaced the last entries.
        var goal = LogIndex.Min(Goal, state.LastLog.Index);
        if (state.LastApplied >= goal)
            return (this with { HasEnded = true }, HasReported ? $"has rebuilt its state after {FormatAge(state)}" : null);
        if (state.Now < NextReport || DescribeWork(state, goal) is not { } work) return (this, null);

        var reported = this with { NextReport = state.Now + Interval, HasReported = true };
        return (reported, $"has been starting for {FormatAge(state)}, and is {work}");
    }

    /// <returns>Null if the node waits for a leader, or has stopped applying. Other messages say that.</returns>
    private static string? DescribeWork(NodeState state, LogIndex goal) =>
        state.HasAlarm(AlarmKind.ApplyStopped) ? null
        : state.StateMachine.Stall.Case is StalledWork { IsExpected: true } work ? work.Description
        : state.LastApplied < state.CommitIndex && state.LastApplied >= state.Snapshot.LastIncluded.Index
            ? $"replaying its log: it has applied {state.LastApplied} of {goal}"
        : null;

    private string FormatAge(NodeState state) => TextFormat.Invariant($"{(state.Now - StartedAt).TotalSeconds:0} s");
}
