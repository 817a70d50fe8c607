namespace RxRaft.Testing;

/// <summary>Does what reference/alarms.md advises for each alarm, and nothing else. The alarms must then end.</summary>
internal sealed class Remedies(SwarmRun run)
{
    private static readonly TimeSpan CorrectionTime = TimeSpan.FromSeconds(20);

    private readonly HashSet<(SwarmProcess, AlarmKind)> treated = [];
    private bool hasChangedRelease;

    private IEnumerable<(SwarmProcess Node, Alarm Alarm)> Alarms =>
        run.Site.Members.Where(node => !node.IsPaused).SelectMany(node => node.Alarms.Select(alarm => (node, alarm)));

    /// <returns>Whether there was an alarm.</returns>
    public bool ApplyAll()
    {
        while (Alarms.Any())
        {
            if (FindUntreated() is ({ } node, var alarm)) run.Schedule.Operate(() => Apply(node, alarm.Kind));
            else if (!run.WaitForEndOfAlarms(run.Now, () => !Alarms.Any() || FindUntreated().Node is not null)) Fail();
        }
        return treated.Count > 0;
    }

    private (SwarmProcess? Node, Alarm Alarm) FindUntreated() =>
        Alarms.FirstOrDefault(raised => !treated.Contains((raised.Node, raised.Alarm.Kind)));

    private void Apply(SwarmProcess node, AlarmKind alarm)
    {
        treated.Add((node, alarm));
        run.Trace.Add($"the operator follows the advice for {alarm} at {node}");
        if (alarm == AlarmKind.LowDiskSpace && node == run.Site.Leader) run.Operator.TransferLeadership();

        // Most advice is to remove the cause: free some space, repair the network, correct the clock. Bad disks are already replaced.
        run.Site.EndAll(incident => incident.Fault.Alarms.Contains(alarm));
        switch (alarm.Name)
        {
            case nameof(AlarmKind.StateMachineStalled) or nameof(AlarmKind.LeaderWorkStuck) or nameof(AlarmKind.TimerHangs):
                run.Operator.Restart(node);
                break;
            case nameof(AlarmKind.SnapshotDamaged) or nameof(AlarmKind.NoLeaderWork):
                run.Operator.TransferLeadership();
                break;
            case nameof(AlarmKind.StateDiverged):
                run.Site.EndAll(_ => true);     // the advice is to compare all states, and a node that is paused shows none
                break;
            case nameof(AlarmKind.ApplyStopped) or nameof(AlarmKind.UpgradeFailed) when run.Rollout.HasBegun && !hasChangedRelease:
                ChangeRelease(node, alarm);
                break;
        }
    }

    /// <summary>The release is the last suspect, because the application may just have corrected its data.</summary>
    private void ChangeRelease(SwarmProcess node, AlarmKind alarm)
    {
        run.Site.EndAll(_ => true);
        run.Wait(run.Schedule.RemainingAftermath);
        run.Wait(CorrectionTime);
        if (!node.Has(alarm)) return;

        hasChangedRelease = true;
        run.Rollout.Deploy(isNext: !node.HasNextRelease);
    }

    private void Fail()
    {
        var (node, alarm) = Alarms.First();
        run.Abort(RuleKind.Monitoring, $"the remedy for {alarm.Kind} works", $"{node} still says: {alarm.Message}");
    }
}
