using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Reactive.Testing;
using RxRaft;
using RxRaft.Coordination;
using RxRaft.Testing;

namespace Examples;

public sealed class Importer(RaftWorkers workers, IRaftClient<Stock> warehouse, DeliveryFiles files) : BackgroundService
{
    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        workers.Join("importers", partitions: 4).RunWhileOwnerAsync(ImportAsync, stoppingToken);

    private async Task ImportAsync(PartitionContext partition, CancellationToken stop)
    {
        var name = $"deliveries-{partition.Number}.csv";
        var results = warehouse.ProposeResumable(name, applied => files.ReadAsync(name, skip: applied));
        await foreach (var inStock in results.WithCancellation(stop))
            Console.WriteLine($"{name}: {inStock} in stock");
    }
}

public sealed class DeliveryFiles(TimeProvider time)
{
    public async IAsyncEnumerable<Receive> ReadAsync(string name, long skip)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1), time);
        for (var line = (uint)skip + 1; line <= 10 && await timer.WaitForNextTickAsync(); line++) yield return new Receive(name, line);
    }
}

public sealed class ImportExample
{
    [Fact]
    public void Each_line_is_imported_once_although_a_worker_crashes()
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithServices((_, services) => services
            .AddSingleton<DeliveryFiles>().AddHostedService<Importer>().AddRaft(_ => { }).AddStateMachine(new Warehouse()).AddWorkers());
        using var cluster = new SimulatedCluster(options, new TestScheduler()).Start();
        cluster.RunFor(TimeSpan.FromSeconds(7));

        cluster.PowerOff(cluster.AwaitLeader());
        cluster.RunFor(TimeSpan.FromSeconds(40));

        var stock = cluster.Await(cluster.GetClient<Stock>(cluster.AwaitLeader()).ReadStateAsync());
        Assert.Equal([55, 55, 55, 55], stock.Quantities.Values);
    }
}
