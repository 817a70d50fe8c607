using System.Collections.Generic;
using System.Diagnostics.Metrics;

namespace RxRaft.Hosting;

/// <summary>Times one round of heartbeats after the other, for each follower of a leader. Not thread-safe.</summary>
/// <remarks>It reads the states of the node, so it needs no messages of its own, and sees what a lease depends on.</remarks>
internal sealed class PeerRoundTrips(Histogram<double> durations)
{
    /// <summary>Reads can start thousands of rounds in a second.</summary>
    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>A follower that is silent for longer is down. So an outage gives at most one long sample, at its end.</summary>
    private static readonly TimeSpan MaxDuration = TimeSpan.FromSeconds(5);

    private readonly Dictionary<NodeId, (Round Round, MonotonicTime StartedAt)> timed = [];
    private Round lastRound;
    private MonotonicTime nextStart;

    /// <summary>Takes the state after each step.</summary>
    public void Observe(NodeState state)
    {
        var hasNewRound = state.Round > lastRound;
        lastRound = state.Round;
        if (state.Role is not Role.Leader leader || !durations.Enabled)
        {
            timed.Clear();
            return;
        }

        RecordAnswers(leader, state.Now);
        if (!hasNewRound || state.Now < nextStart) return;

        nextStart = state.Now + MinInterval;
        foreach (var follower in leader.Followers.Keys) timed.TryAdd(follower, (state.Round, state.Now));
    }

    private void RecordAnswers(Role.Leader leader, MonotonicTime now)
    {
        foreach (var (follower, (round, startedAt)) in timed)
        {
            var isAnswered = leader.GetContactRound(follower) >= round;
            if (isAnswered) Record(follower, now - startedAt);
            if (isAnswered || now - startedAt > MaxDuration) timed.Remove(follower);
        }
    }

    private void Record(NodeId follower, TimeSpan duration) => ExceptionSafeTelemetry.Invoke(
        () => durations.Record(duration.TotalSeconds, RaftMetrics.Tag("rxraft.peer.id", (long)follower.Value)));
}
