using System.Linq;

namespace RxRaft.Verification.Application;

/// <summary>The faults of <c>Apply</c> at S1. The others share one state machine, so that the swarm compares them.</summary>
internal sealed class FragileNode(Shop shop)
{
    private const string MemoryShortage = "out of memory", WrongState = "wrong state";

    /// <summary>It then stops applying. When the fault ends, it restarts with more memory.</summary>
    public bool IsOutOfMemory { get; private set; }

    /// <summary>Whether each command leaves a wrong value in its state. When the fault ends, it restarts, as for a rollback.</summary>
    public bool Miscalculates { get; private set; }

    public bool HasMiscalculated { get; private set; }

    public static bool Is(SwarmProcess process) => process.Name == "S1";

    public static bool IsStoppedBy(Fault fault) => fault.Name is MemoryShortage or WrongState;

    public void AddRules(Func<SwarmProcess, bool> hasBook)
    {
        Func<SwarmProcess, bool> isTarget = process => Is(process) && hasBook(process);
        shop.Add(new Fault(MemoryShortage, Exhaust) { Targets = isTarget, CanLast = true, Alarms = [AlarmKind.ApplyStopped] });
        if (!shop.HasSmallLimits || shop.NodeCount == 1) return;

        shop.Add(new Fault(WrongState, Miscalculate)
        {
            Targets = isTarget,
            CanLast = true,
            Weight = 8,
            Alarms = [AlarmKind.StateDiverged, AlarmKind.ApplyStopped],
        });
        shop.ExpectAlarm(AlarmKind.StateDiverged, "a wrong state", IsAlarmDue, promptSeconds: 60);

        bool IsAlarmDue() => Miscalculates && shop.Swarm.Incidents.All(one => !one.IsActive || one.Fault.Name == WrongState);
    }

    private void Exhaust(Incident incident)
    {
        IsOutOfMemory = true;
        incident.OnEnd(() => IsOutOfMemory = false);
        incident.OnEnd(incident.Process.Kill);
    }

    private void Miscalculate(Incident incident)
    {
        HasMiscalculated = Miscalculates = true;
        incident.OnEnd(() => Miscalculates = false);
        incident.OnEnd(incident.Process.Kill);
    }
}
