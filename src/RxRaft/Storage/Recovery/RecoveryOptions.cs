using System.Collections.Generic;

namespace RxRaft.Storage;

/// <summary>How to check that no other node runs.</summary>
internal abstract record ProbeOptions
{
    /// <summary>Addresses as <c>host:port</c> by node id, which are probed in addition to those in the log.</summary>
    public IReadOnlyDictionary<ulong, string> Addresses { get; init; } = new Dictionary<ulong, string>();

    /// <summary>How long an address may take to accept a connection. Above 0, by default 3 s.</summary>
    public TimeSpan ProbeTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>The operating system functions for the probes.</summary>
    public INetwork Network { get; init; } = SocketNetwork.Default;
}

/// <summary>What an operator knows about the other nodes of a cluster without a quorum. Each other voter must be named once.</summary>
internal sealed record RecoveryOptions : ProbeOptions
{
    /// <summary>The ids of the members whose data is permanently lost.</summary>
    public IReadOnlyList<ulong> Lost { get; init; } = [];

    /// <summary>The data directories of other survivors. They are only read.</summary>
    public IReadOnlyList<string> SurvivorDirectories { get; init; } = [];

    /// <summary>Other survivors whose directories are on other machines.</summary>
    public IReadOnlyList<Survivor> Survivors { get; init; } = [];

    /// <summary>Whether to make all checks, but change nothing.</summary>
    public bool DryRun { get; init; }
}

/// <summary>The choices of an operator who restores a backup.</summary>
internal sealed record RestoreOptions : ProbeOptions
{
    /// <summary>The name of the new cluster; by default the old one. With another, its outbox is paused.</summary>
    public ClusterName? Cluster { get; init; }

    /// <summary>The last entry that is restored.</summary>
    public BackupPoint To { get; init; } = new BackupPoint.Latest();

    /// <summary>Whether to restore although other nodes may answer.</summary>
    public bool SkipsProbe { get; init; }

    /// <summary>Whether the new cluster has another name, so that the old one may continue.</summary>
    public bool IsCloneOf(BackupContents backup) => Cluster is { } name && name != backup.Cluster;
}

/// <summary>A stopped node that still has its data, as <see cref="DataDirectory.Inspect"/> describes it.</summary>
/// <param name="Node">Its id.</param>
/// <param name="LastTerm">The term of its last entry; not its current term.</param>
/// <param name="LastIndex">The index of its last entry.</param>
internal sealed record Survivor(ulong Node, ulong LastTerm, ulong LastIndex);

/// <summary>A recovery or restore would be unsafe or unnecessary. Nothing was changed. The message says what to do, in one line.</summary>
internal sealed class RecoveryRefusedException : RaftException
{
    internal RecoveryRefusedException(string message) : base(message) { }
}
