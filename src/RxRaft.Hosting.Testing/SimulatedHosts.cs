using System.Reactive.Concurrency;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Testing;

/// <summary>The hosts of the nodes and the clients of one cluster, through all their restarts.</summary>
/// <param name="neighbor">The network of another cluster on the same scheduler, whose clients can reach these nodes.</param>
internal sealed class SimulatedHosts(
    SimulatedCluster cluster, Action<NodeId, IHostApplicationBuilder> register, bool failOnExceptions, ClientNetwork? neighbor = null)
    : INodeHosts
{
    private readonly List<SimulatedApplication> applications = [];
    private bool isDisposed;

    public SimulatedCluster Cluster => cluster;

    public bool FailsOnExceptions => failOnExceptions;

    /// <summary>Null outside a swarm.</summary>
    public IWorkObserver? WorkObserver { get; init; }

    public ClientNetwork Network { get; } = new(cluster, neighbor);

    public CooperativeExecutor Executor { get; } =
        new((property, detail, cause) => new PropertyViolationException(property, detail, cluster.Now, cluster.Seed, cause));

    /// <exception cref="InvalidOperationException">The cluster has no services.</exception>
    /// <exception cref="ObjectDisposedException">The cluster was disposed.</exception>
    public static SimulatedHosts Of(SimulatedCluster cluster)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        var hosts = (SimulatedHosts?)cluster.Hosts
            ?? throw new InvalidOperationException("The cluster has no services: create it from options.WithServices(...)");
        ObjectDisposedException.ThrowIf(hosts.isDisposed, cluster);
        return hosts;
    }

    public TimeSpan WallClockOffset => VirtualProcess.GetWallClockOffset(Cluster.Scheduler);

    public INodeHost Create(SimulatedNode node) => new SimulatedHost(this, node, register);

    /// <summary>Creates an application. It is kept also when it is dead, so that no finalizer runs its code during the test.</summary>
    public SimulatedApplication AddApplication(
        SimulatedDeployment deployment, IScheduler clock, Func<bool> isPaused, Action<IHostApplicationBuilder> addServices)
    {
        applications.Add(new(this, deployment, clock, isPaused, addServices));
        return applications[^1];
    }

    public void OnKilled(NodeId node) => Network.SetPower($"{node}", isOn: true);

    public void AdvanceWallClock(TimeSpan duration)
    {
        foreach (var application in applications) application.Clock.ShortenLongWaits(duration);
    }

    public void Settle() => Executor.Settle();

    public void Dispose()
    {
        isDisposed = true;
        foreach (var application in applications.Where(application => !application.Process.HasEnded)) application.Dispose();
        Executor.Dispose();
    }
}
