namespace RxRaft.Testing;

/// <summary>What a fault needs of the simulation that has chosen it: a <see cref="SwarmRun"/>, or a <see cref="FaultInjector"/>.</summary>
internal interface IFaultRun
{
    Fleet Fleet { get; }

    IOperator Operator { get; }

    /// <summary>Advances the time. The other faults continue meanwhile.</summary>
    void Wait(TimeSpan duration);
}

/// <summary>The part of a fault that a person does.</summary>
/// <remarks>
/// The <see cref="Testing.Operator"/> follows the manual, and each of its steps must succeed. The <see cref="HastyOperator"/> waits for
/// nothing, so its requests overlap, and only safety is required of them.
/// </remarks>
internal interface IOperator
{
    /// <summary>Whether the cluster would survive the loss of one more disk.</summary>
    bool CanReplaceDisk { get; }

    void Transfer(Incident incident);

    void ChangeMembers(Incident incident);

    void Upgrade(Incident incident);

    void TakeSnapshots();

    /// <param name="image">What the node is started on first; null for an empty disk.</param>
    void ReplaceDisk(SwarmProcess node, StorageBackup? image = null);

    /// <summary>Restarts a process, and makes a change while it is down.</summary>
    void Restart(SwarmProcess process, Action? change = null);

    /// <summary>Restarts processes with a change. Some may be left for the next call.</summary>
    void Roll(List<SwarmProcess> processes, Action<SwarmProcess> change);

    /// <summary>Starts or restarts nodes with a change by which they join the cluster.</summary>
    void ScaleUp(List<SwarmProcess> nodes, Action<SwarmProcess> change);

    /// <summary>Ends the faults that can keep the cluster from serving.</summary>
    void RepairCluster();

    /// <summary>Lets the cluster run with the operator's mistake, before the incident ends.</summary>
    void OverlookMistake();
}
