using System.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using RxRaft.Testing;

namespace RxRaft.Hosting.Simulation;

/// <summary>A client keeps running while another cluster takes the addresses of its own.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class ReplacedClusterTests : IDisposable
{
    private readonly ClientCluster test = new();
    private readonly SimulatedClient client;

    public ReplacedClusterTests()
    {
        client = Cluster.AddClient("w1", services =>
        {
            ClientCluster.AddCounter(services);
            services.AddHealthChecks().AddRaftReadiness(HealthStatus.Unhealthy).AddRaftLiveness();
        });
        Cluster.Await(test.Propose(client, 5));
        test.Advance(1);
    }

    private SimulatedCluster Cluster => test.Cluster;

    public void Dispose() => test.Dispose();

    [Fact]
    public void Client_follows_each_restore_of_one_backup()
    {
        foreach (var restored in new[] { Restore(seed: 1, isClone: false), Restore(seed: 2, isClone: false) })
        {
            test.ReplaceCluster(restored);

            Assert.Equal(6, Cluster.Await(test.Propose(client, 1)));
            Assert.Equal(HealthStatus.Healthy, CheckHealth().Status);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Client_follows_neither_a_new_cluster_nor_a_clone_and_asks_for_its_restart(bool isClone)
    {
        test.ReplaceCluster(isClone ? Restore(seed: 1, isClone) : StorageBackup.Blank);

        var failure = Assert.Throws<RaftRequestException>(() => Cluster.Await(test.Propose(client, 1)));

        Assert.Contains("restart this process", failure.Message, StringComparison.Ordinal);
        Assert.Equal([HealthStatus.Unhealthy, HealthStatus.Unhealthy], CheckHealth().Entries.Values.Select(entry => entry.Status));
        Assert.Equal(isClone ? 5 : 0, Cluster.Await(test.Propose(test.Connect("w2"), 0)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Subscription_fails_instead_of_waiting_for_a_cluster_that_was_replaced(bool isFeed)
    {
        var subscription = test.Call<Task>(client, counter => isFeed ? counter.ObserveFeed().ToTask() : counter.States.ToTask());

        test.ReplaceCluster(StorageBackup.Blank);

        Assert.Contains("restart this process", subscription.Exception?.Message, StringComparison.Ordinal);
    }

    private StorageBackup Restore(ulong seed, bool isClone) =>
        test.Restore(Cluster.BackUpStorage(new(1)), DateTimeOffset.UnixEpoch.AddMinutes(seed), isClone, seed);

    private HealthReport CheckHealth() =>
        Cluster.Await(Cluster.Invoke(client, services => services.GetRequiredService<HealthCheckService>().CheckHealthAsync()));
}
