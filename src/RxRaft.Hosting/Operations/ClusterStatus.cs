using System.Collections.Generic;
using System.Collections.ObjectModel;

namespace RxRaft.Hosting;

/// <summary>A cluster as one node sees it, after it has asked the others. Contains no data of the application.</summary>
public sealed record ClusterStatus
{
    /// <summary>The name of the cluster.</summary>
    public required string Cluster { get; init; }

    /// <summary>The id of the leader; null if no node that answers is the leader or follows one.</summary>
    public ulong? Leader { get; init; }

    /// <summary>The leader's term, or else the term of this node.</summary>
    public required ulong Term { get; init; }

    /// <summary>The active feature level of the main state machine; 0 if none is active.</summary>
    public required int FeatureLevel { get; init; }

    /// <summary>The version of RxRaft's formats that all members understand.</summary>
    public required int LibraryLevel { get; init; }

    /// <summary>The node that was asked.</summary>
    public required NodeReport Node { get; init; }

    /// <summary>All voters and learners, ordered by id. Empty before the cluster is bootstrapped.</summary>
    public required IReadOnlyList<MemberStatus> Members { get; init; }

    /// <summary>How many more voters may fail before the cluster stops working; null without a leader.</summary>
    public int? FailureTolerance { get; init; }

    /// <summary>The <see cref="FailureTolerance"/> if all voters are available: 1 for three voters, 2 for five.</summary>
    public int? MaxFailureTolerance { get; init; }

    /// <summary>The failure tolerance in one line of English, with a cause and a remedy if it is reduced. Null without a leader.</summary>
    public string? ToleranceDescription { get; init; }

    /// <summary>
    /// Why a feature level or a new state machine waits, and what to do, in one line of English: a member is too old, a member holds
    /// it back, or <c>UpgradeState</c> fails. Null if no upgrade is under way.
    /// </summary>
    public string? UpgradeDescription { get; init; }

    /// <summary>The versions of the remote clients that are connected to the members that answer. Lowest feature level first.</summary>
    /// <remarks>At most 32 items. If there are more versions, the last item combines the rest, and its texts are <c>*</c>.</remarks>
    public IReadOnlyList<ClientStatus> Clients { get; init; } = [];

    /// <summary>The sizes of the states at the member with the least room, in one line of English; null until they are measured.</summary>
    public string? StateDescription { get; init; }

    /// <summary>The age of the oldest idempotency key of each state machine, in one line of English; null without keys.</summary>
    public string? KeyDescription { get; init; }

    /// <summary>The entry of the latest erasure; 0 if there was none. Compare it with <see cref="NodeReport.ErasedIndex"/>.</summary>
    public ulong ErasureIndex { get; init; }
}

/// <summary>The remote clients of one state machine that run one version of one program. They report these values themselves.</summary>
public sealed record ClientStatus
{
    /// <summary>The name of the program's entry assembly. Each text has at most 64 printable characters and no spaces.</summary>
    public required string Application { get; init; }

    /// <summary>The informational version of that assembly.</summary>
    public required string ApplicationVersion { get; init; }

    /// <summary>The version of RxRaft.</summary>
    public required string Version { get; init; }

    /// <summary>The lowest level that their state machine supports; 0 if a client in another language did not say.</summary>
    public required int MinFeatureLevel { get; init; }

    /// <summary>The highest level that their state machine supports; 0 if a client did not say.</summary>
    public required int MaxFeatureLevel { get; init; }

    /// <summary>The highest number of these clients at any one member. A client connects to every member that it can reach.</summary>
    public required int Count { get; init; }

    /// <summary>The state machine that the levels belong to; null for the main one.</summary>
    public string? StateMachine { get; init; }

    /// <summary>Why a member rejects their requests, in one line of English; null if they are served.</summary>
    public string? Problem { get; init; }
}

/// <summary>One member of a cluster.</summary>
public sealed record MemberStatus
{
    /// <summary>Its id.</summary>
    public required ulong Id { get; init; }

    /// <summary>Its Raft address as host:port; null if it is not known.</summary>
    public string? Address { get; init; }

    /// <summary>False for a learner, which counts in no quorum.</summary>
    public required bool IsVoter { get; init; }

    /// <summary>The committed entries that it has not acknowledged to this leader. Null without an answer from the leader.</summary>
    public ulong? Lag { get; init; }

    /// <summary>
    /// The time since its last message to the leader or, without an answer from the leader, to the node that was asked. Null if there was
    /// none.
    /// </summary>
    public double? LastContactSeconds { get; init; }

    /// <summary>Its own report; null if it did not answer within a second, or runs a version without reports.</summary>
    public NodeReport? Node { get; init; }

    /// <summary>Whether it is a voter that counts for <see cref="ClusterStatus.FailureTolerance"/>. False without a leader.</summary>
    public bool IsAvailable { get; init; }

    /// <summary>Whether it has sent no status within 1 s, but another message within <c>MaxElectionTimeout</c>.</summary>
    /// <remarks>Its machine or its link is overloaded, or has failed only a moment ago. It does not count as available.</remarks>
    public bool IsSlow { get; init; }
}

/// <summary>What one node reports about itself. All indexes are inclusive.</summary>
public sealed record NodeReport
{
    private static readonly IReadOnlyDictionary<string, long> NoSizes = ReadOnlyDictionary<string, long>.Empty;
    private static readonly IReadOnlyDictionary<string, double> NoAges = ReadOnlyDictionary<string, double>.Empty;

    /// <summary>The id of the node.</summary>
    public required ulong Id { get; init; }

    /// <summary><c>leader</c>, <c>follower</c>, <c>pre-candidate</c> or <c>candidate</c>.</summary>
    public required string Role { get; init; }

    /// <summary>Whether the node's own log names it as a voter, with the disk that it has now.</summary>
    public required bool CanVote { get; init; }

    /// <summary>Its <see cref="ProtocolOptions.LeaderPriority"/>.</summary>
    public int LeaderPriority { get; init; } = ProtocolOptions.Default.LeaderPriority;

    /// <summary>Whether it leads because an operator has chosen it, so that higher priorities have no effect.</summary>
    public bool IsChosenLeader { get; init; }

    /// <summary>Distinguishes clusters with the same name. In JSON, 16 hexadecimal digits, or <c>none</c>.</summary>
    public required ClusterIdentity ClusterIdentity { get; init; }

    /// <summary>The id of the data directory: 16 hexadecimal digits. A wiped directory gets a new one.</summary>
    public required string DiskId { get; init; }

    /// <summary>The term of the last log entry.</summary>
    public required ulong LastTerm { get; init; }

    /// <summary>The index of the last log entry.</summary>
    public required ulong LastIndex { get; init; }

    /// <summary>The last entry that the node knows to be committed.</summary>
    public required ulong CommitIndex { get; init; }

    /// <summary>The last entry that its state machine has applied.</summary>
    public required ulong AppliedIndex { get; init; }

    /// <summary>The number of entries that the log still holds.</summary>
    public required ulong LogEntries { get; init; }

    /// <summary>The size of these entries. The log files are larger, because they are allocated in advance.</summary>
    public required long LogBytes { get; init; }

    /// <summary>The last entry in the snapshot; 0 without one.</summary>
    public required ulong SnapshotIndex { get; init; }

    /// <summary>The size of the snapshot.</summary>
    public required long SnapshotBytes { get; init; }

    /// <summary>The node has finished all erasures up to this entry.</summary>
    public ulong ErasedIndex { get; init; }

    /// <summary>The estimated memory of each state in bytes, by the name of its state machine. Empty until it is measured.</summary>
    public IReadOnlyDictionary<string, long> StateBytes { get; init => field = value ?? NoSizes; } = NoSizes;

    /// <summary>The bytes by which the states can grow before <see cref="Limits.MaxStateBytes"/>; null until they are measured.</summary>
    public long? StateRoomBytes { get; init; }

    /// <summary>The age of the oldest idempotency key, by the name of each state machine that has keys.</summary>
    public IReadOnlyDictionary<string, double> OldestKeySeconds { get; init => field = value ?? NoAges; } = NoAges;

    /// <summary>The time left in which this leader accepts all commands even if the state is full; null outside such a period.</summary>
    public double? AdmissionSeconds { get; init; }

    /// <inheritdoc cref="NodeStatus.SnapshotFeatureLevel"/>
    public required int SnapshotFeatureLevel { get; init; }

    /// <summary>The mean time until a write is durable, of about the last 16; or the time of the current write, if it is longer.</summary>
    public required double DiskLatencySeconds { get; init; }

    /// <summary>The highest feature level that the node's main state machine supports; 0 if it has none.</summary>
    public required int MaxFeatureLevel { get; init; }

    /// <summary>The state machines of the node's program, besides <c>main</c>.</summary>
    public IReadOnlyList<StateMachineStatus> StateMachines { get; init => field = value ?? []; } = [];

    /// <summary>The version of RxRaft.</summary>
    public required string Version { get; init; }

    /// <summary>The informational version of the program's entry assembly.</summary>
    public required string ApplicationVersion { get; init; }

    /// <summary>The names of the active alarms, oldest first.</summary>
    public required IReadOnlyList<string> Alarms { get; init; }

    /// <summary>Why the node cannot serve or needs attention, in one line of English; null if its state shows no problem.</summary>
    public string? Problem { get; init; }
}

/// <summary>A named state machine of one node.</summary>
public sealed record StateMachineStatus
{
    /// <summary>Its name.</summary>
    public required string Name { get; init; }

    /// <summary>Its active level, as far as the node knows; 0 until the state machine is active.</summary>
    public required int FeatureLevel { get; init; }

    /// <summary>Its level in the node's snapshot, at least 1. Do not raise <c>MinFeatureLevel</c> above this level.</summary>
    public required int SnapshotFeatureLevel { get; init; }

    /// <summary>The highest level that the node's program supports.</summary>
    public required int MaxFeatureLevel { get; init; }
}
