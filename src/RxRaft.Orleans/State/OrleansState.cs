using Google.Protobuf;
using LanguageExt;
using Orleans;
using Orleans.Runtime;

namespace RxRaft.Orleans;

/// <summary>All that the cluster stores. These types are the format on disk, so they contain no class of Orleans.</summary>
/// <param name="Revision">The number of commands that have succeeded. Each ETag is a revision, so no ETag is used twice.</param>
internal sealed record OrleansState(
    ulong Revision, Arr<SiloTable> Tables, Map<RowKey, ReminderRow> Reminders, Map<RowKey, GrainRow> Grains)
{
    public SiloTable GetTable(string clusterId) =>
        Tables.FirstOrDefault(table => table.ClusterId == clusterId) ?? new(clusterId, Version: 0, ETag: "0", default);
}

/// <summary>The membership table of one Orleans cluster.</summary>
internal sealed record SiloTable(string ClusterId, int Version, string ETag, Arr<SiloRow> Rows)
{
    public SiloRow? Find(string address) => Rows.FirstOrDefault(row => row.Address == address);
}

/// <summary>A <see cref="MembershipEntry"/>.</summary>
/// <param name="Address">As <see cref="SiloAddress.ToParsableString"/> writes it.</param>
/// <param name="StartTime">In ticks of UTC, like all times here. JSON would convert a date with the time zone of each node.</param>
internal sealed record SiloRow(
    string Address, SiloStatus Status, Arr<Suspicion> Suspicions, int ProxyPort, string HostName, string SiloName, string? RoleName,
    int UpdateZone, int FaultZone, long StartTime, long IAmAliveTime, string ETag)
{
    /// <summary>The id of the node in the process of the silo; null if it has none. Only an insert sets it.</summary>
    public ulong? Node { get; init; }

    public long GetLastUpdate() => Suspicions.Fold(Math.Max(StartTime, IAmAliveTime), (last, vote) => Math.Max(last, vote.Time));
}

/// <summary>The vote of a silo that another one is dead.</summary>
internal sealed record Suspicion(string Address, long Time);

internal sealed record ReminderRow(long StartAt, TimeSpan Period, string ETag);

internal sealed record GrainRow(ByteString Data, string ETag);

/// <summary>The key of a reminder or of a grain's state. Ordered like the ring by which Orleans assigns reminders to silos.</summary>
/// <param name="Hash">The grain's place on that ring.</param>
internal readonly record struct RowKey(string ServiceId, uint Hash, string Grain, string Name) : IComparable<RowKey>
{
    /// <summary>Compares ordinally, because the culture differs between nodes.</summary>
    public int CompareTo(RowKey other) =>
        string.CompareOrdinal(ServiceId, other.ServiceId) is not 0 and var service ? service
        : Hash != other.Hash ? Hash.CompareTo(other.Hash)
        : string.CompareOrdinal(Grain, other.Grain) is not 0 and var grain ? grain
        : string.CompareOrdinal(Name, other.Name);
}

/// <summary>The result of a command or query, with the revision after it.</summary>
internal sealed record Answer<T>(ulong Revision, T Value);
