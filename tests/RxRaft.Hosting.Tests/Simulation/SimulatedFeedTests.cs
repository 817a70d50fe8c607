using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft.Testing;

namespace RxRaft.Hosting.Simulation;

public sealed class SimulatedFeedTests
{
    [Fact]
    public void Hosted_service_reads_the_feed_in_virtual_time_and_continues_after_it_was_killed()
    {
        var table = new List<FeedItem<long>.Applied>();
        var reader = new NodeId(1);
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithServices((node, services) =>
        {
            services.AddSingleton(table).AddRaft(new ConfigurationBuilder().Build()).AddStateMachine(new Sum());
            if (node == reader) services.AddHostedService<Projection>();
        });
        using var cluster = new SimulatedCluster(options, new HistoricalScheduler()).Start();

        Propose(1);
        cluster.KillProcess(reader);
        Propose(2);
        Assert.Single(table);
        cluster.Restart(reader);
        Propose(3);

        Assert.Equal([1, 3, 6], table.Select(applied => (long)applied.Result!));

        void Propose(int amount)
        {
            cluster.RunFor(TimeSpan.FromSeconds(3));
            _ = cluster.GetPlainNode<long, int, long>(new(2)).ProposeAsync(amount);
            cluster.RunFor(TimeSpan.FromSeconds(3));
        }
    }

    private sealed class Sum : PlainStateMachine<long, int, long>
    {
        public override long InitialState => 0;

        public override (long State, long Result) Apply(long state, int command, ApplyContext context) =>
            (state + command, state + command);
    }

    private sealed class Projection(IRaftClient<long> sum, List<FeedItem<long>.Applied> table, TimeProvider time) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await foreach (var item in sum.ReadFeedAsync(table.LastOrDefault()?.Position, cancellationToken: stoppingToken))
            {
                await Task.Delay(TimeSpan.FromMilliseconds(100), time, stoppingToken);
                if (item is FeedItem<long>.Applied applied) table.Add(applied);
            }
        }
    }
}
