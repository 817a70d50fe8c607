using System.Collections.Generic;
using System.Diagnostics.Metrics;
using System.Linq;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using static RxRaft.Hosting.TestMetrics;

namespace RxRaft.Hosting;

public sealed class TransportMetricsTests
{
    [Fact]
    public void Each_instrument_shows_its_own_counter()
    {
        using var meter = new Meter("transport metrics");
        var counters = new TransportCounters(
            1, 2, 3, 4, 5, 6, 7, 8,
            new ValueDictionary<ConnectionRejectionReason, long>(
                [(ConnectionRejectionReason.UnknownNode, 9L), (ConnectionRejectionReason.TooManyHandshakes, 10L)]));
        var queueSizes = NodeMap.Of((new NodeId(2), new SendQueueSize(11, 12)), (new NodeId(3), new SendQueueSize(13, 14)));
        TransportMetrics.Add(meter, () => counters, () => [.. queueSizes.ToValueDictionary()]);

        Assert.Equal("network.io.direction=receive 3, network.io.direction=transmit 1", Format(meter, "rxraft.transport.messages"));
        Assert.Equal("network.io.direction=receive 4, network.io.direction=transmit 2", Format(meter, "rxraft.transport.io"));
        Assert.Equal("5", Format(meter, "rxraft.transport.message.dropped"));
        Assert.Equal("6", Format(meter, "rxraft.transport.message.skipped"));
        Assert.Equal("7", Format(meter, "rxraft.transport.connection.established"));
        Assert.Equal("8", Format(meter, "rxraft.transport.connection.failed"));
        Assert.Equal(
            ["rxraft.rejection.reason=too_many_handshakes 10", "rxraft.rejection.reason=unknown_node 9"],
            Format(meter, "rxraft.transport.connection.rejected").Split(", ").Where(total => total is not [.., ' ', '0']));
        Assert.Equal("rxraft.peer.id=2 11, rxraft.peer.id=3 13", Format(meter, "rxraft.transport.queue.length"));
        Assert.Equal("rxraft.peer.id=2 12, rxraft.peer.id=3 14", Format(meter, "rxraft.transport.queue.size"));
    }

    [Fact]
    public async Task Messages_of_a_cluster_are_counted_in_both_directions()
    {
        await using var hosts = await HostCluster.StartNew(3, (builder, raft) => builder.Services.AddRaft(raft));
        var leader = await hosts.WaitForLeader();

        Assert.All(["rxraft.transport.io", "rxraft.transport.messages"], instrument =>
        {
            var totals = Observe(hosts, instrument, leader);
            Assert.Equal(["receive", "transmit"], totals.Select(total => total.Tags["network.io.direction"]).Order());
            Assert.All(totals, total => Assert.True(total.Value > 0));
        });

        Assert.True(Assert.Single(Observe(hosts, "rxraft.transport.connection.established", leader)).Value >= 2);
        Assert.All(
            ["rxraft.transport.message.dropped", "rxraft.transport.message.skipped", "rxraft.transport.connection.failed"],
            instrument => Assert.Single(Observe(hosts, instrument, leader)));
    }

    [Fact]
    public async Task Queued_messages_are_shown_for_each_peer_until_the_node_stops()
    {
        await using var hosts = HostCluster.Create(3, (builder, raft) => builder.Services.AddRaft(raft));
        await hosts.First.StartAsync();                             // the other hosts never start, so that messages to them wait

        await hosts.GetNode().Transitions
            .FirstAsync(_ => hosts.GetService<TcpTransport>().SendQueueSizes.Values.All(queue => queue.Messages > 0))
            .Timeout(MaxWait).ToTask(ContinuationScheduler);

        Assert.Equal(["2 1", "3 1"], GetQueues("rxraft.transport.queue.length"));
        Assert.Equal(["2 0", "3 0"], GetQueues("rxraft.transport.queue.size"));
        await hosts.First.StopAsync();
        Assert.Empty(GetQueues("rxraft.transport.queue.length"));

        IEnumerable<string> GetQueues(string instrument) =>
            Observe(hosts, instrument, new NodeId(1)).Select(queue => $"{queue.Tags["rxraft.peer.id"]} {queue.Value}").Order();
    }
}
