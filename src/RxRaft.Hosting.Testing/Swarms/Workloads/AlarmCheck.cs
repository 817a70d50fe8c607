using LanguageExt;
using RxRaft.Protocol;

namespace RxRaft.Testing;

/// <summary>Finds the first alarm about a state that no injected fault explains.</summary>
/// <remarks>Such an alarm is either false, or it shows a defect of the state machine or of its serializers.</remarks>
internal sealed class AlarmCheck
{
    public AlarmCheck(SimulatedCluster cluster, SwarmPlan plan) => cluster.Events.Subscribe(simulationEvent =>
    {
        if (Failure.IsNone && simulationEvent is SimulationEvent.Stepped { Transition.State.Alarms: { IsEmpty: false } alarms } step)
            Failure = alarms.Find(alarm => IsUnexpected(alarm, step.Transition.State, plan))
                .Map(alarm => new SimulationFailure(SimulationFailure.StateIntegrity, $"{step.Node} raised an alarm: {alarm.Message}"));
    });

    public Option<SimulationFailure> Failure { get; private set; }

    private static bool IsUnexpected(Alarm alarm, NodeState node, SwarmPlan plan) => alarm.Kind.Name switch
    {
        nameof(AlarmKind.StateDiverged) => true,
        nameof(AlarmKind.UpgradeFailed) => plan.SerializerLossProbability == 0,

        // An operator may add a node with the old program after the level has risen.
        nameof(AlarmKind.ApplyStopped) => !FeatureLevels.IsTooOld(node, node.Self) && !SimulatedStorage.IsCausedByDamage(alarm),
        nameof(AlarmKind.SnapshotDamaged) => !plan.Kinds.Has(Faults.DamagedSnapshot),
        nameof(AlarmKind.StateMachineStalled) => !plan.Kinds.Has(Faults.StalledApply),
        nameof(AlarmKind.SnapshotFailed) => plan.SerializerLossProbability == 0 && !SimulatedStorage.IsCausedByFullDisk(alarm),
        _ => false,
    };
}
