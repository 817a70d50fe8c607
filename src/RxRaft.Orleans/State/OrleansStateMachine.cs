using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Google.Protobuf;
using Orleans.Runtime;
using static RxRaft.Orleans.OrleansCommand;

namespace RxRaft.Orleans;

/// <summary>Applies the writes of all providers. A result says if the command has succeeded; its revision is then the new ETag.</summary>
internal sealed class OrleansStateMachine() : RaftStateMachine<OrleansState>(Json)
{
    /// <summary>
    /// Orleans removes dead silos itself, unless that is turned off. But it must read the table first, which must fit into a frame.
    /// </summary>
    public const int MaxDeadSilos = 1_000;

    public static JsonSerializerOptions Json { get; } = new() { Converters = { new ByteStringConverter() } };

    public static OrleansStateMachine Instance { get; } = new();

    public override string Name => "orleans";

    public override IEnumerable<RaftQuery> Queries => OrleansQueries.All;

    public override OrleansState InitialState => new(0, default, default, default);

    // Without its membership, no silo could run the code that clears a grain.
    public override bool FreesMemory(ICommand<OrleansState> command) =>
        command is not (OrleansCommand.WriteReminder or OrleansCommand.WriteGrain { Data: not null });

    public static string ToETag(ulong revision) => revision.ToString(CultureInfo.InvariantCulture);

    public static (OrleansState State, Answer<bool> Result) ApplyCommand(OrleansState state, OrleansCommand command)
    {
        var revision = state.Revision + 1;
        return TryApply(state, command, ToETag(revision)) is { } changed
            ? (changed with { Revision = revision }, new(revision, true))
            : (state, new(state.Revision, false));
    }

    /// <summary>
    /// Removes all silos, and so the gateways. New silos would otherwise join those of the old cluster, which may still run elsewhere.
    /// </summary>
    public override OrleansState ApplyRestore(OrleansState state, bool isClone, ApplyContext context) =>
        state.Tables.Fold(state, (current, table) => ApplyCommand(current, new RemoveAllSilos(table.ClusterId)).State);

    public override IEnumerable<StateTable> Describe(OrleansState state, DateTimeOffset now) =>
        [DescribeSilos(state), DescribeSizes(state)];

    /// <summary>Dead silos come last, because there may be a thousand.</summary>
    private static StateTable DescribeSilos(OrleansState state) => new(
        "silos", ["cluster", "name", "address", "status", "node", "last heartbeat"],
        from table in state.Tables.ToList()
        from row in table.Rows.ToList()
        orderby row.Status == SiloStatus.Dead, table.ClusterId, row.SiloName
        let node = row.Node is { } id ? $"{new NodeId(id)}" : ""
        let heartbeat = new DateTime(row.IAmAliveTime, DateTimeKind.Utc).ToString("u", CultureInfo.InvariantCulture)
        select new[] { table.ClusterId, row.SiloName, row.Address, $"{row.Status}", node, heartbeat });

    private static StateTable DescribeSizes(OrleansState state) =>
        new("sizes", ["table", "rows"], [["reminders", $"{state.Reminders.Count}"], ["grain states", $"{state.Grains.Count}"]]);

    private static OrleansState? TryApply(OrleansState state, OrleansCommand command, string eTag) => command switch
    {
        WriteSilo write => ChangeTable(state, write.ClusterId, table => WriteRow(table, write, eTag)),
        ReportAlive(var cluster, var address, var time) => ChangeTable(state, cluster, table => table.Find(address) is { } row
            ? SetRow(table, row with { IAmAliveTime = Math.Max(row.IAmAliveTime, time) })
            : null),
        RemoveDeadSilos(var cluster, var before) => ChangeTable(state, cluster, table =>
            table with { Rows = table.Rows.Filter(row => row.Status != SiloStatus.Dead || row.GetLastUpdate() >= before) }),

        // Silos ignore a table with a lower version. With a higher one, those that still run see that they are no members, and stop.
        RemoveAllSilos(var cluster) => ChangeTable(state, cluster, table =>
            table.Rows.IsEmpty ? null : new(cluster, table.Version + 1, eTag, default)),

        WriteReminder(var key, var startAt, var period) =>
            state with { Reminders = state.Reminders.AddOrUpdate(key, new ReminderRow(startAt, period, eTag)) },
        RemoveReminder(var key, var expected) =>
            state.Reminders.Find(key).Exists(row => row.ETag == expected) ? state with { Reminders = state.Reminders.Remove(key) } : null,
        RemoveAllReminders(var service) =>
            state with { Reminders = state.Reminders.RemoveRange(state.Reminders.Keys.Where(key => key.ServiceId == service)) },

        WriteGrain(var key, var data, var expected) => (state.Grains.Find(key).Case as GrainRow)?.ETag == expected
            ? state with { Grains = data is null ? state.Grains.Remove(key) : state.Grains.AddOrUpdate(key, new GrainRow(data, eTag)) }
            : null,
    };

    private static OrleansState? ChangeTable(OrleansState state, string clusterId, Func<SiloTable, SiloTable?> change) =>
        change(state.GetTable(clusterId)) is { } changed
            ? state with { Tables = state.Tables.Filter(table => table.ClusterId != clusterId).Add(changed) }
            : null;

    private static SiloTable? WriteRow(SiloTable table, WriteSilo write, string eTag)
    {
        var stored = table.Find(write.Row.Address);
        if (write.TableETag != table.ETag || write.RowETag != stored?.ETag || write.Version < table.Version) return null;

        // The writer may have read the row before the latest heartbeat.
        var heartbeat = Math.Max(write.Row.IAmAliveTime, stored?.IAmAliveTime ?? 0);
        var row = write.Row with { ETag = eTag, IAmAliveTime = heartbeat, Node = (stored ?? write.Row).Node };
        return RemoveExcessDeadSilo(SetRow(table, row)) with { Version = write.Version, ETag = eTag };
    }

    private static SiloTable SetRow(SiloTable table, SiloRow row) =>
        table with { Rows = table.Rows.Filter(other => other.Address != row.Address).Add(row) };

    private static SiloTable RemoveExcessDeadSilo(SiloTable table) =>
        table.Rows.Filter(row => row.Status == SiloStatus.Dead) is { Count: > MaxDeadSilos } dead
        && dead.MinBy(row => row.GetLastUpdate()) is { } oldest
            ? table with { Rows = table.Rows.Filter(row => row.Address != oldest.Address) }
            : table;

    private sealed class ByteStringConverter : JsonConverter<ByteString>
    {
        public override ByteString Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            UnsafeByteOperations.UnsafeWrap(reader.GetBytesFromBase64());

        public override void Write(Utf8JsonWriter writer, ByteString value, JsonSerializerOptions options) =>
            writer.WriteBase64StringValue(value.Span);
    }
}
