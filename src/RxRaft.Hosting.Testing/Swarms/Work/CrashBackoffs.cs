using System.Globalization;
using RxRaft.Coordination;
using RxRaft.Protocol;

namespace RxRaft.Testing;

/// <summary>Knows which work may have to wait, because the swarm has killed its owners in a row.</summary>
/// <remarks>It counts the crashes itself, with the figures of concepts/guarantees.md. It asks RxRaft only when work may start.</remarks>
internal sealed class CrashBackoffs(Site site)
{
    public static readonly TimeSpan MaxSpacing = TimeSpan.FromMinutes(6);

    private const int MinCrashes = 3;

    private static readonly TimeSpan FirstSpacing = TimeSpan.FromSeconds(20);

    /// <summary>Enough for a process that has been cut off to connect and report again.</summary>
    private static readonly TimeSpan ReturnTime = TimeSpan.FromSeconds(5);

    /// <summary>For each piece of work, its latest owner and the earlier ones that are not known to have survived, oldest first.</summary>
    private readonly Dictionary<WorkId, List<Owner>> owners = [];

    /// <summary>For each piece of work, the token with which the cluster has last allowed it to start.</summary>
    private readonly Dictionary<WorkId, long> tokens = [];

    /// <summary>Like the replicated clock, it stands still while there is no leader.</summary>
    private TimeSpan clock;

    private TimeSpan lastTick, lastWait;

    /// <param name="name">Such as <c>group:indexers</c>.</param>
    /// <param name="instance">Such as <c>partition 3</c>; empty for a job or a singleton service.</param>
    public bool MayWait(string name, string instance = "") =>
        owners.GetValueOrDefault(new(name, instance)) is { } streak && MayWait(streak);

    /// <summary>Returns the time from which a limit counts that may depend on any work: its start, or the end of a later wait.</summary>
    public TimeSpan Postpone(TimeSpan start) => Durations.Min(Durations.Max(start, lastWait), start + MaxSpacing);

    public void OnStarted(TrackedWork work)
    {
        if (work.IsHeldByProcess || !(work.Id!.LeaseLifetime > TimeSpan.Zero) || work.Id.ExitsOnPurpose) return;

        var id = work.Id with { LeaseLifetime = null };
        var streak = owners[id] = owners.GetValueOrDefault(id) ?? [];
        streak.RemoveAll(owner => owner.Process == work.Process);
        if (streak is [.., { IsAboutToStart: true } expected] && IsRecent(expected)) streak.RemoveAt(streak.Count - 1);

        // Before the first crash the cluster does not wait for an owner's answer, so it may count one that never started the work.
        if (site.Incidents is not [] && streak.TrueForAll(IsReachable)) streak.Add(new(Process: null, StartedAt: clock));
        streak.Add(new(work.Process, StartedAt: clock) { ReachableSince = clock });
    }

    public void Tick()
    {
        var hasLeader = site.Leader is { IsPaused: false } && !site.HasSharedFault;
        if (hasLeader) clock += site.Cluster.ProtocolTime - lastTick;
        lastTick = site.Cluster.ProtocolTime;
        foreach (var (work, streak) in owners)
        {
            if (hasLeader) ExpectStart(work, streak);
            foreach (var owner in streak.Where(owner => !hasLeader || !IsReachable(owner))) owner.ReachableSince = clock;

            // A long execution resets the count of crashes, and a process that has returned does not count.
            var latest = streak[^1];
            var hasLongRun = clock - latest.ReachableSince > MaxSpacing;
            streak.RemoveAll(owner => owner != latest && (hasLongRun || HasSurvived(owner)));
            if (MayWait(streak)) lastWait = site.Cluster.ProtocolTime;
        }
    }

    /// <summary>An owner counts from the moment in which it may start the work, because it can die just before its start.</summary>
    private void ExpectStart(WorkId work, List<Owner> streak)
    {
        if (FindToken(work) is not { } token || token == tokens.GetValueOrDefault(work)) return;

        tokens[work] = token;
        if (!IsReachable(streak[^1]) && !IsRecent(streak[^1])) streak.Add(new(Process: null, StartedAt: clock) { IsAboutToStart = true });
    }

    /// <returns>Null unless the work may run, as far as the leader knows.</returns>
    private long? FindToken(WorkId work)
    {
        if (site.Leader?.RunningNode?.Machines.Find<WorkerTable>()?.LatestState.State is not { } table) return null;
        if (table.Jobs.GetValueOrDefault(work.Name) is { } job) return job.IsRunning ? job.Current!.Attempt!.Token : null;

        var (group, partition) = work.Instance == ""
            ? (work.Name, 0)
            : (work.Name["group:".Length..], int.Parse(work.Instance["partition ".Length..], CultureInfo.InvariantCulture));
        var assignment = table.Groups.GetValueOrDefault(group)?.GetRecord(partition).Assignment;
        return assignment is { IsOffer: false } ? assignment.FirstToken : null;
    }

    private bool IsRecent(Owner owner) => clock - owner.StartedAt < ReturnTime;

    private bool MayWait(List<Owner> streak) => streak.Count >= MinCrashes && !IsReachable(streak[^1])
        && clock - streak[^1].StartedAt < Durations.Min(FirstSpacing * (1 << Math.Min(streak.Count - MinCrashes, 10)), MaxSpacing);

    private bool IsReachable(Owner owner) => owner.Process is { HasEnded: false } process && site.Find(process.Name).IsHealthy;

    private bool HasSurvived(Owner owner) => clock - owner.ReachableSince >= ReturnTime;

    /// <param name="Process">Null for an owner that may have died before its start.</param>
    private sealed record Owner(VirtualProcess? Process, TimeSpan StartedAt)
    {
        public TimeSpan ReachableSince { get; set; }

        public bool IsAboutToStart { get; init; }
    }
}
