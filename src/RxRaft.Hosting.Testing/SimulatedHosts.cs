using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.Testing;

/// <summary>The hosts of one cluster, through all their restarts.</summary>
internal sealed class SimulatedHosts(SimulatedCluster cluster, Action<NodeId, IServiceCollection> register, bool failOnExceptions)
    : INodeHosts
{
    private readonly CooperativeExecutor executor =
        new((property, detail, cause) => new PropertyViolationException(property, detail, cluster.Now, cluster.Seed, cause));

    /// <summary>All hosts, including the dead ones, so that no finalizer runs their code during the test.</summary>
    private readonly List<SimulatedHost> hosts = [];

    public INodeHost Create(SimulatedNode node)
    {
        hosts.Add(new(cluster, node, executor, register, failOnExceptions));
        return hosts[^1];
    }

    public void Settle() => executor.Settle();

    public void Dispose() => executor.Dispose();
}
