using System.Collections.Generic;
using System.Diagnostics.Metrics;
using System.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using static RxRaft.Hosting.TestMetrics;

namespace RxRaft.Hosting;

public sealed class RaftMetricsTests
{
    [Fact]
    public async Task Proposals_are_counted_and_timed_by_outcome()
    {
        await using var hosts = await TestHosts.Start(1, (builder, raft) => builder.Services.AddRaft(raft, ListStateMachine.Instance));
        var node      = hosts.GetNode();
        var counts    = Collect<long>(hosts, "rxraft.proposals");
        var durations = Collect<double>(hosts, "rxraft.proposal.duration");
        var tooLong   = new string('x', 2 << 20);

        await node.ProposeAsync("a").WaitAsync(TestHosts.MaxWait);
        await node.TryProposeAsync("b").WaitAsync(TestHosts.MaxWait);
        await Assert.ThrowsAsync<InvalidOperationException>(() => node.ProposeAsync(ListStateMachine.UnserializableCommand));
        await Assert.ThrowsAsync<RaftRequestException>(() => node.ProposeAsync(tooLong).WaitAsync(TestHosts.MaxWait));
        Assert.IsType<RequestOutcome<int>.Rejected>(await node.TryProposeAsync(tooLong).WaitAsync(TestHosts.MaxWait));

        string[] outcomes = ["applied", "applied", "failed", "rejected", "rejected"];
        Assert.Equal(outcomes, counts.GetMeasurementSnapshot().Select(count => count.Tags["rxraft.outcome"]));
        Assert.Equal(outcomes, durations.GetMeasurementSnapshot().Select(duration => duration.Tags["rxraft.outcome"]));
        Assert.All(durations.GetMeasurementSnapshot().Take(2), duration => Assert.InRange(duration.Value, double.Epsilon, 60));
    }

    [Fact]
    public async Task Elections_and_pre_votes_are_counted_by_reason()
    {
        await using var hosts = TestHosts.Create(3, (builder, raft) => builder.Services.AddRaft(raft));
        var elections = hosts.Ids.Select(id => Collect<long>(hosts, "rxraft.elections", id)).ToList();
        var won       = hosts.Ids.Select(id => Collect<long>(hosts, "rxraft.elections.won", id)).ToList();
        var preVotes  = hosts.Ids.Select(id => Collect<long>(hosts, "rxraft.pre_votes", id)).ToList();
        foreach (var id in hosts.Ids) await hosts[id].StartAsync();

        var leader = await hosts.WaitForLeader();
        Assert.Contains(GetReasons(elections), reason => reason is "no_leader" or "undecided");
        Assert.DoesNotContain("transfer", GetReasons(elections));

        await hosts[leader].StopAsync();
        await hosts.WaitForLeader(leader);
        Assert.Single(GetReasons(elections), "transfer");
        Assert.Equal(2, won.Sum(node => node.GetMeasurementSnapshot().Count));
        Assert.Contains(GetReasons(preVotes), reason => reason is "no_leader");
        Assert.DoesNotContain("leader_timeout", GetReasons(preVotes));
    }

    [Theory]
    [InlineData(true, "leader_timeout")]
    [InlineData(false, "connection_refused")]
    public async Task Pre_vote_after_the_loss_of_a_leader_names_the_reason(bool isSilent, string reason)
    {
        await using var hosts = TestHosts.Create(
            3, (builder, raft) => builder.Services.AddRaft(raft), ("TransferLeadershipOnShutdown", "false"));
        var preVotes = hosts.Ids.Select(id => Collect<long>(hosts, "rxraft.pre_votes", id)).ToList();
        foreach (var id in hosts.Ids) await hosts[id].StartAsync();
        var leader = await hosts.WaitForLeader();

        if (isSilent)
            foreach (var id in hosts.Ids) hosts.GetService<TcpTransport>(id).RemovePeer(leader);
        await hosts[leader].StopAsync();
        await hosts.WaitForLeader(leader);

        Assert.Contains(reason, GetReasons(preVotes));
    }

    [Fact]
    public async Task Writes_to_the_storage_are_timed()
    {
        await using var hosts = TestHosts.Create(1, (builder, raft) => builder.Services.AddRaft(raft));
        var durations = Collect<double>(hosts, "rxraft.storage.write.duration");
        await hosts.First.StartAsync();

        await durations.WaitForMeasurementsAsync(2, TestHosts.MaxWait);            // the vote and the first entry

        Assert.All(durations.GetMeasurementSnapshot(), duration => Assert.InRange(duration.Value, 0, 60));
    }

    [Fact]
    public async Task README_lists_exactly_the_existing_instruments_with_their_units()
    {
        var instruments = new SortedSet<string>(StringComparer.Ordinal);
        var meterTags   = new System.Collections.Generic.HashSet<string>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Name != "RxRaft") return;
            instruments.Add($"`{instrument.Name}` | {instrument.Unit}");
            meterTags.Add(string.Join(", ", (instrument.Meter.Tags ?? []).Select(tag => $"{tag.Key} {tag.Value}")));
        };
        listener.Start();
        await using var hosts = await TestHosts.Start(1, (builder, raft) => builder.Services.AddRaft(raft));

        Assert.Equal(instruments, Readme.Instruments());
        Assert.Equal("rxraft.cluster test, rxraft.node 1", Assert.Single(meterTags));
    }

    private static IEnumerable<object?> GetReasons(IEnumerable<MetricCollector<long>> collectors) =>
        collectors.SelectMany(collector => collector.GetMeasurementSnapshot()).Select(count => count.Tags["rxraft.reason"]);
}
