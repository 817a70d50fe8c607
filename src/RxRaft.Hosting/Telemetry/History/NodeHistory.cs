using System.Collections.Immutable;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Threading;

namespace RxRaft.Hosting;

/// <summary>The recent past of a node, for the dashboard. Bounded, in memory, and readable from any thread.</summary>
/// <remarks>Elections are always recorded, because the dashboard of another node may ask for them. They are rare.</remarks>
/// <param name="scheduler">The wall clock, and the timer for samples.</param>
internal sealed class NodeHistory(IScheduler scheduler) : IDisposable
{
    public const int MaxEvents = 40, MaxSamples = 300;

    public static readonly TimeSpan SampleInterval = TimeSpan.FromSeconds(2);

    private readonly SerialDisposable timer = new();
    private readonly Lock gate = new();
    private volatile ImmutableList<ElectionEvent> events = [];
    private volatile ImmutableList<HistorySample> samples = [];
    private NodeState? state;
    private DateTimeOffset sampledAt;
    private volatile bool hasStopped;

    /// <summary>Null before <see cref="StartSampling"/>, like <see cref="Reads"/> and <see cref="Writes"/>.</summary>
    public LatencySampler? Proposals { get; private set; }

    public LatencySampler? Reads { get; private set; }

    public LatencySampler? Writes { get; private set; }

    /// <summary>Oldest first.</summary>
    public ImmutableList<HistorySample> Samples => samples;

    /// <summary>Starts to sample latency and lag. Further calls do nothing.</summary>
    public void StartSampling()
    {
        lock (gate)
        {
            if (Proposals is not null) return;

            (Proposals, Reads, Writes, sampledAt) = (new(), new(), new(), scheduler.Now);
            timer.Disposable = scheduler.SchedulePeriodic(SampleInterval, TakeSample);
        }
    }

    /// <summary>Called for every step, one at a time.</summary>
    public void OnTransition(Transition transition)
    {
        state = transition.State;
        for (var i = 0; i < transition.Reasons.Count; i++)
            if (transition.Reasons[i] is Reason.Started or Reason.LeaderTimedOut or Reason.LeaderRefusedConnection
                or Reason.CampaignUndecided or Reason.ElectionStarted or Reason.ElectionWon or Reason.LeaderRecognised or Reason.SteppedDown
                or Reason.LeaderImpaired or Reason.PreferredLeaderFound
                or Reason.TransferStarted or Reason.TransferAborted or Reason.TransferAccepted)
                AddEvent(transition.State, transition.Reasons[i]);
    }

    /// <summary>Called when the node has stopped or halted. Its last state may be that of a leader, with a lag that is outdated.</summary>
    public void OnStopped() => hasStopped = true;

    public HistoryReport CreateReport() => new(events, [.. samples.Select(sample => sample.FollowerLag)]);

    public void Dispose() => timer.Dispose();

    /// <remarks>A node without a quorum campaigns several times a second. That must not displace the events that explain it.</remarks>
    private void AddEvent(NodeState node, Reason reason)
    {
        var added = new ElectionEvent(scheduler.Now, node.Self.Value, node.CurrentTerm.Value, reason.GetType().Name, $"{reason}");
        var earlier = events.Find(other => (other.Term, other.Kind) == (added.Term, added.Kind));
        events = earlier is null
            ? Append(events, added, MaxEvents)
            : events.Replace(earlier, earlier with { Text = added.Text, Count = earlier.Count + 1 });
    }

    private void TakeSample()
    {
        if (Volatile.Read(ref state) is not { } node) return;

        // Timers are late when the process is overloaded, which is when people look at the rates.
        var now = scheduler.Now;
        var seconds = Math.Max((now - sampledAt).TotalSeconds, SampleInterval.TotalSeconds);
        sampledAt = now;
        samples = Append(samples, new(
            now, node.CurrentTerm.Value, Collect(Proposals!), Collect(Reads!), Collect(Writes!), GetFollowerLag(node),
            Math.Max(0, NodeGauges.CountUnappliedEntries(node))), MaxSamples);

        Latency? Collect(LatencySampler sampler) => sampler.Collect() is var (count, p50, p99) ? new(count / seconds, p50, p99) : null;
    }

    /// <remarks>As in <see cref="MemberStatus.Lag"/>.</remarks>
    private long? GetFollowerLag(NodeState node) => !hasStopped && node.Role is Role.Leader leader
        ? leader.Followers.Values.Select(follower => (long)node.CommitIndex.Value - (long)follower.MatchIndex.Value).Append(0).Max()
        : null;

    private static ImmutableList<T> Append<T>(ImmutableList<T> list, T item, int maxCount) =>
        (list.Count < maxCount ? list : list.RemoveAt(0)).Add(item);
}
