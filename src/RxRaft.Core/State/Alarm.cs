namespace RxRaft;

/// <summary>A problem that does not halt the node, but needs an operator. A node has at most one alarm of each kind.</summary>
/// <param name="Kind">The kind of the problem.</param>
/// <param name="Message">What is wrong and what to do, in English.</param>
public sealed record Alarm(AlarmKind Kind, string Message)
{
    /// <summary>Returns a text for clients and health checks. It leaves out messages that may quote the data of other clients.</summary>
    internal string DescribeForClients() => $"Alarm {Kind}: "
        + (Kind is AlarmKind.ApplyStopped or AlarmKind.StateMachineStalled or AlarmKind.TimerStuck or AlarmKind.OutboxStuck
            ? "the node's log names the cause"
            : Message);
}

/// <summary>The kinds of <see cref="Alarm"/>.</summary>
/// <remarks>The numbers are part of the journal format and must not change.</remarks>
public enum AlarmKind
{
    /// <summary>Another node rejects this one, for example because of its cluster, its disk or its address.</summary>
    IdentityRejected = 0,

    /// <summary>A snapshot could not be stored or read back, or is too slow for a full log. The log grows until one succeeds.</summary>
    SnapshotFailed = 1,

    /// <summary>The state of this node differs from that of another member after the same commands.</summary>
    StateDiverged = 5,

    /// <summary>
    /// The state machine has stopped at an entry or snapshot that this node cannot apply. The node still votes and replicates, but rejects
    /// requests. It tries again after a restart.
    /// </summary>
    ApplyStopped = 6,

    /// <summary>The state machine, or the function of a read, does not return.</summary>
    StateMachineStalled = 7,

    /// <summary>Free disk space is below the reserve, see <see cref="DiskSpace"/>. Ends when there is enough again.</summary>
    LowDiskSpace = 10,

    /// <summary>The leader's snapshot did not fit on the disk. The node stays behind until it does.</summary>
    IncomingSnapshotDropped = 11,

    /// <summary>The leader's next timer is 5 s late, for example because its command fails. The later ones wait behind it.</summary>
    TimerStuck = 12,

    /// <summary>This node's wall clock differs from that of the majority, which is used instead, or no majority agrees.</summary>
    WallClockDisagrees = 13,

    /// <summary>An item of the leader's outbox has waited for longer than the option <c>OutboxAlarmAge</c>.</summary>
    OutboxStuck = 14,

    /// <summary>The leader does not work on its outbox: the cluster was restored under another name, and waits for an operator.</summary>
    OutboxPaused = 15,

    /// <summary>
    /// The cluster was restored or recovered, and serves nothing until a majority of the node's peers has joined, or an operator confirms.
    /// </summary>
    RestoreUnconfirmed = 16,

    /// <summary>New certificates cannot be used, so the node keeps the previous ones. A restart would lose those.</summary>
    CertificateRefused = 20,

    /// <summary>The node's certificate or one of its authorities expires soon, or is not valid now.</summary>
    CertificateExpiring = 21,

    /// <summary>The node has had no connection to another member for a minute, or has no address for it.</summary>
    MemberUnreachable = 24,

    /// <summary>A node with <see cref="ProtocolSettings.LeaderPriority"/> 0 remains the leader, so no node runs leader work.</summary>
    NoLeaderWork = 25,

    /// <summary>
    /// Leader work has failed and was not started again, has kept failing for a minute, or still runs 10 s after its cancellation.
    /// </summary>
    LeaderWorkStuck = 26,

    /// <summary>Writes, or the answers of other nodes, usually take too long for the election timeout. The message has the times.</summary>
    TimeoutsTooShort = 29,

    /// <summary>A write to this node's disk does not end, or this node is the leader of a quorum that answers but stores nothing.</summary>
    WritesStalled = 30,

    /// <summary>The file of the snapshot is damaged. The node replaces it by itself, from its memory or from the leader.</summary>
    SnapshotDamaged = 31,

    /// <summary>A file of the log is damaged. The node still works, but could not start again: replace it.</summary>
    LogDamaged = 32,
}
