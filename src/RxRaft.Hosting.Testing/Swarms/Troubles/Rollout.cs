namespace RxRaft.Testing;

/// <summary>The procedures of operations/upgrading.md. The application has two releases: the first and the next.</summary>
internal sealed class Rollout(SwarmRun run)
{
    /// <summary>For how long the operator watches a release before the next step.</summary>
    private static readonly TimeSpan TrialTime = TimeSpan.FromSeconds(8);

    /// <summary>Whether any process has ever got the next release.</summary>
    public bool HasBegun { get; private set; }

    private Site Site => run.Site;

    private bool IsUpgraded => Site.Members[0].HasNextRelease;

    public void RestartEach() => Roll(Site.Deployed, _ => { });

    public void Upgrade()
    {
        if (IsUpgraded) return;

        Deploy(isNext: true, ReadActiveLevel());
        run.Story.Add("the operator lifts the limit of the feature level");
        Roll(Site.Members, node => node.FeatureLevelLimit = null);
    }

    public void RollBack(Incident incident, bool holdsLevel)
    {
        if (IsUpgraded) return;

        int? limit = holdsLevel ? ReadActiveLevel() : null;
        Deploy(isNext: true, limit);
        Deploy(isNext: false, limit);
        if (incident.Random.NextBool(0.5)) return;

        // A second attempt comes days later, and the nodes have compacted their logs by then.
        run.Story.Add("all nodes take a snapshot");
        run.Operator.TakeSnapshots();
        Upgrade();
    }

    /// <summary>Clients get the next release after the nodes, and lose it before them.</summary>
    public void Deploy(bool isNext, int? limit = null)
    {
        HasBegun = true;
        run.Story.Add($"the operator deploys the {(isNext ? "next" : "first")} release{(limit is null ? "" : $", held at level {limit}")}");
        Roll([.. Site.Deployed.OrderBy(process => process.IsNode != isNext)], process =>
        {
            process.HasNextRelease = isNext;
            process.FeatureLevelLimit = limit;
        });
        run.Wait(TrialTime);
    }

    /// <summary>The level of the application's own state machine, which is a part if there is no main one.</summary>
    private int ReadActiveLevel()
    {
        var latest = Site.Members.Select(node => Site.Cluster.GetState(node.Node)).MaxBy(state => state.Log.Last)!.Configuration.Metadata;
        return latest.HasOnlyParts ? latest.Parts.Select(part => part.FeatureLevel).DefaultIfEmpty(1).Max() : latest.FeatureLevel;
    }

    private void Roll(List<SwarmProcess> processes, Action<SwarmProcess> change)
    {
        foreach (var process in processes)
        {
            // If the check fails even on repaired machines, the cluster is broken, and the rollout may be its cure.
            if (process.IsNode) run.Operator.WaitUntilCanStop(process);
            run.Operator.Restart(process, () => change(process));
        }
    }
}
