using System.Reactive.Concurrency;
using System.Reactive.Linq;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Reactive.Testing;
using RxRaft.Coordination;
using RxRaft.Testing;

namespace Examples;

public sealed class WorkerExamples
{
    private readonly IConfiguration section = new ConfigurationBuilder().Build();

    [Fact]
    public void Workers_of_both_kinds_divide_the_partitions()
    {
        var options = SimulatedClusterOptions.Create(nodes: 1, seed: 1).WithServices((_, node) => node.AddRaft(section).AddWorkers());
        using var cluster = new SimulatedCluster(options, new TestScheduler()).Start();
        var (index, due, addresses) = (new SearchIndex(), new List<int>(), Array.Empty<string>());
        cluster.AddClient("w1", services =>
        {
            services.AddSingleton(index);

            // begin-snippet: workers-example
            services.AddRaftClient(section).AddWorkers();       // each node: services.AddRaft(section).AddWorkers()
            services.AddHostedService<Indexer>();
            // end-snippet
        });
        cluster.RunFor(TimeSpan.FromSeconds(3));
        cluster.Invoke(cluster.Nodes[0], services =>
        {
            var (workers, scheduler) = (services.GetRequiredService<RaftWorkers>(), services.GetRequiredService<IScheduler>());

            // begin-snippet: workers-service-discovery-and-observables
            var group = workers.Join("indexers", partitions: 16, value: "http://web-1:8080");
            group.Members.Subscribe(members => addresses = [.. members.Select(member => member.Value)]);
            group.WhileOwner(partition => Observable.Interval(TimeSpan.FromSeconds(1), scheduler).Select(_ => partition.Number))
                .Subscribe(due.Add);
            // end-snippet
        });

        cluster.RunFor(TimeSpan.FromSeconds(1.5));

        Assert.Equal((16, 8, 2), (index.Tokens.Count, due.Count, addresses.Length));
    }

    [Fact]
    public void Work_that_hangs_is_started_again_after_its_progress_timeout()
    {
        var options = SimulatedClusterOptions.Create(nodes: 1, seed: 1)
            .WithServices((_, node) => node.AddRaft(section).AddWorkers(), failOnExceptions: false);
        using var cluster = new SimulatedCluster(options, new TestScheduler()).Start();
        var index = new SearchIndex();
        cluster.Invoke(cluster.Nodes[0], services => { _ = IndexAsync(services.GetRequiredService<RaftWorkers>(), index, default); });

        cluster.RunFor(TimeSpan.FromSeconds(55));
        Assert.Equal(16, index.BatchesBegun);
        cluster.RunFor(TimeSpan.FromSeconds(15));
        Assert.Equal(32, index.BatchesBegun);
    }

    private static async Task IndexAsync(RaftWorkers workers, SearchIndex index, CancellationToken stoppingToken)
    {
        // begin-snippet: workers-work-that-fails-or-hangs
        var group = workers.Join("indexers", partitions: 16, configure: work => work.ProgressTimeout = TimeSpan.FromMinutes(1));
        await group.RunWhileOwnerAsync(async (partition, stop) =>
        {
            while (true)
            {
                await index.ReadBatchAsync(partition.Number, partition.FencingToken, stop);
                partition.ReportProgress();
            }
        }, stoppingToken);
        // end-snippet
    }

    // begin-snippet: workers-example-2
    private sealed class Indexer(RaftWorkers workers, SearchIndex index) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => workers
            .Join("indexers", partitions: 16)
            .RunWhileOwnerAsync((partition, stop) => index.FollowAsync(partition.Number, partition.FencingToken, stop), stoppingToken);
    }
    // end-snippet

    private sealed class SearchIndex
    {
        public Dictionary<int, long> Tokens { get; } = [];

        public int BatchesBegun { get; private set; }

        public Task ReadBatchAsync(int partition, long fencingToken, CancellationToken stop)
        {
            BatchesBegun++;
            Tokens[partition] = fencingToken;
            return new TaskCompletionSource().Task.WaitAsync(stop);
        }

        public Task FollowAsync(int partition, long fencingToken, CancellationToken stop)
        {
            Tokens.Add(partition, fencingToken);
            return new TaskCompletionSource().Task.WaitAsync(stop);
        }
    }
}
