using System.Collections.Generic;
using System.Diagnostics.Metrics;
using System.Linq;
using System.Threading;

namespace RxRaft.Hosting;

/// <summary>The metrics of one node. They follow the conventions of OpenTelemetry.</summary>
/// <remarks>Gauges and totals are read only when they are collected, and cost nothing before.</remarks>
internal sealed class RaftMetrics
{
    /// <summary>Name of the meter and of the activity source.</summary>
    public const string MeterName = "RxRaft";

    private static readonly InstrumentAdvice<double> DurationBuckets = new()
    {
        HistogramBucketBoundaries =
            [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10],
    };

    private readonly AttributeCounter preVotes, elections, proposals, reads;
    private readonly Histogram<double> proposalDuration, readDuration;
    private long electionsWon;

    /// <param name="getState">Returns the current state of the node; null if it does not run.</param>
    /// <param name="transport">The source of the transport metrics, unless it is simulated.</param>
    /// <param name="measureOutboxes">The source of the outbox metrics.</param>
    /// <param name="getQueries">The source of the metrics of observed queries.</param>
    /// <param name="machineAlarms">The kinds of alarms that state machines have added.</param>
    /// <param name="getFeeds">Returns the number of subscribers of each feed.</param>
    /// <param name="getOldestKeys">Returns the age of the oldest idempotency key of each state machine that has keys.</param>
    public RaftMetrics(
        IMeterFactory meterFactory, ResolvedRaftOptions options, Func<NodeState?> getState, ITransport transport,
        Func<IEnumerable<OutboxMeasurement>>? measureOutboxes = null,
        Func<IEnumerable<(string MachineName, string Query, QueryCounters Counters)>>? getQueries = null,
        IEnumerable<AlarmKind>? machineAlarms = null, Func<IEnumerable<(string MachineName, int Subscribers)>>? getFeeds = null,
        Func<IEnumerable<(string MachineName, TimeSpan Age)>>? getOldestKeys = null)
    {
        var meter = meterFactory.Create(new MeterOptions(MeterName)
        {
            Tags = [new("rxraft.cluster.name", options.Cluster.Name), new("rxraft.node.id", (long)options.NodeId.Value)],
        });

        preVotes             = new(meter, "rxraft.pre_votes", "{pre_vote}", "Pre-votes started, by reason",
            ("rxraft.election.reason", MetricTagValues.CampaignReasons));
        elections            = new(meter, "rxraft.elections", "{election}", "Elections started, by reason",
            ("rxraft.election.reason", [.. MetricTagValues.CampaignReasons, MetricTagValues.Transfer]));
        proposals            = new(meter, "rxraft.proposals", "{proposal}", "Proposals at this node, by outcome",
            ("rxraft.proposal.outcome", MetricTagValues.Outcomes));
        proposalDuration     = meter.CreateHistogram(
            "rxraft.proposal.duration", "s", "Time of a proposal with all its attempts, by rxraft.proposal.outcome",
            tags: null, DurationBuckets);
        reads                = new(meter, "rxraft.reads", "{read}", "Linearizable reads at this node, also of remote clients, by outcome",
            ("rxraft.read.outcome", MetricTagValues.ReadOutcomes));
        readDuration         = meter.CreateHistogram(
            "rxraft.read.duration", "s", "Time of a linearizable read, or of a batch of remote ones, by rxraft.read.outcome",
            tags: null, DurationBuckets);
        RoundTrips           = new(meter.CreateHistogram(
            "rxraft.peer.round_trip.duration", "s",
            "On the leader: time from a heartbeat to its answer, which may wait for a write of the follower, by rxraft.peer.id",
            tags: null, DurationBuckets));
        StorageWriteDuration = meter.CreateHistogram(
            "rxraft.storage.write.duration", "s", "Time until a write to the storage is durable", tags: null, DurationBuckets);

        meter.CreateObservableCounter(
            "rxraft.election.wins", () => Interlocked.Read(ref electionsWon), "{election}", "Elections won by this node");
        NodeGauges.Add(meter, getState, machineAlarms ?? []);
        OutboxMetrics.Add(meter, () => getState() is null || measureOutboxes is null ? [] : measureOutboxes());
        QueryMetrics.Add(meter, () => getState() is null || getQueries is null ? [] : getQueries());
        meter.CreateObservableUpDownCounter(
            "rxraft.feed.subscriber.count", MeasureFeeds, "{subscriber}",
            "Local and remote subscribers at this node, by rxraft.state_machine");
        meter.CreateObservableGauge(
            "rxraft.idempotency.oldest_key.age", MeasureOldestKeys, "s",
            "Age of the oldest idempotency key, by rxraft.state_machine. A retry within this time gets the first result");
        meter.CreateObservableGauge(
            "rxraft.backup.lag", () => getState() is null ? [] : BackupLag.Measure(), "s",
            "Age of the last point that a continuous backup has reported to this node as saved. Use the minimum of all nodes");
        if (transport is TcpTransport tcp) AddConnectionMetrics(meter, tcp, getState);

        IEnumerable<Measurement<long>> MeasureFeeds() =>
            from feed in getState() is null || getFeeds is null ? [] : getFeeds()
            select new Measurement<long>(feed.Subscribers, StateMachineTag(feed.MachineName));

        IEnumerable<Measurement<double>> MeasureOldestKeys() =>
            from key in getState() is null || getOldestKeys is null ? [] : getOldestKeys()
            select new Measurement<double>(key.Age.TotalSeconds, StateMachineTag(key.MachineName));
    }

    private static void AddConnectionMetrics(Meter meter, TcpTransport transport, Func<NodeState?> getState)
    {
        meter.CreateObservableGauge(
            "rxraft.certificate.time_left", MeasureCertificate, "s", "Time until the certificate of this node or its authority expires");
        meter.CreateObservableUpDownCounter(
            "rxraft.client.connection.count", () => (long)transport.Clients.Count, "{connection}", "Remote clients that are connected");
        TransportMetrics.Add(meter, () => transport.Counters, () => getState() is null ? [] : [.. transport.SendQueueSizes]);

        IEnumerable<Measurement<double>> MeasureCertificate() =>
            transport.CertificateExpiry - DateTimeOffset.UtcNow is { } timeLeft ? [new(timeLeft.TotalSeconds)] : [];
    }

    /// <summary>Durations of writes to the storage, in seconds.</summary>
    public Histogram<double> StorageWriteDuration { get; }

    /// <summary>Whether any listener collects the metrics of proposals.</summary>
    public bool MeasuresProposals => proposalDuration.Enabled || proposals.IsEnabled;

    /// <summary>Whether any listener collects the metrics of reads.</summary>
    public bool MeasuresReads => readDuration.Enabled || reads.IsEnabled;

    public PeerRoundTrips RoundTrips { get; }

    public BackupLag BackupLag { get; } = new();

    public void CountPreVote(string reason) => preVotes.Increment(reason);

    public void CountElection(string reason) => elections.Increment(reason);

    public void CountElectionWon() => Interlocked.Increment(ref electionsWon);

    public void RecordProposal(string outcome, TimeSpan duration)
    {
        proposals.Increment(outcome);
        ExceptionSafeTelemetry.Invoke(() => proposalDuration.Record(duration.TotalSeconds, Tag("rxraft.proposal.outcome", outcome)));
    }

    public void RecordReads(string outcome, int count, TimeSpan duration)
    {
        reads.Increment(outcome, count);
        ExceptionSafeTelemetry.Invoke(() => readDuration.Record(duration.TotalSeconds, Tag("rxraft.read.outcome", outcome)));
    }

    public static KeyValuePair<string, object?> Tag(string name, object value) => new(name, value);

    public static KeyValuePair<string, object?> StateMachineTag(string name) =>
        Tag("rxraft.state_machine", ClientPermissions.GetName(name));
}
