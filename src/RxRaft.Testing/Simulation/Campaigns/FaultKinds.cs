namespace RxRaft.Testing;

/// <summary>The kinds of faults and operator actions that a <see cref="FaultInjector"/> injects.</summary>
/// <remarks>
/// Message loss, latency and clock drift are separate: see <see cref="NetworkFaults"/>, <see cref="StorageFaults"/> and
/// <see cref="SimulatedClusterOptions.MaxClockDrift"/>.
/// </remarks>
internal sealed record FaultKinds
{
    /// <summary>Nodes, often the leader, are isolated from all others and reconnected. By default true.</summary>
    public bool NodeIsolations { get; init; } = true;

    /// <summary>Links are cut in one direction. By default true.</summary>
    public bool OneWayLinkCuts { get; init; } = true;

    /// <summary>Nodes, often the leader, crash and restart. By default true.</summary>
    public bool Crashes { get; init; } = true;

    /// <summary>Nodes crash between the effects of a step, or during a write.</summary>
    public bool MidStepCrashes { get; init; }

    /// <summary>Leaders refuse connections: because they are killed, or behind a faulty proxy for some or all nodes, repeatedly.</summary>
    public bool RefusedConnections { get; init; }

    /// <summary>The links of a node, often the leader, deliver nothing for up to 1.5 s, but are reported as busy.</summary>
    public bool BusyLinks { get; init; }

    /// <summary>The processes of nodes are paused.</summary>
    public bool Pauses { get; init; }

    /// <summary>Nodes are restarted with other timeouts, some at a time.</summary>
    public bool TimeoutChanges { get; init; }

    /// <summary>The new members, and some others, are restarted with a list of all nodes.</summary>
    public bool ScaleUps { get; init; }

    /// <summary>
    /// Members, often a majority, start on blank storage, and later get their own back. Do not combine it with
    /// <see cref="MembershipChanges"/> or <see cref="StorageLosses"/>, which could make the blank storage that of a voter.
    /// </summary>
    public bool DetachedDisks { get; init; }

    /// <summary>With <see cref="StorageLosses"/>: lost storage is restored from an old backup, instead of being left blank.</summary>
    public bool RestoredBackups { get; init; }

    /// <summary>Nodes are restarted as a later version of RxRaft with a higher library level, some at a time.</summary>
    public bool Upgrades { get; init; }

    /// <summary>Nodes are restarted with a program of a higher feature level, and rolled back. See <see cref="FeatureUpgrade"/>.</summary>
    public bool FeatureUpgrades { get; init; }

    /// <summary>Nodes, often the leader, shut down as a host does it, while they serve requests. Then they start again.</summary>
    public bool Shutdowns { get; init; }

    /// <summary>The machines of nodes are suspended: their timers stand still, and their clocks continue.</summary>
    public bool Suspends { get; init; }

    /// <summary>Disks run short of space, one or all together. Needs <see cref="StorageFaults.CanFillUp"/>.</summary>
    public bool FullDisks { get; init; }

    /// <summary>Writes take about an election timeout, on one disk or on all. See <see cref="SlowDiskFaults"/>.</summary>
    public bool SlowDisks { get; init; }

    /// <summary>
    /// The snapshot of one node at a time is damaged, and often the node then restarts. Do not combine it with faults that remove or
    /// lose the other copies.
    /// </summary>
    public bool DamagedSnapshots { get; init; }

    /// <summary>State machines, often the leader's, hang for up to 5 s.</summary>
    public bool FrozenStateMachines { get; init; }

    /// <summary>Operators change the membership.</summary>
    public bool MembershipChanges { get; init; }

    /// <summary>Operators transfer the leadership.</summary>
    public bool LeadershipTransfers { get; init; }

    /// <summary>Nodes lose their storage. Operators remove them from the cluster and add them again.</summary>
    public bool StorageLosses { get; init; }

    /// <summary>Returns the enabled kinds, such as <c>isolated nodes, crashes</c>, or <c>none</c>.</summary>
    public override string ToString()
    {
        var kinds = Seq<(bool IsEnabled, string Name)>(
                (TimeoutChanges, "timeout changes"), (ScaleUps, "scale-ups"), (DetachedDisks, "detached disks"),
                (RestoredBackups, "restored backups"), (Upgrades, "upgrades"), (FeatureUpgrades, "a new feature level"),
                (Shutdowns, "shutdowns"),
            (NodeIsolations, "isolated nodes"), (OneWayLinkCuts, "one-way link cuts"), (Crashes, "crashes"),
            (Suspends, "suspends"), (FullDisks, "full disks"), (FrozenStateMachines, "frozen state machines"),
                (RefusedConnections, "refused connections"), (SlowDisks, "slow disks"), (DamagedSnapshots, "damaged snapshots"),
                (BusyLinks, "busy links"),
            (MidStepCrashes, "crashes within a step"), (Pauses, "pauses"), (MembershipChanges, "membership changes"),
            (LeadershipTransfers, "leadership transfers"), (StorageLosses, "lost storage"))
            .Filter(kind => kind.IsEnabled).Map(kind => kind.Name).Strict();
        return kinds.IsEmpty ? "none" : string.Join(", ", kinds);
    }
}
