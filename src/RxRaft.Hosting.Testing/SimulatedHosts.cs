using Microsoft.Extensions.Hosting;
using RxRaft.Coordination;

namespace RxRaft.Testing;

/// <summary>The hosts of the nodes and the clients of one cluster, through all their restarts.</summary>
/// <param name="neighbor">The network of another cluster on the same scheduler, whose clients can reach these nodes.</param>
internal sealed class SimulatedHosts(
    SimulatedCluster cluster, Action<NodeId, IHostApplicationBuilder> register, bool failOnExceptions, ClientNetwork? neighbor = null)
    : INodeHosts
{
    private readonly List<SimulatedApplication> applications = [];
    private TimeSpan jobsRecheckedAt;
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

    /// <remarks>A lease's deadline is on the application clock. Its holder uses the protocol clock, and would miss the expiry.</remarks>
    public bool IsIdle => !Network.IsBusy && !FindLeases().Any(lease => lease.HasDeadline) && applications.TrueForAll(application =>
        application.Process.HasEnded || (application.Process.IsRunnable && !cluster.Network.IsClientIsolated(application.Process.Name)));

    /// <remarks>The leader needs a part of a lease's lifetime to notice that its holder is silent.</remarks>
    public bool IsSettled(TimeSpan quietTime) =>
        cluster.ProtocolTime > jobsRecheckedAt && FindLeases().All(lease => lease.Lifetime <= quietTime);

    public INodeHost Create(SimulatedNode node) => new SimulatedHost(this, node, register);

    /// <summary>Creates an application. It is kept also when it is dead, so that no finalizer runs its code during the test.</summary>
    public SimulatedApplication AddApplication(
        SimulatedDeployment deployment, MachineClocks clocks, Action<IHostApplicationBuilder> addServices)
    {
        applications.Add(new(this, deployment, clocks, addServices));
        return applications[^1];
    }

    public void OnKilled(NodeId node) => Network.SetPower($"{node}", isOn: true);

    /// <remarks>The owner of a job then waits for a date that is too late, until its monitor asks the cluster again.</remarks>
    public void OnWallClockSetBack()
    {
        var maxWait = JobRunner.MaxWait * (1 + cluster.Options.MaxClockDrift) + IdleDetector.MinQuietTime;
        jobsRecheckedAt = cluster.ProtocolTime + maxWait;
    }

    public void Settle() => Executor.Settle();

    public void Dispose()
    {
        isDisposed = true;
        foreach (var application in applications.Where(application => !application.Process.HasEnded)) application.Dispose();
        Executor.Dispose();
    }

    private IEnumerable<LeaseEntry> FindLeases() => cluster.Leader is { } leader && cluster[leader].Machines is var machines
        ? machines.All.SelectMany(machine => machine.Accept(new LeaseFinder(machines)))
        : [];

    private sealed class LeaseFinder(NodeStateMachines machines) : IStateMachineVisitor<IEnumerable<LeaseEntry>>
    {
        public IEnumerable<LeaseEntry> Visit<TState>(RaftStateMachine<TState> stateMachine) =>
            (stateMachine as LeaseStateMachine<TState>)?.GetLeases(machines.Get<TState>().LatestState.State).Entries.Values ?? [];
    }
}
