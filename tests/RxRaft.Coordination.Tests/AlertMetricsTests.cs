using System.Collections.Generic;
using System.Diagnostics.Metrics;
using System.IO;
using System.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;

namespace RxRaft.Coordination;

/// <summary>What alerts rely on: a counter has a 0 before its first event, and a sum over all processes has each event once.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class AlertMetricsTests : JobScenario
{
    private const string Occurrences = "rxraft.jobs.occurrences";

    [Fact]
    public void Group_reports_0_before_its_first_failure()
    {
        var failure = new TaskCompletionSource();
        Fleet.Behave = _ => failure.Task.IsCompleted ? null : failure.Task;
        var client = Fleet.Add("a", partitions: 1);
        var meters = Cluster.Invoke(client, services => services.GetRequiredService<IMeterFactory>());
        Assert.Equal([0], Scrape(meters, "rxraft.workers.failures"));

        Cluster.Invoke(client, _ => failure.SetException(new IOException()));
        Fleet.Advance(5);

        Assert.Equal([1], Scrape(meters, "rxraft.workers.failures"));
    }

    [Fact]
    public void Each_occurrence_is_counted_once_although_a_leader_returns()
    {
        AddReplicas("a");
        var (first, second) = (Fleet.Leader, Fleet.Follower);
        Assert.All(Cluster.Nodes, node => Assert.Equal([0, 0, 0], Scrape(node, Occurrences)));

        RunNights(1, leader: first);
        RunNights(3, leader: second);
        RunNights(1, leader: first);

        Assert.Equal(5, Starts.Count);
        Assert.Equal((2, 3), (Scrape(first, Occurrences).Sum(), Scrape(second, Occurrences).Sum()));
        Assert.Equal(5, Cluster.Nodes.Sum(node => Scrape(node, Occurrences).Sum()));
    }

    [Fact]
    public void Replay_after_a_restart_counts_no_occurrence()
    {
        AddReplicas("a");
        RunNights(2, Fleet.Leader);

        foreach (var node in Cluster.Nodes) Cluster.KillProcess(node);
        foreach (var node in Cluster.Nodes) Cluster.Restart(node);
        for (var scrape = 0; scrape < 500; scrape++)
        {
            Cluster.RunFor(TimeSpan.FromMilliseconds(10));
            Assert.Equal(0, Cluster.Nodes.Sum(node => Scrape(node, Occurrences).Sum()));
        }

        Assert.Equal([0, 0, 0], Scrape(Fleet.Leader, Occurrences));
    }

    [Fact]
    public void Expired_lease_is_counted_at_one_node()
    {
        var client = Fleet.Add("a");
        Assert.All(Cluster.Nodes, node => Assert.Equal([0], Scrape(node, "rxraft.lease.expired")));
        Assert.Equal([1], Scrape(Fleet.Leader, "rxraft.lease.count"));

        Cluster.PowerOff(client);
        Fleet.Advance(15);

        Assert.Equal(1, Cluster.Nodes.Sum(node => Scrape(node, "rxraft.lease.expired").Sum()));
        Assert.Equal([0], Scrape(Fleet.Leader, "rxraft.lease.count"));
    }

    [Fact]
    public void Read_without_a_quorum_counts_as_failed()
    {
        var node = Fleet.Follower;
        Read();
        Assert.Equal([1, 0, 0], Scrape(node, "rxraft.reads"));

        Cluster.Network.IsolateNode(node);
        Read();

        Assert.Equal([1, 1, 0], Scrape(node, "rxraft.reads"));

        void Read()
        {
            using var listener = new MetricCollector<long>(GetMeters(node), RaftMetrics.MeterName, "rxraft.reads");
            _ = Cluster.Invoke(node, services =>
                services.GetRequiredService<IRaftClient<WorkerTable>>().ReadStateAsync());
            Fleet.Advance(15);
        }
    }

    [Fact]
    public void Round_trips_show_which_follower_is_slow()
    {
        var (leader, slow) = (Fleet.Leader, Fleet.Follower);
        using var collector = new MetricCollector<double>(GetMeters(leader), RaftMetrics.MeterName, "rxraft.peer.round_trip.duration");

        Cluster.Pause(slow, TimeSpan.FromMilliseconds(600));
        Fleet.Advance(2);

        var longest = collector.GetMeasurementSnapshot().GroupBy(one => one.Tags["rxraft.peer.id"]).ToDictionary(
            peer => new NodeId((ulong)(long)peer.Key!), peer => peer.Max(one => one.Value));
        Assert.InRange(longest[slow], 0.45, 0.65);
        Assert.InRange(longest.Single(peer => peer.Key != slow).Value, 0.0001, 0.1);
    }

    [Fact]
    public void Subscribers_of_a_feed_are_counted_while_they_are_there()
    {
        var node = Fleet.Follower;
        var subscription = Cluster.Invoke(node, services =>
            services.GetRequiredService<IRaftClient<WorkerTable>>().ObserveFeed().Subscribe());
        Fleet.Advance(1);
        Assert.Equal(1, Scrape(node, "rxraft.feed.subscriber.count").Sum());

        Cluster.Invoke(node, _ => subscription.Dispose());
        Fleet.Advance(1);

        Assert.Equal(0, Scrape(node, "rxraft.feed.subscriber.count").Sum());
    }

    private static List<long> Scrape(IMeterFactory meters, string name)
    {
        using var collector = new MetricCollector<long>(meters, RaftMetrics.MeterName, name);
        collector.RecordObservableInstruments();
        return [.. collector.GetMeasurementSnapshot().Select(measurement => measurement.Value)];
    }

    private List<long> Scrape(NodeId node, string name) => Cluster.Invoke(node, services => Scrape(GetMeters(services), name));

    private static IMeterFactory GetMeters(IServiceProvider services) => services.GetRequiredService<IMeterFactory>();

    private IMeterFactory GetMeters(NodeId node) => Cluster.Invoke(node, GetMeters);

    private void RunNights(int count, NodeId leader)
    {
        Cluster.Await(Cluster.Invoke(leader, services => services.GetRequiredService<RaftOperations>().TransferLeadershipAsync(leader)));
        Fleet.Advance(5);
        for (var night = 0; night < count; night++) Skip(hours: 24, seconds: 20);
    }
}
