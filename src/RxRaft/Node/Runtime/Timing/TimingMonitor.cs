namespace RxRaft;

/// <summary>Compares the speed of a node's disk and network with its timeouts, and raises the alarms about them.</summary>
/// <param name="report">Submits an input to the node.</param>
/// <remarks>It needs no timer: a node takes a step at least once per election timeout. Used only while no other step runs.</remarks>
internal sealed class TimingMonitor(Action<Input> report)
{
    private readonly WriteTimes writes = new(report);
    private readonly ResponseTimes responses = new();
    private MonotonicTime lastCheck;
    private (MonotonicTime Start, TimeSpan Duration) write;
    private (LogIndex CommitIndex, TimeSpan Duration) commit;
    private TimeSpan reportedNeed;                      // zero without the alarm TimeoutsTooShort
    private string? reportedStall;

    public void OnWriteStarted(MonotonicTime now) => writes.OnStarted(now);

    public void OnStep(Input input, NodeState state)
    {
        writes.OnStep(input, state);
        responses.OnStep(input, state);
        var elapsed = state.Now - lastCheck;
        if (elapsed < state.Options.HeartbeatInterval) return;

        lastCheck = state.Now;
        CheckTimeouts(state);
        CheckStalls(state, Durations.Min(elapsed, state.Options.MaxElectionTimeout));      // a pause of the process is no stall
    }

    /// <remarks>An election needs two writes and an answer. A lease must outlast the next heartbeat and its answer.</remarks>
    private void CheckTimeouts(NodeState state)
    {
        var settings = state.Options;
        var need = Durations.Max(2 * writes.Median, settings.HeartbeatInterval) + responses.Median;
        if (need <= settings.LeaseDuration)
        {
            if (reportedNeed > TimeSpan.Zero) report(new Input.AlarmChanged(AlarmKind.TimeoutsTooShort, None));
            reportedNeed = TimeSpan.Zero;
            return;
        }

        if (state.Storage.IsSlow) writes.ProbeIfIdle(state);        // or the alarm would outlast its cause in an idle cluster
        if (need < 2 * reportedNeed && 2 * need > reportedNeed) return;

        reportedNeed = need;
        var answers = responses.Median > TimeSpan.Zero ? $", and other nodes answer after {Format(responses.Median)}" : "";
        var advised = TimeSpan.FromSeconds(Math.Ceiling(2 * need.TotalSeconds));
        report(new Input.AlarmChanged(AlarmKind.TimeoutsTooShort,
            $"A write to the disk of {state.Self} takes {Format(writes.Median)}{answers}. That is too slow for the "
            + $"{nameof(settings.MinElectionTimeout)} of {Format(settings.MinElectionTimeout)}: use faster disks or a faster network, "
            + $"or set it to {advised} at all voters"));
    }

    private void CheckStalls(NodeState state, TimeSpan elapsed)
    {
        var isSameWrite = writes.CurrentStart == write.Start && write.Start != MonotonicTime.Never;
        var awaitsSameEntry = state.Role is Role.Leader && state.CommitIndex == commit.CommitIndex
            && state.CommitIndex < state.Log.LastIndex;
        write = (writes.CurrentStart, isSameWrite ? write.Duration + elapsed : TimeSpan.Zero);
        commit = (state.CommitIndex, awaitsSameEntry ? commit.Duration + elapsed : TimeSpan.Zero);

        var limit = state.StorageStallTimeout / 2;
        var stall = write.Duration >= limit ? $"A write to the disk of {state.Self} has not ended for {Format(limit)}: check that disk"
            : commit.Duration >= limit && state.Role is Role.Leader leader ? DescribeCommitStall(state, leader, limit)
            : null;
        if (stall != reportedStall) report(new Input.AlarmChanged(AlarmKind.WritesStalled, Optional(stall)));
        reportedStall = stall;
    }

    private static string DescribeCommitStall(NodeState state, Role.Leader leader, TimeSpan limit)
    {
        var missing = state.GetOtherVoters().Filter(voter => leader.Followers[voter].MatchIndex < state.Log.LastIndex);
        return $"A quorum answers {state.Self}, but has stored no entry for {Format(limit)}. "
            + $"Check the disks and the logs of {TextFormat.Nodes(missing)}";
    }

    private static string Format(TimeSpan duration) => duration < TimeSpan.FromSeconds(1)
        ? TextFormat.Invariant($"{duration.TotalMilliseconds:0} ms")
        : TextFormat.Invariant($"{duration.TotalSeconds:0.#} s");
}
