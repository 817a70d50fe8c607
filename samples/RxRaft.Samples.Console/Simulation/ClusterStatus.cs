namespace RxRaft.Samples;

/// <summary>The status of a simulated cluster at one moment. Immutable, so that any thread can show it.</summary>
/// <param name="At">Simulated time since the start.</param>
/// <param name="Events">The latest events, oldest first.</param>
/// <param name="Traffic">Counters of all messages so far.</param>
/// <param name="Violation">The first violation of a Raft property; none if all of them hold.</param>
internal sealed record ClusterStatus(
    TimeSpan At, bool IsPaused, Seq<SimulatedNodeStatus> Nodes, Seq<EventLine> Events, NetworkTraffic Traffic, Option<string> Violation);
