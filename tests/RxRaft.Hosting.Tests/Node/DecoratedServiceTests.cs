using System.Linq;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Reactive.Testing;
using RxRaft.Coordination;
using RxRaft.Testing;

namespace RxRaft.Hosting;

/// <summary>A decorator of all hosted services, as for tracing, forwards only <c>StartAsync</c> and <c>StopAsync</c>.</summary>
public sealed class DecoratedServiceTests : IDisposable
{
    private readonly SimulatedCluster cluster = new(
        SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithServices((_, services) =>
            Decorate(services.AddRaft(_ => { }).AddSettings().Services)),
        new TestScheduler());

    public DecoratedServiceTests() => cluster.Start().RunFor(TimeSpan.FromSeconds(5));

    public void Dispose() => cluster.Dispose();

    [Fact]
    public void Nodes_start_and_load_their_settings()
    {
        cluster.Await(cluster.Invoke(new NodeId(1), services => services.GetRequiredService<RaftSettings>().SetAsync("Color", "red")));
        cluster.RunFor(TimeSpan.FromSeconds(1));

        Assert.Equal("red", cluster.Invoke(new NodeId(2), services => services.GetRequiredService<IConfiguration>()["Color"]));
    }

    [Fact]
    public void Leader_transfers_its_leadership_when_its_host_stops()
    {
        var leader = cluster.Leader!.Value;
        var transfers = 0;
        cluster.Events.OfType<SimulationEvent.Logged>().Subscribe(line => transfers += $"{line}".Contains("ransfer") ? 1 : 0);

        cluster.Stop(leader);
        cluster.RunFor(TimeSpan.FromSeconds(5));

        Assert.NotEqual(0, transfers);
        Assert.NotEqual(leader, cluster.Leader!.Value);
    }

    private static void Decorate(IServiceCollection services)
    {
        foreach (var original in services.Where(service => service.ServiceType == typeof(IHostedService)).ToList())
            services[services.IndexOf(original)] = ServiceDescriptor.Singleton<IHostedService>(provider => new Forwarder((IHostedService)(
                original.ImplementationFactory?.Invoke(provider)
                ?? ActivatorUtilities.CreateInstance(provider, original.ImplementationType!))));
    }

    private sealed class Forwarder(IHostedService inner) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => inner.StartAsync(cancellationToken);

        public Task StopAsync(CancellationToken cancellationToken) => inner.StopAsync(cancellationToken);
    }
}
