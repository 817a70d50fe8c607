using RxRaft.Coordination;

namespace RxRaft.Testing;

/// <summary>The built-in faults of machines, and procedures of operators, that a <see cref="Swarm"/> can inject.</summary>
public static class Faults
{
    private static readonly AlarmKind[] Unreachable = [AlarmKind.MemberUnreachable];
    private static readonly AlarmKind[] OutOfSpace = [AlarmKind.LowDiskSpace, AlarmKind.SnapshotFailed, AlarmKind.IncomingSnapshotDropped];

    /// <summary>The machine of a process loses power, and is silent. Reports call this fault <c>crash</c>.</summary>
    public static Fault PowerOff { get; } =
        new("crash", MachineFaults.PowerOff) { Targets = _ => true, CanLast = true, Alarms = Unreachable };

    /// <summary>A process is killed, and its machine closes its connections.</summary>
    public static Fault KillProcess { get; } =
        new("kill", MachineFaults.KillProcess) { Targets = _ => true, CanLast = true, TargetedWeight = 3, Alarms = Unreachable };

    /// <summary>A process shuts down gracefully, and stays down for a while.</summary>
    public static Fault Stop { get; } =
        new("stop", MachineFaults.Stop) { Targets = _ => true, CanLast = true, TargetedWeight = 1, Alarms = Unreachable };

    /// <summary>A node crashes between two effects of a step, or in a write.</summary>
    public static Fault CrashWithinStep { get; } = new("crash within a step", MachineFaults.CrashWithinStep);

    /// <summary>
    /// A node is killed or isolated during a membership change, an upgrade, a leadership transfer, or while it receives a snapshot.
    /// </summary>
    public static Fault TargetedAtRaft { get; } = new("fault targeted at Raft", MachineFaults.TargetRaft) { CanLast = true, Weight = 0.1 };

    /// <summary>The leader receives nothing until its lease has ended, but usually stays the leader. Its clients must reconnect.</summary>
    public static Fault Hiccup { get; } = new("hiccup", MachineFaults.InterruptLeader);

    /// <summary>A process is killed 1 to 4 s after each start.</summary>
    public static Fault CrashLoop { get; } = new("crash loop", MachineFaults.KillAfterEachStart)
    {
        Targets = _ => true,
        CanLast = true,
        Alarms = [.. Unreachable, WorkerAlarms.PartitionsUnserved],
    };

    /// <summary>All nodes lose power.</summary>
    public static Fault Outage { get; } = new("outage of all nodes", MachineFaults.CrashAllNodes) { Weight = 2 };

    /// <summary>A process is paused, as by SIGSTOP or a long garbage collection.</summary>
    public static Fault Pause { get; } = new("pause", MachineFaults.Pause)
    {
        Targets = process => process is { IsRunning: true, IsPaused: false },
        CanLast = true,
        Weight = 10,        // no other fault shows a store that ignores fencing tokens
        TargetedWeight = 6,
        Alarms = Unreachable,
    };

    /// <summary>The machine of a node is suspended for up to 3 s, which also delays its timers.</summary>
    public static Fault Suspend { get; } =
        new("suspend", MachineFaults.Suspend) { Targets = process => process is { IsNode: true, IsRunning: true, IsPaused: false } };

    /// <summary>A network partition separates a process from all other nodes and clients.</summary>
    public static Fault Isolation { get; } = new("isolation", MachineFaults.Isolate)
    {
        Targets = _ => true,
        CanLast = true,
        Weight = 2,
        TargetedWeight = 1,
        Alarms = Unreachable,
    };

    /// <summary>Every few seconds, a process is isolated for about a second, or loses its connections between clients and nodes.</summary>
    public static Fault FlappingNetwork { get; } = new("flapping network", MachineFaults.Flap) { Targets = _ => true, Weight = 2 };

    /// <summary>A network partition separates a node from the other nodes, while clients reach both sides.</summary>
    public static Fault Partition { get; } = new("network partition", MachineFaults.Partition)
    {
        Targets = process => process.IsNode,
        CanLast = true,
        Alarms = Unreachable,
        IsPossible = HasThreeNodes,
    };

    /// <summary>An asymmetric network partition: the links between a node and one or all others are blocked in one direction.</summary>
    public static Fault OneWayPartition { get; } = new("one-way partition", MachineFaults.PartitionOneWay)
    {
        RandomKey = "one-way cut",
        Targets = process => process.IsNode,
        CanLast = true,
        Alarms = Unreachable,
        IsPossible = HasThreeNodes,
    };

    /// <summary>The network between the nodes is <see cref="NetworkFaults.Unreliable"/>.</summary>
    public static Fault LossyNetwork { get; } = new("lossy network", MachineFaults.LoseMessages);

    /// <summary>A process loses its connections between clients and nodes, and needs up to 3 s for each new handshake.</summary>
    public static Fault SlowHandshakes { get; } =
        new("slow handshakes", MachineFaults.SlowDownHandshakes) { Targets = _ => true, CanLast = true };

    /// <summary>A node is down, and its host name leads clients to a newer cluster of the same application.</summary>
    /// <remarks>
    /// This fault needs three nodes. With fewer addresses, a client that starts meanwhile cannot tell which cluster is meant.
    /// </remarks>
    public static Fault ReusedAddress { get; } = new("reused address", MachineFaults.ReuseAddress)
    {
        Targets = process => process.IsNode,
        CanLast = true,
        Alarms = Unreachable,
        IsPossible = swarm => swarm.Clients is not [] && HasThreeNodes(swarm),
    };

    /// <summary>The free space of a node is below its reserve.</summary>
    public static Fault LowDisk { get; } = new("low disk", incident => MachineFaults.FillDisk(incident, DiskSpace.Low))
    {
        Targets = process => process.IsNode,
        CanLast = true,
        Alarms = OutOfSpace,
    };

    /// <summary>The disk of a node is full.</summary>
    public static Fault FullDisk { get; } = new("full disk", incident => MachineFaults.FillDisk(incident, DiskSpace.Exhausted))
    {
        Targets = process => process.IsNode,
        CanLast = true,
        Alarms = OutOfSpace,
    };

    /// <summary>The free space of all nodes falls below their reserve within seconds, one after another, as with equal disks.</summary>
    public static Fault AllDisksLow { get; } = new("all disks low", incident => MachineFaults.FillAllDisks(incident, DiskSpace.Low));

    /// <summary>The disks of all nodes become full within seconds, one after another.</summary>
    public static Fault AllDisksFull { get; } =
        new("all disks full", incident => MachineFaults.FillAllDisks(incident, DiskSpace.Exhausted));

    /// <summary>Each write of a node takes from 0.1 to 25 s.</summary>
    public static Fault SlowDisk { get; } = new("slow disk", MachineFaults.SlowDownDisk)
    {
        Targets = process => process.IsNode,
        CanLast = true,
        Alarms = [AlarmKind.TimeoutsTooShort, AlarmKind.WritesStalled],
    };

    /// <summary>The state machines of a node hang. A restart ends the fault.</summary>
    public static Fault StalledApply { get; } =
        new("stalled Apply", MachineFaults.StallApply) { Targets = MachineFaults.HasStateMachine, CanLast = true };

    /// <summary>The wall clock of a node is wrong, by 10 s to a day.</summary>
    public static Fault WrongClock { get; } = new("wrong clock", MachineFaults.SetClock)
    {
        Targets = process => process.IsNode,
        CanLast = true,
        Alarms = [AlarmKind.WallClockDisagrees],
    };

    /// <summary>One process gets 1,000 to 3,000 requests at once, while each command takes 6 ms at every node.</summary>
    public static Fault Burst { get; } =
        new("burst of requests", MachineFaults.SendBurst) { IsPossible = swarm => swarm.Requests is not [] };

    /// <summary>The operator transfers the leadership, usually to a node that has led before or has had a fault.</summary>
    public static Fault LeadershipTransfer { get; } = new("leadership transfer", incident => incident.Operator.Transfer(incident))
    {
        IsProcedure = true,
        IsPossible = HasThreeNodes,
    };

    /// <summary>The operator transfers the leadership to a voter that has just been isolated, so the transfer fails.</summary>
    public static Fault FailedTransfer { get; } = new("failed transfer", incident => incident.Run.Operator.TransferToIsolated(incident))
    {
        IsProcedure = true,
        IsPossible = HasThreeNodes,
    };

    /// <summary>The operator revokes a lock, or the lease of a worker's process, if there is one.</summary>
    public static Fault RevokedLease { get; } =
        new("revoked lease", incident => incident.Run.Operator.RevokeLease(incident)) { IsProcedure = true };

    /// <summary>The operator takes a snapshot at each node.</summary>
    public static Fault Snapshots { get; } = new("snapshots", incident => incident.Run.Operator.TakeSnapshots()) { IsProcedure = true };

    /// <summary>A bit flips in the snapshot of a node. Often the node then restarts with that snapshot.</summary>
    public static Fault DamagedSnapshot { get; } =
        new("damaged snapshot", Disasters.DamageSnapshot) { IsProcedure = true, IsPossible = HasThreeNodes };

    /// <summary>A running node finds a damaged file of its log, and the operator replaces the node.</summary>
    public static Fault DamagedLog { get; } = new("damaged log", Disasters.DamageLog) { IsProcedure = true, IsPossible = HasThreeNodes };

    /// <summary>The operator restarts one process at a time, and checks before each node whether the node may stop.</summary>
    public static Fault RollingRestart { get; } =
        new("rolling restart", incident => incident.Run.Rollout.RestartEach()) { IsProcedure = true };

    /// <summary>The operator stops all processes, and starts them again.</summary>
    public static Fault FullRestart { get; } =
        new("full restart", incident => incident.Run.Operator.RestartAll()) { IsProcedure = true };

    /// <summary>The operator adds a new voter, and removes an old one. Either may be down at first, or be a learner for a while.</summary>
    /// <remarks>
    /// With <see cref="Swarm.WithWorkload"/>, the operator requests random changes, often of several voters, and does not wait for them.
    /// </remarks>
    public static Fault MemberChange { get; } = new("change of members", incident => incident.Operator.ChangeMembers(incident))
    {
        IsProcedure = true,
        CountSpareNodes = _ => 1,
    };

    /// <summary>A node starts with an empty disk, and the operator replaces the node.</summary>
    public static Fault LostDisk { get; } =
        new("lost disk", incident => Disasters.LoseDisk(incident, restoresImage: false)) { IsProcedure = true, IsPossible = HasThreeNodes };

    /// <summary>The operator deploys the next release with a held feature level, and then finishes the upgrade.</summary>
    /// <remarks>If <c>UpgradeState</c> throws, the test fails, unless the fault lists <see cref="AlarmKind.UpgradeFailed"/>.</remarks>
    public static Fault Upgrade { get; } = new("upgrade", incident => incident.Operator.Upgrade(incident)) { IsProcedure = true };

    /// <summary>The operator deploys the next release with a held feature level and rolls it back. Often an upgrade follows.</summary>
    public static Fault Rollback { get; } =
        new("rollback", incident => incident.Run.Rollout.RollBack(incident, holdsLevel: true)) { IsProcedure = true };

    /// <summary>A <see cref="Rollback"/> without a held feature level, for a release that raises no level.</summary>
    public static Fault RollbackWithoutHold { get; } =
        new("rollback without a hold", incident => incident.Run.Rollout.RollBack(incident, holdsLevel: false)) { IsProcedure = true };

    /// <summary>The operator takes a backup, and restores it some seconds later. See <see cref="Swarm.DataLosses"/>.</summary>
    public static Fault Restore { get; } = new("restore", Disasters.Restore) { IsProcedure = true };

    /// <summary>All disks but one are lost, and the operator recovers from the last disk. See <see cref="Swarm.DataLosses"/>.</summary>
    public static Fault Recovery { get; } = new("recovery", Disasters.Recover) { IsProcedure = true, IsPossible = HasThreeNodes };

    /// <summary>The operator restores a backup as a clone beside the cluster. See <see cref="Swarm.AlwaysInClone"/>.</summary>
    public static Fault Clone { get; } = new("clone", Disasters.Clone) { IsProcedure = true };

    /// <summary>For up to 3 s, a faulty proxy in front of the leader refuses the connections of some or all other nodes.</summary>
    public static Fault RefusedConnections { get; } =
        new("refused connections", MachineFaults.RefuseConnections) { IsPossible = HasThreeNodes };

    /// <summary>The links of a node deliver nothing for up to 3 s, but are reported as busy.</summary>
    public static Fault BusyLinks { get; } =
        new("busy links", MachineFaults.OccupyLinks) { Targets = process => process.IsNode, IsPossible = HasThreeNodes };

    /// <summary>The operator restarts the nodes with other timeouts.</summary>
    /// <remarks>In a simulation with hosts, the new timeouts are shorter. An application that sets its own timeouts keeps them.</remarks>
    public static Fault TimeoutChange { get; } = new("timeout change", DeploymentFaults.ChangeTimeouts) { IsProcedure = true };

    /// <summary>New nodes and one member start with a list of all nodes. With hosts, the operator later removes the new ones.</summary>
    /// <remarks>The danger is that the new nodes are a majority of that list. Only for clusters of up to three nodes.</remarks>
    public static Fault ScaleUp { get; } = new("scale-up", DeploymentFaults.ScaleUp)
    {
        IsProcedure = true,
        CountSpareNodes = members => members + 1,
        IsPossible = swarm => swarm.Nodes!.Count <= 3,
    };

    /// <summary>Some members, often a majority, start on blank disks, and later get their own disks back.</summary>
    public static Fault DetachedDisks { get; } =
        new("detached disks", DeploymentFaults.DetachDisks) { IsProcedure = true, IsPossible = HasThreeNodes };

    /// <summary>Like <see cref="LostDisk"/>, but the node starts on an old image of its disk, which the other nodes must reject.</summary>
    /// <remarks>If they could not detect the image, the disk is blank instead. To keep all disks, leave out both faults.</remarks>
    public static Fault OutdatedDisk { get; } = new("outdated disk", incident => Disasters.LoseDisk(incident, restoresImage: true))
    {
        IsProcedure = true,
        IsPossible = HasThreeNodes,
    };

    /// <summary>The operator restarts the nodes with an imitation of a later version of RxRaft.</summary>
    /// <remarks>
    /// A seed with a <see cref="Restore"/> or a <see cref="Clone"/> leaves this fault out, because this version cannot read newer backups.
    /// </remarks>
    public static Fault LibraryUpgrade { get; } =
        new("library upgrade", DeploymentFaults.UpgradeLibrary) { IsProcedure = true, Conflicts = [Restore, Clone] };

    /// <summary>The faults of a new <see cref="Swarm"/>. They lose no data, and need no second release.</summary>
    public static IReadOnlyList<Fault> Default { get; } =
    [
        PowerOff, KillProcess, Stop, CrashWithinStep, Outage, Pause, Suspend, Isolation, Partition, OneWayPartition, LossyNetwork,
        SlowHandshakes, SlowDisk, WrongClock, LeadershipTransfer, Snapshots, RollingRestart, FullRestart, MemberChange, LostDisk,
        CrashLoop, LowDisk, FullDisk, StalledApply, DamagedSnapshot, ReusedAddress,
        FlappingNetwork, AllDisksLow, AllDisksFull, FailedTransfer, DamagedLog, TargetedAtRaft, Hiccup,
    ];

    /// <summary>All faults for hosts except <see cref="RollbackWithoutHold"/>, which is a mistake with most releases.</summary>
    public static IReadOnlyList<Fault> All { get; } =
    [
        .. Default, Burst, RevokedLease, Upgrade, Rollback, Restore, Recovery, Clone,
        RefusedConnections, BusyLinks, TimeoutChange, ScaleUp, DetachedDisks, OutdatedDisk, LibraryUpgrade,
    ];

    /// <summary>
    /// The faults of <see cref="Swarm.WithWorkload"/>. In such a simulation they are brief, and their weights are ignored.
    /// </summary>
    public static IReadOnlyList<Fault> OfWorkloads { get; } =
    [
        Isolation, OneWayPartition, PowerOff, KillProcess, CrashWithinStep, Pause, Upgrade, Stop, Suspend, LowDisk, FullDisk, SlowDisk,
        DamagedSnapshot, StalledApply, MemberChange, LeadershipTransfer, LostDisk, RefusedConnections, BusyLinks, TimeoutChange,
        ScaleUp, DetachedDisks, OutdatedDisk, LibraryUpgrade,
    ];

    private static bool HasThreeNodes(SwarmDefinition swarm) => swarm.Nodes!.Count >= 3;
}
