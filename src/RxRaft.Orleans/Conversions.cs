using System.Text;
using Orleans;
using Orleans.Runtime;

namespace RxRaft.Orleans;

/// <summary>Converts between the classes of Orleans and the rows that the cluster stores.</summary>
internal static class Conversions
{
    /// <summary>A time without a kind counts as UTC, as it does in Orleans.</summary>
    public static long ToTicks(this DateTime time) => (time.Kind == DateTimeKind.Local ? time.ToUniversalTime() : time).Ticks;

    public static SiloRow ToRow(this MembershipEntry entry) => new(
        entry.SiloAddress.ToParsableString(), entry.Status,
        new((entry.SuspectTimes ?? []).Select(vote => new Suspicion(vote.Item1.ToParsableString(), vote.Item2.ToTicks()))),
        entry.ProxyPort, entry.HostName, entry.SiloName, entry.RoleName, entry.UpdateZone, entry.FaultZone,
        entry.StartTime.ToTicks(), entry.IAmAliveTime.ToTicks(), ETag: "");

    public static MembershipEntry ToEntry(this SiloRow row) => new()
    {
        SiloAddress = SiloAddress.FromParsableString(row.Address),
        Status = row.Status,
        SuspectTimes = [.. row.Suspicions.Select(vote => Tuple.Create(SiloAddress.FromParsableString(vote.Address), ToTime(vote.Time)))],
        ProxyPort = row.ProxyPort,
        HostName = row.HostName,
        SiloName = row.SiloName,
        RoleName = row.RoleName,
        UpdateZone = row.UpdateZone,
        FaultZone = row.FaultZone,
        StartTime = ToTime(row.StartTime),
        IAmAliveTime = ToTime(row.IAmAliveTime),
    };

    /// <remarks>
    /// <see cref="GrainId.ToString"/> would give different grains one key: the type may contain a slash, and both parts are any bytes.
    /// Latin-1 keeps all bytes.
    /// </remarks>
    public static RowKey ToKey(this GrainId grain, string serviceId, string name) => new(
        serviceId, grain.GetUniformHashCode(),
        $"{Uri.EscapeDataString(Encoding.Latin1.GetString(grain.Type.AsSpan()))}/{Encoding.Latin1.GetString(grain.Key.AsSpan())}", name);

    public static ReminderEntry ToEntry(this ReminderRow row, RowKey key) =>
        new() { GrainId = ToGrainId(key), ReminderName = key.Name, StartAt = ToTime(row.StartAt), Period = row.Period, ETag = row.ETag };

    private static GrainId ToGrainId(RowKey key)
    {
        var parts = key.Grain.Split('/', 2);
        var type = new GrainType(Encoding.Latin1.GetBytes(Uri.UnescapeDataString(parts[0])));
        return new(type, new IdSpan(Encoding.Latin1.GetBytes(parts[1])));
    }

    private static DateTime ToTime(long ticks) => new(ticks, DateTimeKind.Utc);
}
