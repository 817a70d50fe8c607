using RxRaft.Hosting;

namespace RxRaft.Testing;

/// <summary>The procedures of operations/maintenance.md. The application has two releases: the first and the next.</summary>
internal sealed class Rollout(SwarmRun run)
{
    /// <summary>For how long the operator watches a release before the next step.</summary>
    private static readonly TimeSpan BakeTime = TimeSpan.FromSeconds(8);

    /// <summary>Whether any process has ever got the next release.</summary>
    public bool HasBegun { get; private set; }

    public bool IsUpgraded => Site.Members[0].HasNextRelease;

    private Site Site => run.Site;

    private bool HasFailed => Site.Members.Exists(node => node.Has(AlarmKind.UpgradeFailed));

    /// <summary>Whether an active state machine is below the level of its program.</summary>
    public static bool HasLowerLevel(ClusterStatus status) =>
        (status.FeatureLevel > 0 && status.FeatureLevel < status.Node.MaxFeatureLevel)
        || status.Node.StateMachines.Any(machine => machine.FeatureLevel > 0 && machine.FeatureLevel < machine.MaxFeatureLevel);

    public void RestartEach() => run.Operator.Roll(Site.Deployed, _ => { });

    public void Upgrade(Incident incident)
    {
        if (IsUpgraded) return;

        Deploy(isNext: true, holdsLevel: true);
        run.Operator.RequireStatus("see the held upgrade", status => status.UpgradeDescription is not null || !HasLowerLevel(status));
        if (incident.Random.NextBool(0.4))
        {
            run.Trace.Add("the operator restarts the nodes without HoldUpgrades");
            run.Operator.Roll(Site.Members, node => node.HoldUpgrades = false);
            run.Operator.RequireStatus(
                "see the levels rise", status => !HasLowerLevel(status) || Site.HoldsUpgrades, unless: FailsAsExpected);
        }

        run.Trace.Add("the operator finishes the upgrade");
        run.Operator.Require("finish the upgrade", operations => operations.FinishUpgradeAsync(), unless: FailsAsExpected);

        // A later recovery may go back to the old level, and must not be held there.
        foreach (var node in Site.Members) node.HoldUpgrades = false;

        bool FailsAsExpected() => incident.Fault.Alarms.Contains(AlarmKind.UpgradeFailed) && HasFailed;
    }

    public void RollBack(Incident incident, bool holdsLevel)
    {
        if (IsUpgraded) return;

        Deploy(isNext: true, holdsLevel);
        Deploy(isNext: false, holdsLevel);
        if (incident.Random.NextBool(0.5)) return;

        // A second attempt comes days later, and the nodes have compacted their logs by then.
        run.Trace.Add("all nodes take a snapshot");
        run.Operator.TakeSnapshots();
        Upgrade(incident);
    }

    /// <summary>Clients get the next release after the nodes, and lose it before them.</summary>
    public void Deploy(bool isNext, bool holdsLevel = false)
    {
        HasBegun = true;
        run.Trace.Add($"the operator deploys the {(isNext ? "next" : "first")} release{(holdsLevel ? ", and holds the levels" : "")}");
        run.Operator.Roll([.. Site.Deployed.OrderBy(process => process.IsNode != isNext)], process =>
        {
            process.HasNextRelease = isNext;
            process.HoldUpgrades = holdsLevel;
        });
        run.Wait(BakeTime);
    }
}
