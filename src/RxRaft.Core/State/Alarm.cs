using System.Diagnostics.CodeAnalysis;

namespace RxRaft;

/// <summary>A problem that does not halt the node, but needs an operator. A node has at most one alarm of each kind.</summary>
public sealed record Alarm
{
    /// <summary>Creates one for an object initializer.</summary>
    public Alarm() { }

    [SetsRequiredMembers]
    internal Alarm(AlarmKind kind, string message) => (Kind, Message) = (kind, message);

    /// <summary>The kind of the problem.</summary>
    public required AlarmKind Kind { get; init; }

    /// <summary>What is wrong and what to do, in English.</summary>
    public required string Message { get; init; }

    /// <summary>Returns a text for clients and health checks. It leaves out messages that may quote the data of other clients.</summary>
    internal string DescribeForClients() => $"Alarm {Kind}: " + (MayQuoteData ? "the node's log names the cause" : Message);

    private bool MayQuoteData => Kind == AlarmKind.ApplyStopped || Kind == AlarmKind.StateMachineStalled || Kind == AlarmKind.TimerStuck
        || Kind == AlarmKind.TimerHangs || Kind == AlarmKind.OutboxStuck || Kind == AlarmKind.UpgradeFailed;
}

/// <summary>The kind of an <see cref="Alarm"/>. A state machine can declare further kinds.</summary>
/// <param name="Name">Identifies the kind in the status, in logs and in metrics. ASCII letters and digits, in PascalCase.</param>
public sealed record AlarmKind(string Name)
{
    /// <summary>
    /// Another node rejects this one. Its directory was wiped, restored or copied, or belongs to another cluster; or the node was
    /// removed, announces the address of another member, or has a version of RxRaft below the cluster's library level.
    /// </summary>
    /// <remarks>
    /// Correct <c>Peers</c>, or mount the right disk. If the data is lost, start the node with an empty directory and run <c>rxraft
    /// replace</c>. If there are two clusters, first find out which one has your data: it may be that of the rejected node. If
    /// the message names the library level, upgrade RxRaft at this node.
    /// </remarks>
    public static readonly AlarmKind IdentityRejected = new(nameof(IdentityRejected));

    /// <summary>
    /// A snapshot did not fit on the disk, could not be serialized, was read back differently, had no memory for that check, has taken 10
    /// minutes, or is too slow for a full log. Or the state uses a member or value whose feature level is not active yet. Nothing is lost,
    /// but the log grows until a snapshot succeeds.
    /// </summary>
    /// <remarks>
    /// Free disk space, add memory, or correct the serializer for the property that the message names. If the message names a feature
    /// level, roll the node back, and correct <c>Apply</c> or <c>InitialState</c>. The node tries again after 1 s, and doubles that delay
    /// up to a minute.
    /// </remarks>
    public static readonly AlarmKind SnapshotFailed = new(nameof(SnapshotFailed));

    /// <summary>This node and the named ones have different states after the same commands.</summary>
    /// <remarks>
    /// Look for a rule that has changed without a feature level, different versions of the .NET runtime, an <c>Apply</c> that is not
    /// deterministic, or a serializer that loses data. A node whose stored data differs from that of a majority of the voters also stops
    /// applying: follow the steps for its alarm <c>ApplyStopped</c>. If no state has a majority, no node gives answers: roll back, or
    /// choose the state to keep. Run <c>rxraft snapshot</c> and <c>rxraft backup FILE --stale</c> with the <c>--url</c> of its node, before
    /// any restart, and restore that backup. In all other cases, correct the cause, and read the states to find the right one. Make a node
    /// with that state the leader, and run <c>rxraft snapshot</c> with its <c>--url</c>. Then replace the others like lost disks, one at a
    /// time. The alarm ends at the first check at which the nodes agree.
    /// </remarks>
    public static readonly AlarmKind StateDiverged = new(nameof(StateDiverged));

    /// <summary>
    /// The program is too old for the named entry or snapshot, cannot read it, has run out of memory, or has failed a check of its
    /// determinism. Or the node's data or a result differs from what it had before its restart, or its data from that of a majority of the
    /// voters. The node still votes and replicates, but it rejects requests, and its log grows.
    /// </summary>
    /// <remarks>
    /// Restart the node with more memory, or with a program that is corrected as the message says. If its data differs, restart it with
    /// the release and the .NET runtime that it ran before. If the majority has the faulty release instead, upgrade this node too.
    /// If a node stops again although all now run the correct release, start it once with <c>CheckReplay=false</c>. With a changed rule,
    /// that option rewrites acknowledged data. If the node then still differs from the majority, its snapshot is wrong: replace it like a
    /// node with a lost disk. If the node also has the alarm <c>SnapshotDamaged</c>, both end with the repair.
    /// </remarks>
    public static readonly AlarmKind ApplyStopped = new(nameof(ApplyStopped));

    /// <summary>The named command or read has not returned for 2 s.</summary>
    /// <remarks>Take a stack dump with <c>dotnet-stack report</c>, and then restart the node.</remarks>
    public static readonly AlarmKind StateMachineStalled = new(nameof(StateMachineStalled));

    /// <summary>
    /// The node has tried <c>UpgradeState</c> on its data. That has thrown, has not returned for a minute, or has given a state that fails
    /// the check of a snapshot. Or that state uses something that does not exist at the new level. No level rises, no new state machine
    /// becomes active, and the cluster serves as before.
    /// </summary>
    /// <remarks>
    /// Roll back to the previous release, deploy a corrected one, or correct the data with commands. The node tries again when its data
    /// has changed, unless the call still hangs. The log names the state machine, the level and the exception.
    /// </remarks>
    public static readonly AlarmKind UpgradeFailed = new(nameof(UpgradeFailed));

    /// <summary>Free disk space is below the reserve, see <see cref="DiskSpace"/>. Ends when there is enough again.</summary>
    /// <remarks>Free some space or enlarge the disk. A leader hands over by itself, if another voter has space.</remarks>
    public static readonly AlarmKind LowDiskSpace = new(nameof(LowDiskSpace));

    /// <summary>The states have reached three quarters of <see cref="Limits.MaxStateBytes"/>. All commands are still accepted.</summary>
    /// <remarks>
    /// Remove data, or restart the nodes one by one with more memory, and with a higher limit if you have set one.
    /// <c>rxraft status</c> shows the size of each state.
    /// </remarks>
    public static readonly AlarmKind StateNearlyFull = new(nameof(StateNearlyFull));

    /// <summary>
    /// The states have reached <see cref="Limits.MaxStateBytes"/>. If this node leads or the quorum needs it, commands are rejected
    /// unless they are essential. Ends below 15/16 of the limit.
    /// </summary>
    /// <remarks>
    /// Remove data. If the commands that remove it are rejected, run <c>rxraft admit</c> first. Or restart the nodes one by one with more
    /// memory, and with a higher limit if you have set one.
    /// </remarks>
    public static readonly AlarmKind StateFull = new(nameof(StateFull));

    /// <summary>The leader's snapshot did not fit on the disk. The node stays behind until it does.</summary>
    /// <remarks>Free some space or enlarge the disk.</remarks>
    public static readonly AlarmKind IncomingSnapshotDropped = new(nameof(IncomingSnapshotDropped));

    /// <summary>
    /// The leader's next timer is 5 s late, for example because its command fails, and the later ones wait behind it. Or a timer has set
    /// itself to "now" for 5 s.
    /// </summary>
    /// <remarks>
    /// If the message names a command, remove that item with another command, or deploy a corrected program. Otherwise correct the clocks,
    /// or look for other alarms and for overload. The leader tries again at least every 10 s.
    /// </remarks>
    public static readonly AlarmKind TimerStuck = new(nameof(TimerStuck));

    /// <summary>As the leader, this node has tried the command of a timer, which has not returned for 10 s.</summary>
    /// <remarks>
    /// Other commands continue. The timers of that state machine wait, and the leader hands over once.
    /// Let the command do less in one step. If it never returns,
    /// remove its item with another command, and restart the nodes that have this alarm.
    /// </remarks>
    public static readonly AlarmKind TimerHangs = new(nameof(TimerHangs));

    /// <summary>
    /// This node's wall clock differs by more than 2 s from that of the majority, which is used instead, or no majority agrees.
    /// </summary>
    /// <remarks>Correct the clocks that the message names, for example with NTP.</remarks>
    public static readonly AlarmKind WallClockDisagrees = new(nameof(WallClockDisagrees));

    /// <summary>An item of the leader's outbox has waited for longer than <c>OutboxOptions.AlarmAge</c>.</summary>
    /// <remarks>
    /// The message has the key of the item, and why it waits. Repair the receiver or the handler, or remove the item with a command. If
    /// a handler hangs, restart its node. If only this node cannot reach the receiver, run <c>rxraft transfer</c>.
    /// </remarks>
    public static readonly AlarmKind OutboxStuck = new(nameof(OutboxStuck));

    /// <summary>The leader does not work on its outbox: the cluster was restored under another name, and waits for an operator.</summary>
    /// <remarks>Do nothing in a clone for tests. Otherwise run <c>rxraft start-outbox</c>.</remarks>
    public static readonly AlarmKind OutboxPaused = new(nameof(OutboxPaused));

    /// <summary>
    /// The cluster was restored or recovered, and serves nothing until a majority of the node's peers has joined, or an operator confirms.
    /// </summary>
    /// <remarks>
    /// Start the named nodes with empty directories. To serve without them, make sure that no other cluster serves this data, and run
    /// <c>rxraft confirm</c>.
    /// </remarks>
    public static readonly AlarmKind RestoreUnconfirmed = new(nameof(RestoreUnconfirmed));

    /// <summary>New certificates cannot be used, so the node keeps the previous ones. A restart would lose those.</summary>
    /// <remarks>Correct the files as the message says, or put the previous ones back. The alarm ends about 2 s later.</remarks>
    public static readonly AlarmKind CertificateRefused = new(nameof(CertificateRefused));

    /// <summary>
    /// The certificate of the node or of its authority is not valid now, or is in the last fifth of its lifetime and has at most 30 days
    /// left.
    /// </summary>
    /// <remarks>Renew the certificate, or correct the clock.</remarks>
    public static readonly AlarmKind CertificateExpiring = new(nameof(CertificateExpiring));

    /// <summary>
    /// The node has had no connection to another member for a minute, or has no address for it. Or the two have not understood each other
    /// for 6 s, as when their versions of RxRaft are too far apart.
    /// </summary>
    /// <remarks>
    /// Start that member, or repair the network. <c>rxraft add ID ADDRESS</c> corrects its address. If it is gone for good, run <c>rxraft
    /// remove ID</c>. If the message names two versions, run the same one at both nodes.
    /// </remarks>
    public static readonly AlarmKind MemberUnreachable = new(nameof(MemberUnreachable));

    /// <summary>A node with <see cref="ProtocolOptions.LeaderPriority"/> 0 remains the leader, so leader work and outboxes wait.</summary>
    /// <remarks>
    /// Start or repair a voter with a higher priority. If an operator has chosen this leader, run <c>rxraft transfer</c>.
    /// </remarks>
    public static readonly AlarmKind NoLeaderWork = new(nameof(NoLeaderWork));

    /// <summary>Leader work has failed at least three times without progress, over 30 s or more.</summary>
    /// <remarks>
    /// Remove the cause that the log names. If only this node has that cause, run <c>rxraft transfer</c>. The alarm ends when the work
    /// reports progress, or, if it never does, when an execution has lasted 3 minutes.
    /// </remarks>
    public static readonly AlarmKind LeaderWorkFailing = new(nameof(LeaderWorkFailing));

    /// <summary>Leader work still runs 10 s after its cancellation, so this node cannot start it again.</summary>
    /// <remarks>Restart the process, and pass the token to every call. A leader hands over by itself, if another voter can work.</remarks>
    public static readonly AlarmKind LeaderWorkStuck = new(nameof(LeaderWorkStuck));

    /// <summary>Three of the last five writes, or answers of other nodes, took too long for the election timeout.</summary>
    /// <remarks>Repair the disk or the network, or restart all voters with the <c>MinElectionTimeout</c> that the message names.</remarks>
    public static readonly AlarmKind TimeoutsTooShort = new(nameof(TimeoutsTooShort));

    /// <summary>
    /// A write to this node's disk has not ended for five <c>MaxElectionTimeout</c> (10 s). Or this node leads a quorum that answers, but
    /// has stored nothing for that time.
    /// </summary>
    /// <remarks>Check the disks and the logs of the named nodes, and replace a broken disk.</remarks>
    public static readonly AlarmKind WritesStalled = new(nameof(WritesStalled));

    /// <summary>The file of the snapshot is damaged. The node replaces it by itself, from its memory or from the leader.</summary>
    /// <remarks>Check the disk. If the alarm stays, start any missing voters and run <c>rxraft transfer</c>.</remarks>
    public static readonly AlarmKind SnapshotDamaged = new(nameof(SnapshotDamaged));

    /// <summary>A file of the log is damaged. The node still works from its memory, but could not start again.</summary>
    /// <remarks>Replace this node like one with a lost disk, before you restart any other.</remarks>
    public static readonly AlarmKind LogDamaged = new(nameof(LogDamaged));

    /// <summary>Within the last minute, the node has refused a remote client because the named limit was reached.</summary>
    /// <remarks>
    /// Correct the client that the message names, if it leaks clients or subscriptions. Otherwise raise the limit. Each other client name
    /// can still have a tenth of the connections, observers, subscribers and waiting requests.
    /// </remarks>
    public static readonly AlarmKind ClientLimitReached = new(nameof(ClientLimitReached));

    /// <summary>The kinds above, which every node can raise.</summary>
    internal static readonly Seq<AlarmKind> BuiltIn = new[]
    {
        IdentityRejected, SnapshotFailed, StateDiverged, ApplyStopped, StateMachineStalled, UpgradeFailed, LowDiskSpace,
        IncomingSnapshotDropped, TimerStuck, WallClockDisagrees, OutboxStuck, OutboxPaused, RestoreUnconfirmed, CertificateRefused,
        CertificateExpiring, MemberUnreachable, NoLeaderWork, LeaderWorkFailing, LeaderWorkStuck, TimeoutsTooShort, WritesStalled,
        SnapshotDamaged, LogDamaged, ClientLimitReached, StateNearlyFull, StateFull, TimerHangs,
    }.AsSeq();

    /// <summary>Returns the name.</summary>
    public override string ToString() => Name;
}
