using System.Collections.Generic;
using System.Diagnostics.Metrics;
using System.Linq;

namespace RxRaft.Hosting;

/// <summary>Gauges of the current state of a node. They are computed only when they are collected.</summary>
internal static class NodeGauges
{
    private static readonly string[] Roles = ["follower", "pre_candidate", "candidate", "leader"];

    /// <param name="getState">Returns the current state; null if the node does not run, and then the gauges have no values.</param>
    /// <param name="machineAlarms">The kinds of alarms that the state machines of the node have added.</param>
    public static void Add(Meter meter, Func<NodeState?> getState, params IEnumerable<AlarmKind> machineAlarms)
    {
        AlarmKind[] alarms = [.. AlarmKind.BuiltIn, .. machineAlarms];
        AddGauge("rxraft.term", "{term}", "Current term", state => (long)state.CurrentTerm.Value);
        AddGauge("rxraft.commit.index", "{entry}", "Index of the last entry known to be committed", state => (long)state.CommitIndex.Value);
        AddGauge("rxraft.applied.index", "{entry}", "Index of the last applied entry", state => (long)state.LastApplied.Value);
        AddSum("rxraft.entry.unapplied", "{entry}", "Entries in the log that are not applied yet", CountUnappliedEntries);
        AddSum("rxraft.backlog.size", "By", "Size of the entries that are not applied yet", state => state.Backlog);
        AddSum(
            "rxraft.proposal.pending", "{proposal}", "Unapplied entries, and forwarded or held proposals", CountPendingProposals);
        AddSum("rxraft.read.pending", "{read}", "Reads that wait for the leader or for a quorum", CountPendingReads);
        AddSum(
            "rxraft.cluster.size", "{node}", "Members of the current configuration, including learners",
            state => state.Configuration.Members.Count);

        meter.CreateObservableUpDownCounter(
            "rxraft.alarm.active", () => Measure(state => MeasureAlarms(state, alarms)), "{alarm}",
            "1 for each kind of alarm that is active, 0 for the others");
        meter.CreateObservableUpDownCounter(
            "rxraft.role", () => Measure(MeasureRole), "{node}", "1 for the current role of the node, 0 for the others");
        meter.CreateObservableGauge(
            "rxraft.state.size", () => Measure(MeasureStateSizes), "By", "Estimated memory of a state, by rxraft.state_machine");
        meter.CreateObservableGauge(
            "rxraft.state.room", () => Measure(state => StateQuota.GetRoom(state) is { } room ? [new(room)] : []), "By",
            "How much all states together can grow before commands are rejected");
        meter.CreateObservableGauge(
            "rxraft.follower.lag", () => Measure(MeasureFollowerLag), "{entry}",
            "On the leader: entries that a follower is not known to have, by rxraft.peer.id");
        meter.CreateObservableGauge(
            "rxraft.cluster.failure_tolerance", () => Measure(state => MeasureTolerance(state, tolerance => tolerance.Current)), "{node}",
            "With a leader: voters that may still fail before the cluster stops working");
        meter.CreateObservableGauge(
            "rxraft.cluster.max_failure_tolerance", () => Measure(state => MeasureTolerance(state, tolerance => tolerance.Max)), "{node}",
            "With a leader: the failure tolerance if all voters are available");

        void AddGauge(string name, string unit, string description, Func<NodeState, long> getValue) =>
            meter.CreateObservableGauge(name, () => Measure(state => [new(getValue(state))]), unit, description);

        // In OpenTelemetry, a value that can be summed over nodes is an UpDownCounter, with a name in the singular.
        void AddSum(string name, string unit, string description, Func<NodeState, long> getValue) =>
            meter.CreateObservableUpDownCounter(name, () => Measure(state => [new(getValue(state))]), unit, description);

        IEnumerable<Measurement<long>> Measure(Func<NodeState, IEnumerable<Measurement<long>>> measure) =>
            getState() is { } state ? measure(state) : [];
    }

    /// <summary>Counts the entries in the log that are not applied yet, whether committed or not.</summary>
    public static long CountUnappliedEntries(NodeState state) =>
        (long)(state.LastLog.Index.Value - state.LastApplied.Value);

    private static long CountPendingProposals(NodeState state) =>
        Math.Max(0, CountUnappliedEntries(state)) + state.ForwardedRequests.Proposals.Count
        + (state.Role is Role.Leader { Requests.Transfer.Case: PendingTransfer transfer } ? transfer.HeldProposals.Count : 0);

    private static long CountPendingReads(NodeState state)
    {
        var forwarded  = state.ForwardedRequests;
        var localReads = forwarded.ActiveReads.Count + forwarded.QueuedReads.Count
            + forwarded.ConfirmedReads.Sum(read => read.Requests.Count);
        return state.Role is Role.Leader { Requests: var leaderRequests }
            ? localReads + leaderRequests.QueuedReads.Count + leaderRequests.Reads.Sum(read => read.Requests.Count)
            : localReads;
    }

    private static IEnumerable<Measurement<long>> MeasureAlarms(NodeState state, AlarmKind[] kinds) => kinds.Select(kind =>
        new Measurement<long>(state.HasAlarm(kind) ? 1 : 0, RaftMetrics.Tag("rxraft.alarm.kind", MetricTagValues.ToSnakeCase($"{kind}"))));

    private static Seq<Measurement<long>> MeasureTolerance(NodeState state, Func<FailureTolerance, long> getValue) =>
        FailureTolerance.Of(state).Map(tolerance => new Measurement<long>(getValue(tolerance))).ToSeq();

    private static IEnumerable<Measurement<long>> MeasureStateSizes(NodeState state) => (state.Space.Sizes?.StateMachines ?? [])
        .Map(size => new Measurement<long>(size.Bytes, RaftMetrics.StateMachineTag(size.StateMachine)));

    private static IEnumerable<Measurement<long>> MeasureRole(NodeState state)
    {
        var currentRole = state.Role.Name.Replace('-', '_');
        return Roles.Select(role => new Measurement<long>(role == currentRole ? 1 : 0, RaftMetrics.Tag("rxraft.role", role)));
    }

    private static IEnumerable<Measurement<long>> MeasureFollowerLag(NodeState state) =>
        state.Role is Role.Leader leader
            ? leader.Followers.AsEnumerable().Select(follower => new Measurement<long>(
                (long)(state.LastLog.Index.Value - follower.Value.MatchIndex.Value),
                RaftMetrics.Tag("rxraft.peer.id", (long)follower.Key.Value)))
            : [];
}
