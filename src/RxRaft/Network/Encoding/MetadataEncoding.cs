using System.Collections.Generic;
using System.Linq;
using Google.Protobuf.Collections;

namespace RxRaft.Transport;

/// <summary>Converts the metadata of clusters, nodes and commands to and from protobuf, for messages and for storage.</summary>
/// <remarks>Reading throws <see cref="InvalidFrameException"/> if a value is missing or out of range.</remarks>
internal static class MetadataEncoding
{
    public static Proto.NodeInfo ToProto(NodeInfo info) => new()
    {
        ClusterIdentity    = info.Cluster.Value,
        Disk               = info.Disk.Value,
        StartCount         = info.StartCount,
        StartId            = info.StartId,
        LibraryLevel       = info.LibraryLevel,
        LevelRelease       = GetRelease(info) ?? "",
        ConfiguredTimeouts = ToProto(info.ConfiguredTimeouts),
        Timeouts           = info.Timeouts == info.ConfiguredTimeouts ? null : ToProto(info.Timeouts),
        StateMachines      = info.StateMachines.Equals(NodeInfo.DefaultMachines) ? null : ToProto(info.StateMachines),
        UpgradeDryRun      = (uint)info.UpgradeDryRun,
        HoldUpgrades       = info.HoldUpgrades,
        Address            = info.Address ?? "",
        ServesLeaseReads   = info.ServesLeaseReads,
        LeaderPriority     = info.LeaderPriority - 1,
        Build              = info.Build,
        IsContradicted     = info.IsContradicted,
    };

    public static NodeInfo FromProto(Proto.NodeInfo? proto) => proto is null
        ? throw new InvalidFrameException("A NodeInfo is missing")
        : new(
            new(proto.ClusterIdentity), new(proto.Disk), proto.StartCount, proto.StartId, ReadLevel(proto.LibraryLevel),
            FromProto(proto.ConfiguredTimeouts), FromProto(proto.Timeouts ?? proto.ConfiguredTimeouts))
        {
            StateMachines    = proto.StateMachines is null ? NodeInfo.DefaultMachines : FromProto(proto.StateMachines),
            UpgradeDryRun    = (UpgradeDryRunResult)Math.Min(proto.UpgradeDryRun, (uint)UpgradeDryRunResult.Failed),
            HoldUpgrades     = proto.HoldUpgrades,
            ServesLeaseReads = proto.ServesLeaseReads,
            LeaderPriority   = Math.Clamp(proto.LeaderPriority, -1, int.MaxValue - 1) + 1,
            Build            = proto.Build,
            IsContradicted   = proto.IsContradicted,
            Address          = proto.Address is "" ? null : proto.Address,
            NewerRelease     = proto.LibraryLevel > ClusterMetadata.MaxLibraryLevel ? LibraryLevels.ParseRelease(proto.LevelRelease) : null,
        };

    public static Proto.ClusterMetadata ToProto(ClusterMetadata metadata)
    {
        var proto = new Proto.ClusterMetadata
        {
            LibraryLevel  = metadata.LibraryLevel,
            Identity      = metadata.Identity.Value,
            Timeouts      = ToProto(metadata.Timeouts),
            StateMachines = { ToProto(metadata.StateMachines) },
            Contracts     = { metadata.Contracts.Select(ToProto) },
            Pauses        = (uint)metadata.Pauses,
            RestoreIndex  = metadata.RestoreIndex.Value,
            RestoreTerm   = metadata.RestoreTerm.Value,
            IsClone       = metadata.IsClone,
            ErasureIndex  = metadata.ErasureIndex.Value,
        };
        if (metadata.FeatureLevel != 1) proto.FeatureLevel = metadata.FeatureLevel;
        foreach (var (node, disk) in metadata.Disks) proto.Disks.Add(node.Value, disk.Value);
        foreach (var (node, address) in metadata.Addresses) proto.Addresses.Add(node.Value, address);
        foreach (var (node, change) in metadata.AddressChanges)
            proto.AddressChanges.Add(node.Value, new() { Previous = change.Previous, Announced = change.Announced });
        ConfigurationEncoding.WriteNodes(proto.Removed, metadata.Removed);
        return proto;
    }

    public static ClusterMetadata FromProto(Proto.ClusterMetadata? proto) => proto is null
        ? ClusterMetadata.Empty
        : new(
            ReadLevel(proto.LibraryLevel), new(proto.Identity), FromProto(proto.Timeouts),
            NodeMap.From(proto.Disks.Select(disk => (new NodeId(disk.Key), new DiskId(disk.Value)))),
            ConfigurationEncoding.ReadSet(proto.Removed))
        {
            FeatureLevel   = proto.HasFeatureLevel ? Math.Max(0, proto.FeatureLevel) : 1,
            StateMachines  = FromProto(proto.StateMachines),
            Contracts      = [.. proto.Contracts.Select(FromProto)],
            Pauses         = (ClusterPauses)(proto.Pauses & int.MaxValue),
            RestoreIndex   = new(proto.RestoreIndex),
            RestoreTerm    = new(proto.RestoreTerm),
            IsClone        = proto.IsClone,
            ErasureIndex   = new(proto.ErasureIndex),
            Addresses      = NodeMap.From(proto.Addresses.Select(address => (new NodeId(address.Key), address.Value))),
            AddressChanges = NodeMap.From(proto.AddressChanges.Select(change =>
                (new NodeId(change.Key), new AddressChange(change.Value.Previous, change.Value.Announced)))),
        };

    public static Proto.NodeMetadata ToProto(NodeMetadata metadata)
    {
        var proto = new Proto.NodeMetadata
        {
            Info               = ToProto(metadata.Info),
            PromisedTimeout    = metadata.PromisedTimeout.Ticks,
            FirstConfiguration = ConfigurationEncoding.ToProto(metadata.FirstConfiguration),
            MayCreateCluster   = metadata.MayCreateCluster,
        };
        foreach (var (node, info) in metadata.Peers) proto.Peers.Add(node.Value, ToProto(info));
        if (metadata.AbandonedDisk.Case is DiskId abandoned) proto.AbandonedDisk = abandoned.Value;
        foreach (var disk in metadata.ReplacedDisks) proto.ReplacedDisks.Add(disk.Value);
        if (metadata.ReplayDigest is { } digest) proto.ReplayDigest = ToProto(digest);
        return proto;
    }

    public static NodeMetadata FromProto(Proto.NodeMetadata proto) => new(
        FromProto(proto.Info), NodeMap.From(proto.Peers.Select(peer => (new NodeId(peer.Key), FromProto(peer.Value)))),
        new(proto.PromisedTimeout), ConfigurationEncoding.FromProto(proto.FirstConfiguration))
    {
        AbandonedDisk    = proto.HasAbandonedDisk ? new DiskId(proto.AbandonedDisk) : None,
        ReplacedDisks    = toSeq(proto.ReplacedDisks.Select(disk => new DiskId(disk))).Strict(),
        ReplayDigest     = proto.ReplayDigest is { } digest ? FromProto(digest) : null,
        MayCreateCluster = proto.MayCreateCluster,
    };

    public static Proto.StateMachineList ToProto(IReadOnlyList<StateMachineSupport> machines) =>
        new() { Items = { machines.Select(ToProto) } };

    public static IReadOnlyList<StateMachineSupport> FromProto(Proto.StateMachineList machines)
    {
        var names = machines.Items.Select(machine => machine.Name).ToList();
        names.Remove(StateMachineLevel.Main);
        RequireValidNames(names);
        return machines.Items.Select(FromProto).ToValueList();
    }

    /// <remarks>Every program knows the name of the first level.</remarks>
    private static string? GetRelease(NodeInfo info) =>
        info.LibraryLevel == LibraryLevels.First ? null : LibraryLevels.FindRelease(info.LibraryLevel) ?? info.NewerRelease;

    private static Proto.StateMachineSupport ToProto(StateMachineSupport machine) => new()
    {
        Name            = machine.Name,
        MinFeatureLevel = machine.MinFeatureLevel,
        MaxFeatureLevel = machine.MaxFeatureLevel,
        IsRequested     = machine.IsRequested,
        ContractHashes  = { machine.ContractHashes },
    };

    private static StateMachineSupport FromProto(Proto.StateMachineSupport machine) =>
        new(machine.Name, Math.Max(1, machine.MinFeatureLevel), Math.Max(1, machine.MaxFeatureLevel))
        {
            IsRequested    = machine.IsRequested,
            ContractHashes = machine.ContractHashes,
        };

    private static Proto.Contract ToProto(RecordedContract contract) => new()
    {
        StateMachine = contract.StateMachine,
        FeatureLevel = contract.FeatureLevel,
        Hash         = contract.Hash,
        Json         = contract.Json,
        Replacements = contract.Replacements,
    };

    private static RecordedContract FromProto(Proto.Contract contract) =>
        new(contract.StateMachine, contract.FeatureLevel, contract.Hash, contract.Json) { Replacements = contract.Replacements };

    public static Proto.StateDigest ToProto(StateDigest digest) => new()
    {
        Term          = digest.LastApplied.Term.Value,
        Index         = digest.LastApplied.Index.Value,
        StateMachines = { digest.StateMachines.Map(ToProto) },
    };

    public static StateDigest FromProto(Proto.StateDigest? proto) => proto is null
        ? throw new InvalidFrameException("A StateDigest is missing")
        : new(new(new(proto.Term), new(proto.Index)), toSeq(proto.StateMachines.Select(FromProto)).Strict());

    private static Proto.StateMachineDigest ToProto(StateMachineDigest digest) => new()
    {
        StateMachine = digest.StateMachine,
        Contract     = digest.Contract,
        Schema       = digest.Schema,
        Value        = digest.Value,
        Data         = digest.Data,
        Content      = digest.Content,
    };

    private static StateMachineDigest FromProto(Proto.StateMachineDigest proto) =>
        new(proto.StateMachine, proto.Contract, proto.Schema, proto.Value, proto.Data) { Content = proto.Content };

    private static IEnumerable<Proto.StateMachineLevel> ToProto(IReadOnlyList<StateMachineLevel> machines) => machines
        .Select(one => new Proto.StateMachineLevel { Name = one.Name, FeatureLevel = one.FeatureLevel == 1 ? 0 : one.FeatureLevel });

    private static IReadOnlyList<StateMachineLevel> FromProto(RepeatedField<Proto.StateMachineLevel> machines)
    {
        if (machines.Count == 0) return ValueList<StateMachineLevel>.Empty;

        RequireValidNames([.. machines.Select(machine => machine.Name)]);
        return machines.Select(machine => new StateMachineLevel(machine.Name, Math.Max(1, machine.FeatureLevel))).ToValueList();
    }

    private static void RequireValidNames(List<string> names)
    {
        if (names.Count > StateMachineLevel.MaxCount || names.Where(StateMachineLevel.IsValidName).Distinct().Count() < names.Count)
            throw new InvalidFrameException("There are too many state machines, or the name of one is invalid or repeated");
    }

    private static Proto.Timeouts ToProto(Timeouts timeouts) => new()
    {
        MinElectionTimeout = timeouts.MinElectionTimeout.Ticks,
        MaxElectionTimeout = timeouts.MaxElectionTimeout.Ticks,
        HeartbeatInterval  = timeouts.HeartbeatInterval.Ticks,
        ClockDriftBound    = timeouts.ClockDriftBound,
    };

    private static Timeouts FromProto(Proto.Timeouts? proto)
    {
        if (proto is null) throw new InvalidFrameException("The timeouts are missing");
        var timeouts = new Timeouts(
            new(proto.MinElectionTimeout), new(proto.MaxElectionTimeout), new(proto.HeartbeatInterval), proto.ClockDriftBound);
        var problems = timeouts.ApplyTo(ProtocolOptions.Default).FindProblems();
        return problems.IsEmpty ? timeouts : throw new InvalidFrameException(problems[0]);
    }

    private static int ReadLevel(int level) =>
        level >= 1 ? level : throw new InvalidFrameException($"library_level is {level}: it must be at least 1");
}
