using System.Globalization;
using Orleans.Runtime;

namespace RxRaft.Orleans;

/// <summary>The tables of Orleans as a part of a cluster.</summary>
internal static class OrleansPart
{
    public static RaftPart<OrleansState, OrleansCommand, Answer<bool>> Definition { get; } =
        new("orleans", new OrleansStateMachine(), OrleansQueries.All)
        {
            Describe = (state, _) => [DescribeSilos(state), DescribeSizes(state)],
        };

    /// <summary>Dead silos come last, because there may be a thousand.</summary>
    private static PartTable DescribeSilos(OrleansState state) => new(
        "silos", ["cluster", "name", "address", "status", "node", "last heartbeat"],
        from table in state.Tables.ToList()
        from row in table.Rows.ToList()
        orderby row.Status == SiloStatus.Dead, table.ClusterId, row.SiloName
        let node = row.Node is { } id ? $"{new NodeId(id)}" : ""
        let heartbeat = new DateTime(row.IAmAliveTime, DateTimeKind.Utc).ToString("u", CultureInfo.InvariantCulture)
        select new[] { table.ClusterId, row.SiloName, row.Address, $"{row.Status}", node, heartbeat });

    private static PartTable DescribeSizes(OrleansState state) =>
        new("sizes", ["table", "rows"], [["reminders", $"{state.Reminders.Count}"], ["grain states", $"{state.Grains.Count}"]]);
}
