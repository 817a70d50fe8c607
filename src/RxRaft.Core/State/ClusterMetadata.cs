using System.Collections.Generic;
using System.Text.Json.Serialization;

namespace RxRaft.Protocol;

/// <summary>What a cluster has agreed on besides its members. It is part of each configuration, and so replicated like them.</summary>
/// <param name="LibraryLevel">
/// The version of RxRaft's own formats and replicated rules. The entries after this configuration have the meaning of that level.
/// </param>
/// <param name="Identity">Distinguishes the cluster from others with the same name.</param>
/// <param name="Timeouts">The timeouts that all members use, whatever their own settings are.</param>
/// <param name="Disks">The disk of each voter. Votes and acknowledgements from another disk do not count.</param>
/// <param name="Removed">
/// All nodes that were ever removed from the cluster or from its voters. Only an operator can add or promote them again.
/// </param>
[Experimental("RXRAFT001")]
public sealed record ClusterMetadata(
    int LibraryLevel, ClusterIdentity Identity, Timeouts Timeouts, Map<Ascending<NodeId>, NodeId, DiskId> Disks,
    NodeIds Removed)
{
    /// <summary>The highest library level that this version of RxRaft understands.</summary>
    /// <remarks>
    /// A version that adds a kind of entry, or changes what an entry means, raises this number. It keeps the old behavior until the
    /// configuration has the new level. The leader records that level when all members run the new version.
    /// </remarks>
    public const int MaxLibraryLevel = 2;

    /// <summary>The metadata of a mere list of members, and of a node that has not joined a cluster.</summary>
    public static readonly ClusterMetadata Empty = new(LibraryLevel: 0, ClusterIdentity.None, default, [], []);

    /// <summary>The level of the main state machine after this configuration; 0 while it is not active.</summary>
    /// <remarks>The first entry of a cluster sets it to 0 unless all members have a main state machine. Later it never falls.</remarks>
    public int FeatureLevel { get; init; } = 1;

    /// <summary>The active ones besides the main one. Entries name each by its position, from 1, so they are only appended.</summary>
    public IReadOnlyList<StateMachineLevel> StateMachines { get; init => field = value.ToValueList(); } =
        ValueList<StateMachineLevel>.Empty;

    /// <summary>The contract of each active state machine at its level. A program with a different contract must not run.</summary>
    public IReadOnlyList<RecordedContract> Contracts { get; init => field = value.ToValueList(); } = ValueList<RecordedContract>.Empty;

    /// <summary>Where the members can be reached, as far as that is known. For TCP, host:port; the algorithm only compares them.</summary>
    public NodeAddresses Addresses { get; init; } = [];

    /// <summary>The members whose address has changed, or was set by an operator.</summary>
    public Map<Ascending<NodeId>, NodeId, AddressChange> AddressChanges { get; init; } = [];

    /// <summary>What waits since a restore or recovery.</summary>
    public ClusterPauses Pauses { get; init; }

    /// <summary>
    /// The configuration entry that the latest restore or recovery has appended; zero if there was none. At that entry, each node calls
    /// <c>RaftStateMachine.ApplyRestore</c>.
    /// </summary>
    public LogIndex RestoreIndex { get; init; }

    /// <summary>The term in which a restored or recovered cluster has begun to serve, and until then its first. Otherwise zero.</summary>
    /// <remarks>It tells clients which of two clusters with the same origin is the later one.</remarks>
    public Term RestoreTerm { get; init; }

    /// <summary>Whether the restore at <see cref="RestoreIndex"/> has changed the name of the cluster.</summary>
    public bool IsClone { get; init; }

    /// <summary>The configuration entry of the latest erasure; zero if there was none. From library level 2.</summary>
    /// <remarks>At that entry, stored results are removed. A node whose snapshot includes it keeps no earlier entry.</remarks>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public LogIndex ErasureIndex { get; init; }

    /// <summary>Whether there is no cluster yet, so that the other properties have no meaning.</summary>
    public bool IsEmpty => LibraryLevel == 0;

    /// <summary>The approximate size in bytes.</summary>
    internal int Size => IsEmpty ? 0 : 48 + 16 * Disks.Count + 8 * Removed.Count + 32 * StateMachines.Count
        + Contracts.Fold(0, static (size, contract) => size + 32 + contract.Json.Length)
        + Addresses.Fold(0, static (size, _, address) => size + 16 + address.Length)
        + AddressChanges.Fold(0, static (size, _, change) => size + 16 + change.Previous.Length + change.Announced.Length);

    /// <summary>The number of raised levels and replaced contracts of all state machines. It grows with each upgrade.</summary>
    internal int UpgradeCount
    {
        get
        {
            var count = Math.Max(0, FeatureLevel - 1);
            for (var i = 0; i < StateMachines.Count; i++) count += StateMachines[i].FeatureLevel - 1;
            for (var i = 0; i < Contracts.Count; i++) count += Contracts[i].Replacements;
            return count;
        }
    }

    /// <summary>All active state machines, including the main one, in the order of their sections in a snapshot.</summary>
    internal Seq<StateMachineLevel> ActiveMachines =>
        FeatureLevel == 0 ? toSeq(StateMachines) : new StateMachineLevel(StateMachineLevel.Main, FeatureLevel).Cons(toSeq(StateMachines));

    /// <summary>Returns the active level of a state machine, also of <see cref="StateMachineLevel.Main"/>; 0 if it is not active.</summary>
    internal int GetFeatureLevel(string name) =>
        name == StateMachineLevel.Main ? FeatureLevel : StateMachineLevel.GetLevel(StateMachines, name);

    /// <summary>Returns the <see cref="SessionId.MachineNumber"/> of a state machine; none if it is not active.</summary>
    internal Option<int> FindMachineNumber(string name) =>
        name != StateMachineLevel.Main ? StateMachineLevel.FindNumber(StateMachines, name)
        : FeatureLevel > 0 ? Some(0)
        : None;

    /// <summary>Activates a state machine, or raises its level. A level that is not higher changes nothing.</summary>
    internal ClusterMetadata RaiseLevel(string name, int level)
    {
        if (level <= GetFeatureLevel(name)) return this;
        if (name == StateMachineLevel.Main) return this with { FeatureLevel = level };

        var machines = new List<StateMachineLevel>(StateMachines);
        if (FindMachineNumber(name).Case is int number) machines[number - 1] = new(name, level);
        else machines.Add(new(name, level));
        return this with { StateMachines = machines };
    }

    /// <summary>Returns the contract of a state machine; null if none is recorded. It allocates nothing.</summary>
    internal RecordedContract? FindContract(string name)
    {
        for (var i = 0; i < Contracts.Count; i++)
            if (Contracts[i].StateMachine == name) return Contracts[i];
        return null;
    }

    /// <summary>Records the contract of a state machine's active level.</summary>
    internal ClusterMetadata WithContract(RecordedContract contract)
    {
        var old = FindContract(contract.StateMachine);
        var isReplaced = old?.FeatureLevel == contract.FeatureLevel;
        if (isReplaced && old!.Hash == contract.Hash) return this;

        var recorded = contract with { Replacements = (old?.Replacements ?? 0) + (isReplaced ? 1 : 0) };
        return this with { Contracts = toSeq(Contracts).Filter(other => other != old).Add(recorded).ToValueList() };
    }

    /// <summary>Whether this pause has not ended. Unlike <see cref="Enum.HasFlag"/>, it never allocates.</summary>
    internal bool IsPaused(ClusterPauses pause) => (Pauses & pause) != 0;

    /// <summary>Whether a node is a voter with another disk than this one.</summary>
    internal bool HasOtherDisk(NodeId node, DiskId disk) => Disks.Find(node).IfNone(disk) != disk;
}

/// <summary>What a cluster does not do after a restore or recovery, because another cluster with the same data may run.</summary>
/// <remarks>The numbers are part of the formats of messages and storage, and must not change.</remarks>
[Flags]
[Experimental("RXRAFT001")]
public enum ClusterPauses
{
    /// <summary>Nothing is paused.</summary>
    None = 0,

    /// <summary>Outboxes wait for an operator. A clone of a cluster must not send the mails of the original.</summary>
    Outbox = 1,

    /// <summary>Commands, reads, timers and the lease wait until a majority of the listed voters has joined, or for an operator.</summary>
    Service = 2,
}

/// <summary>What a cluster remembers about the latest change of a member's address.</summary>
/// <param name="Previous">The address before it, which is still needed if the new one is wrong. Empty if there was none.</param>
/// <param name="Announced">What the member has announced; empty if nothing yet. Only another announcement changes the address.</param>
[Experimental("RXRAFT001")]
public sealed record AddressChange(string Previous, string Announced);

/// <summary>The random number that identifies the storage of a node. Storage that was wiped gets a new one.</summary>
/// <param name="Value">Any number.</param>
[Experimental("RXRAFT001")]
public readonly record struct DiskId(ulong Value)
{
    /// <summary>Returns 16 hexadecimal digits.</summary>
    public override string ToString() => TextFormat.Invariant($"{Value:x16}");
}
