using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RxRaft.Hosting;

namespace RxRaft.Orleans;

/// <summary>How this process reaches the tables: through its own node, or through a remote client.</summary>
/// <param name="RequestTimeout">0 for no limit.</param>
/// <param name="Node">Null for a remote client.</param>
internal sealed record ClusterAccess(string Cluster, TimeSpan RequestTimeout, RaftOptions? Node)
{
    public static ClusterAccess Of(IServiceProvider services)
    {
        var client = services.GetRequiredService<IRaftClient<OrleansState>>();
        if (RaftClient.Find(client) is { Options: var remote })
            return new(remote.Cluster, remote.RequestTimeout, Node: null);

        var node = services.GetRequiredService<IOptions<RaftOptions>>().Value;
        return new(node.Cluster, node.RequestTimeout, node);
    }
}
