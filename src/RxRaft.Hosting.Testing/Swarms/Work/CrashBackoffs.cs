using RxRaft.Hosting;
using RxRaft.Protocol;

namespace RxRaft.Testing;

/// <summary>Finds work that waits because the swarm has killed its owners in a row. That wait is an effect of those faults.</summary>
internal sealed class CrashBackoffs(Site site)
{
    private readonly HashSet<OwnerDeaths> seen = [];
    private WorkerTable? latest;
    private TimeSpan end;

    /// <summary>Returns the time from which a limit counts: its start, or the end of the last known backoff if that is later.</summary>
    public TimeSpan Postpone(TimeSpan start) => Durations.Max(start, GetEnd());

    private TimeSpan GetEnd()
    {
        var part = site.Leader?.RunningNode?.FindPart(WorkersPart.Instance.Name) as RaftNode<WorkerTable, WorkerCommand, WorkerResult>;
        if (part?.LatestState.State is not { } table || ReferenceEquals(table, latest)) return end;

        latest = table;
        foreach (var record in table.Groups.Values.SelectMany(group => group.Records.Values))
        {
            if (record is { Deaths: { } deaths, Failure: { Error: CrashLoop.Error } failure } && seen.Add(deaths))
                Extend(deaths.HeldUntil - failure.Last);
        }

        foreach (var job in table.Jobs.Values)
            if (job.Failures is { } failures) Extend(failures.HeldUntil - site.Cluster.GetTrueWallClock());
        return end;
    }

    private void Extend(TimeSpan remaining)
    {
        if (remaining > TimeSpan.Zero && remaining <= CrashLoop.MaxSpacing) end = Durations.Max(end, site.Cluster.Now + remaining);
    }
}
