namespace RxRaft.Testing;

/// <summary>Takes the simulation of a workload to timers that are beyond its few seconds, and injects faults while they fire.</summary>
internal sealed class DistantTimers<TState>(SimulatedCluster cluster, WorkloadClients<TState> clients, SwarmPlan plan, FaultInjector faults)
{
    /// <summary>Enough for a chain of deadlines, although the clients start new chains after each skip.</summary>
    private const int MaxSkips = 5;

    private const int StepsPerSkip = 12;

    private static readonly TimeSpan MinDistance = TimeSpan.FromSeconds(5), MaxDistance = TimeSpan.FromDays(4 * 366);

    /// <summary>The timers of the previous skip must have fired, and the cluster must be idle, within this time.</summary>
    private static readonly TimeSpan QuiesceTimeout = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(37), Margin = TimeSpan.FromMilliseconds(300);

    /// <summary>The faults from which a cluster recovers without an operator.</summary>
    private static readonly Fault[] SimpleFaults =
        [Faults.Isolation, Faults.OneWayPartition, Faults.PowerOff, Faults.KillProcess, Faults.Pause];

    /// <summary>Call it when all other faults have ended. It does nothing unless the next timer is distant.</summary>
    public void Reach()
    {
        if (!cluster.RunningNodes.Any(node => FindDistantTimer(node) is not null)) return;

        for (var count = 0; count < MaxSkips && TrySkip(); count++)
        {
            faults.Inject(StepsPerSkip, plan.Kinds.Intersect(SimpleFaults));
            faults.StopFaults();
        }
    }

    /// <summary>Returns the time until the next timer of a node; null unless that timer is distant.</summary>
    private TimeSpan? FindDistantTimer(NodeId node) =>
        StateMachineTimers.Find(cluster[node]).Min(timer => (TimeSpan?)timer.Distance) is { } distance
        && distance > MinDistance && distance < MaxDistance ? distance : null;

    private bool TrySkip()
    {
        // A request that was repeated after the skip would be applied again, because its key has expired.
        clients.IsPaused = true;
        cluster.RunFor(2 * clients.RequestTimeout + plan.KeyLifetime.GetValueOrDefault());

        var (start, hasArrived) = (cluster.ProtocolTime, false);
        while (!hasArrived && cluster.ProtocolTime - start < QuiesceTimeout)
        {
            if (cluster.Leader is { } leader && FindDistantTimer(leader) is { } distance && cluster.Idle.TrySkip(Margin))
            {
                var end = cluster.Now + distance - Margin;
                while (cluster.Skips.IsSkipping) cluster.RunToNextAction(limit: distance);
                hasArrived = cluster.Now >= end;        // otherwise other work has come first
            }
            else
            {
                cluster.RunFor(Tick);
            }
        }

        clients.IsPaused = false;
        return hasArrived;
    }
}
