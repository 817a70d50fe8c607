namespace RxRaft.Testing;

/// <summary>A schedule: the events of a simulation in order. It can be replayed completely or in part.</summary>
/// <param name="Nodes">The nodes of the cluster.</param>
/// <param name="ClockRates">For each node, the speed of its clock relative to virtual time.</param>
/// <param name="Seed">The seed of the original run.</param>
/// <param name="Events">The events, ordered by time.</param>
internal sealed record RecordedRun(
    Seq<NodeId> Nodes, Map<Ascending<NodeId>, NodeId, double> ClockRates, ulong Seed, Seq<ScheduleEvent> Events)
{
    /// <summary>The first start of each node in the original run, even if <see cref="Events"/> no longer contains it.</summary>
    public Map<Ascending<NodeId>, NodeId, ScheduleEvent.NodeStart> FirstStarts { get; init; } = [];
}
