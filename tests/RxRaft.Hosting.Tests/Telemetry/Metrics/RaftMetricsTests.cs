using System.Collections.Generic;
using System.Diagnostics.Metrics;
using System.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using static RxRaft.Hosting.TestMetrics;

namespace RxRaft.Hosting;

[Collection(WholeProcessCollection.Name)]
public sealed class RaftMetricsTests
{
    [Fact]
    public async Task Proposals_are_counted_and_timed_by_outcome()
    {
        await using var hosts = await HostCluster.StartNew(1, ListNodes.Register);
        var node      = hosts.GetListNode();
        var counts    = Collect<long>(hosts, "rxraft.proposals");
        var durations = Collect<double>(hosts, "rxraft.proposal.duration");
        var tooLong   = new string('x', 2 << 20);

        await node.ProposeAsync("a").WaitAsync(MaxWait);
        await node.TryProposeAsync("b").WaitAsync(MaxWait);
        await Assert.ThrowsAsync<ArgumentException>(() => node.ProposeAsync(ListStateMachine.UnserializableCommand));
        await Assert.ThrowsAsync<RaftRequestException>(() => node.ProposeAsync(tooLong).WaitAsync(MaxWait));
        Assert.IsType<RequestOutcome<int>.Rejected>(await node.TryProposeAsync(tooLong).WaitAsync(MaxWait));

        string[] outcomes = ["applied", "applied", "failed", "rejected", "rejected"];
        Assert.Equal(outcomes, GetEvents(counts).Order());
        Assert.Equal(outcomes, durations.GetMeasurementSnapshot().Select(duration => duration.Tags["rxraft.proposal.outcome"]));
        Assert.All(durations.GetMeasurementSnapshot().Take(2), duration => Assert.InRange(duration.Value, double.Epsilon, 60));
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Elections_and_pre_votes_are_counted_by_reason()
    {
        await using var hosts = HostCluster.Create(3, (builder, raft) => builder.Services.AddRaft(raft));
        var elections = hosts.Ids.Select(id => Collect<long>(hosts, "rxraft.elections", id)).ToList();
        var won       = hosts.Ids.Select(id => Collect<long>(hosts, "rxraft.election.wins", id)).ToList();
        var preVotes  = hosts.Ids.Select(id => Collect<long>(hosts, "rxraft.pre_votes", id)).ToList();
        foreach (var id in hosts.Ids) await hosts.GetHost(id).StartAsync();

        var leader = await hosts.WaitForLeader();
        Assert.Contains(GetReasons(elections), reason => reason is "no_leader" or "undecided");
        Assert.DoesNotContain("transfer", GetReasons(elections));

        await hosts.GetHost(leader).StopAsync();
        await hosts.WaitForLeader(leader);
        Assert.Single(GetReasons(elections), "transfer");
        Assert.Equal(2, won.Sum(node => GetEvents(node).Count()));
        Assert.Contains(GetReasons(preVotes), reason => reason is "no_leader");
        Assert.DoesNotContain("leader_timeout", GetReasons(preVotes));
    }

    [Theory]
    [InlineData(true, "leader_timeout")]
    [InlineData(false, "connection_refused")]
    [Trait(Category.Name, Category.Slow)]
    public async Task Pre_vote_after_the_loss_of_a_leader_names_the_reason(bool isSilent, string reason)
    {
        await using var hosts = HostCluster.Create(
            3, (builder, raft) => builder.Services.AddRaft(raft), "TransferLeadershipOnShutdown=false");
        var preVotes = hosts.Ids.Select(id => Collect<long>(hosts, "rxraft.pre_votes", id)).ToList();
        foreach (var id in hosts.Ids) await hosts.GetHost(id).StartAsync();
        var leader = await hosts.WaitForLeader();

        if (isSilent)
            foreach (var id in hosts.Ids) hosts.GetService<TcpTransport>(id).RemovePeer(leader);
        await hosts.GetHost(leader).StopAsync();
        await hosts.WaitForLeader(leader);

        Assert.Contains(reason, GetReasons(preVotes));
    }

    [Fact]
    public async Task Writes_to_the_storage_are_timed()
    {
        await using var hosts = HostCluster.Create(1, (builder, raft) => builder.Services.AddRaft(raft));
        var durations = Collect<double>(hosts, "rxraft.storage.write.duration");
        await hosts.First.StartAsync();

        await durations.WaitForMeasurementsAsync(2, MaxWait);            // the vote and the first entry

        Assert.All(durations.GetMeasurementSnapshot(), duration => Assert.InRange(duration.Value, 0, 60));
    }

    [Fact]
    public async Task All_instruments_name_the_cluster_and_the_node()
    {
        var meterTags = new System.Collections.Generic.HashSet<string>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Name != "RxRaft") return;
            meterTags.Add(string.Join(", ", (instrument.Meter.Tags ?? []).Select(tag => $"{tag.Key} {tag.Value}")));
        };
        listener.Start();
        await using var hosts = await HostCluster.StartNew(1, (builder, raft) => builder.Services.AddRaft(raft));

        Assert.Equal("rxraft.cluster.name test, rxraft.node.id 1", Assert.Single(meterTags));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Counters_are_0_for_every_attribute_value_before_their_first_event(bool listenerStartsFirst)
    {
        string[] names = ["elections", "election.wins", "pre_votes", "proposals", "transport.connection.rejected"];
        await using var hosts = HostCluster.Create(3, (builder, raft) => builder.Services.AddRaft(raft));
        if (!listenerStartsFirst) await hosts.First.StartAsync();                   // alone, it waits for the bootstrap
        var collectors = names.Select(name => Collect<long>(hosts, $"rxraft.{name}")).ToList();
        if (listenerStartsFirst) await hosts.First.StartAsync();

        collectors.ForEach(collector => collector.RecordObservableInstruments());

        Assert.Equal(
            [5, 1, 4, 11, Enum.GetValues<ConnectionRejectionReason>().Length],
            collectors.Select(collector => collector.GetMeasurementSnapshot().Count(total => total.Value == 0)));
    }

    [Fact]
    public async Task Election_before_the_start_of_the_listener_is_counted()
    {
        await using var hosts = HostCluster.Create(1, ListNodes.Register);
        await hosts.StartFirstAndPropose();

        Assert.NotEmpty(GetEvents(Collect<long>(hosts, "rxraft.election.wins")));
    }

    [Fact]
    public async Task Instruments_follow_the_conventions_of_OpenTelemetry()
    {
        await using var hosts = await HostCluster.StartNew(1, (builder, raft) => builder.Services.AddRaft(raft));
        var all = new List<Instrument>();
        using (var listener = new MeterListener { InstrumentPublished = (instrument, _) => all.Add(instrument) }) listener.Start();
        all.RemoveAll(instrument => instrument.Meter.Name != "RxRaft");

        Assert.NotEmpty(all);
        Assert.All(all, instrument =>
        {
            Assert.Matches(@"^rxraft(\.[a-z]+(_[a-z]+)*)+$", instrument.Name);
            Assert.DoesNotMatch(@"s\.|bytes|seconds|total", instrument.Name);       // no plural namespace, no unit in the name
            Assert.DoesNotContain(all, other => other.Name.StartsWith($"{instrument.Name}.", StringComparison.Ordinal));
            Assert.Matches(@"^(s|By|\{[a-z_]*[^s]\})$", instrument.Unit);           // the unit 1 is for ratios
            if (instrument is not ObservableCounter<long>) Assert.DoesNotMatch("s$", instrument.Name);

            // The default buckets of OpenTelemetry are for milliseconds.
            if (instrument is Histogram<double> seconds) Assert.Contains(0.001, seconds.Advice!.HistogramBucketBoundaries!);
        });
    }

    private static IEnumerable<object?> GetReasons(IEnumerable<MetricCollector<long>> collectors) => [.. collectors.SelectMany(GetEvents)];

    /// <summary>Returns the value of a counter's attribute once for each counted event.</summary>
    private static IEnumerable<object?> GetEvents(MetricCollector<long> counter)
    {
        counter.RecordObservableInstruments();
        return counter.GetMeasurementSnapshot(clear: true)
            .SelectMany(total => Enumerable.Repeat(total.Tags.Values.SingleOrDefault(), (int)total.Value));
    }
}
