using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;

namespace RxRaft.Testing;

/// <summary>Begins a skip when a cluster does nothing but heartbeats, renewals and monitoring. Ends it before the next deadline.</summary>
/// <remarks>
/// Calls and faults end a skip by themselves, and timers on application clocks fire during it. This class handles protocol clocks.
/// The quiet time outlasts their short waits. The reducer's state shows its long waits. The leader knows the timers of state machines.
/// </remarks>
internal sealed class IdleDetector : IDisposable
{
    /// <summary>Longer than the waits that follow a call or a fault, such as the minute before an alarm for a lost member.</summary>
    public static readonly TimeSpan MinQuietTime = TimeSpan.FromSeconds(75);

    /// <summary>A skip ends this long before a deadline, and the cluster gets as long to finish a state check or a clock tick.</summary>
    public static readonly TimeSpan Margin = TimeSpan.FromSeconds(1);

    /// <summary>Not a multiple of a common period, so that the checks do not always find the same periodic message in flight.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(311);

    /// <summary>A later deadline stands for "never", and could overflow the scheduler.</summary>
    private static readonly TimeSpan MaxSkip = TimeSpan.FromDays(1_000 * 365);

    private readonly SimulatedCluster cluster;
    private readonly TimeSkips skips;
    private readonly SerialDisposable check = new(), wakeUp = new();

    /// <summary>The entries that have recorded skipped time, each with the <see cref="skippedTickTime"/> when it was appended.</summary>
    private readonly List<(LogPosition Entry, TimeSpan Time)> records = [];

    /// <summary>The skipped time in which a leader would have written clock ticks, because a timer on the elapsed time waited.</summary>
    private TimeSpan skippedTickTime;

    private TimeSpan busyUntil, lastStateCheck;
    private bool skipsClockTicks;

    public IdleDetector(SimulatedCluster cluster, TimeSkips skips)
    {
        (this.cluster, this.skips) = (cluster, skips);
        skips.Ended += OnSkipEnded;
    }

    /// <summary>Returns the skipped time that a log lacks. Without skips, its clock ticks would carry that time over a restart.</summary>
    public TimeSpan GetUnrecordedTime(RaftLog log) => skippedTickTime - records.FindLast(record => log.Contains(record.Entry)).Time;

    /// <summary>Skips from now on, whenever the cluster is idle.</summary>
    public void Start() => check.Disposable = cluster.ProtocolClock.Schedule(MinQuietTime, again =>
    {
        var wait = MinQuietTime - skips.QuietTime;
        again(Durations.Max(wait, CheckInterval));
        if (wait <= TimeSpan.Zero && cluster.Hosts?.IsSettled(skips.QuietTime) != false) TrySkip(Margin, waitsForStateCheck: true);
    });

    /// <summary>Begins a skip, unless the cluster has work. The caller decides whether it has been quiet for long enough.</summary>
    /// <param name="margin">The skip ends at least this long before the next deadline of a state machine or a state check.</param>
    /// <param name="waitsForStateCheck">If false, a state check that becomes due during the skip comes after it.</param>
    public bool TrySkip(TimeSpan margin, bool waitsForStateCheck = false)
    {
        if (skips.ProtocolTime < busyUntil || cluster.Leader is not { } leader || !IsIdle(cluster.GetState(leader))) return false;

        var timers = StateMachineTimers.Find(cluster[leader]);

        // One state check follows each activity. It may find different states, and its write may find a slow disk.
        var needsCheck = waitsForStateCheck && lastStateCheck <= skips.LastActivity;
        var untilCheck = needsCheck ? StateChecks.GetTimeUntilCheck(cluster.GetState(leader)) : TimeSpan.MaxValue;
        var untilDeadline = timers.Select(timer => timer.Distance).Append(untilCheck).Min();
        if (untilDeadline < 2 * margin) return false;

        skipsClockTicks = timers.Exists(timer => !timer.IsOnWallClock);
        if (untilDeadline < MaxSkip) wakeUp.Disposable = cluster.Scheduler.Schedule(untilDeadline - margin, EndSkip);
        skips.Begin();
        return true;
    }

    /// <summary>Ends the current skip. That is no activity, so the next skip can begin at once.</summary>
    public void EndSkip()
    {
        skips.IsInProtocolAction = true;
        skips.End();
        skips.IsInProtocolAction = false;
    }

    public void OnEvent(SimulationEvent happened)
    {
        switch (happened)
        {
            case SimulationEvent.Stepped { StateBefore: var before, Transition.State: { Role: Role.Leader, Log: var log } state }:
                for (var index = LogIndex.Max(before.Log.LastIndex, log.Base.Index).Next; index <= log.LastIndex; index = index.Next)
                    OnAppended(log[index].Payload);
                if (state.LastCommandTime != before.LastCommandTime) OnTimeRecorded(log.Last);
                break;
            case SimulationEvent.Stepped or SimulationEvent.Sent or SimulationEvent.Delivered or SimulationEvent.Lost:
            case SimulationEvent.Logged:
                break;
            default:
                skips.NoteActivity();
                break;
        }
    }

    public void Dispose()
    {
        check.Dispose();
        wakeUp.Dispose();
    }

    /// <summary>Whether the reducer waits for a time that may be longer than the quiet time.</summary>
    private static bool HasLongWait(NodeState state) =>
        state.Compaction.Retry.IsSome || state.Compaction.SnapshotInProgress.IsSome
        || state.Now < state.Preference.ToleratesStallsUntil || state.Now < state.Preference.ToleratesLoadUntil
        || state.Role is Role.Leader { QuotaWaiver.End: var end } && state.Now < end;

    private void OnAppended(Payload payload)
    {
        busyUntil = skips.ProtocolTime + Margin;
        if (payload is Payload.CheckState) lastStateCheck = skips.ProtocolTime;
        else if (payload is not Payload.ClockTick) skips.NoteActivity();
    }

    /// <remarks>A later leader may have lost the record of an earlier one, so each term has its own.</remarks>
    private void OnTimeRecorded(LogPosition entry)
    {
        var isKnown = records is [.., var last] && (last.Entry.Term, last.Time) == (entry.Term, skippedTickTime);
        if (!isKnown) records.Add((entry, skippedTickTime));
    }

    private bool IsIdle(NodeState leader)
    {
        var running = cluster.RunningNodes;
        return leader.CommitIndex == leader.Log.LastIndex && leader.LeaseEnd.IsSome
            && !cluster.HasCrashPoint && !MayMoveLeadership(leader) && cluster.Hosts?.IsIdle != false
            && running.All(node => IsIdle(node, leader) && running.All(other => cluster.Network.IsLinkUp(node, other)));
    }

    private bool IsIdle(NodeId node, NodeState leader)
    {
        if (cluster.FindNode(node) is not { } running || cluster.IsPausedOrFrozen(node)) return false;

        var state = cluster.GetState(node);
        var hasApplied = state.LastApplied == leader.CommitIndex || state.HasAlarm(AlarmKind.ApplyStopped);
        var isCurrent = state.LeaderId == leader.Self && state.DurableIndex == leader.CommitIndex && hasApplied;
        return running.Runtime.Clients.Pending.Count == 0 && !HasLongWait(state)
            && (!leader.Configuration.MemberSet.Contains(node) || isCurrent);
    }

    /// <summary>Whether different priorities still matter: a preferred voter waits for its turn, or a leader is on probation.</summary>
    private bool MayMoveLeadership(NodeState leader)
    {
        var voters = cluster.RunningNodes.Where(leader.Configuration.IsVoter);
        var priorities = voters.Select(node => LeaderPreference.GetPriority(leader, node)).Distinct().ToList();
        var longestWait = LeaderPreference.MaxDelayFactor * leader.Options.PreferredLeaderDelay;
        return priorities.Exists(priority => priority > leader.Options.LeaderPriority && !leader.Preference.IsChosen)
            || (priorities.Count > 1 && leader.Now - leader.Preference.LeaderSince < longestWait);
    }

    private void OnSkipEnded(TimeSpan length)
    {
        wakeUp.Disposable = null;
        if (skipsClockTicks) skippedTickTime += length;

        // Deferred, because a node's own code may have ended the skip.
        cluster.ProtocolClock.Schedule(() =>
        {
            if (cluster.Leader is { } leader) cluster.Post(leader, StateMachineTimers.Wake);
        });
    }
}
