using Orleans.Runtime;

namespace RxRaft.Orleans;

/// <summary>The reads of all providers.</summary>
internal static class OrleansQueries
{
    /// <summary>An upper bound for a page of reminders in JSON, unless a single one is larger. Well below the size of a frame.</summary>
    private const int MaxPageBytes = 512 * 1024;

    /// <summary>Returns nothing, but only when the cluster has a quorum.</summary>
    public static RaftQuery<OrleansState, bool> Ping { get; } = new("ping", _ => true);

    public static RaftQuery<OrleansState, string, Answer<SiloTable>> Silos { get; } =
        Define("silos", (OrleansState state, string clusterId) => state.GetTable(clusterId));

    public static RaftQuery<OrleansState, string, Answer<SiloRow[]>> Gateways { get; } = Define("gateways",
        (OrleansState state, string clusterId) =>
            state.GetTable(clusterId).Rows.Filter(row => row is { Status: SiloStatus.Active, ProxyPort: > 0 }).ToArray());

    public static RaftQuery<OrleansState, RowKey, Answer<ReminderRow?>> Reminder { get; } =
        Define("reminder", (OrleansState state, RowKey key) => state.Reminders.Find(key).Case as ReminderRow);

    public static RaftQuery<OrleansState, ReminderRange, Answer<ReminderPage>> Reminders { get; } =
        Define<ReminderRange, ReminderPage>("reminders", ReadPage);

    public static RaftQuery<OrleansState, RowKey, Answer<GrainRow?>> Grain { get; } =
        Define("grain", (OrleansState state, RowKey key) => state.Grains.Find(key).Case as GrainRow);

    public static RaftQuery[] All => [Ping, Silos, Gateways, Reminder, Reminders, Grain];

    private static RaftQuery<OrleansState, TArgument, Answer<T>> Define<TArgument, T>(
        string name, Func<OrleansState, TArgument, T> read) =>
        new(name, (state, argument) => new(state.Revision, read(state, argument)));

    private static ReminderPage ReadPage(OrleansState state, ReminderRange range)
    {
        var rows = new List<(RowKey, ReminderRow)>();
        var bytes = 0L;
        foreach (var (key, row) in state.Reminders.FindRangePairs(range.From, range.Until))
        {
            if (key == range.Until) break;

            bytes += 200 + 6L * (key.ServiceId.Length + key.Grain.Length + key.Name.Length);        // JSON may write \u0000
            if (bytes > MaxPageBytes && rows.Count > 0) return new(rows, Next: key);

            rows.Add((key, row));
        }

        return new(rows, Next: null);
    }
}

/// <summary>The keys from one on, up to another that is not included.</summary>
internal sealed record ReminderRange(RowKey From, RowKey Until);

/// <param name="Next">Where the next page begins; null after the last one.</param>
internal sealed record ReminderPage(List<(RowKey Key, ReminderRow Row)> Rows, RowKey? Next);
