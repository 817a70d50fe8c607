using RxRaft;
using RxRaft.Hosting;
using RxRaft.Orleans;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Lets a node store the tables of Orleans.</summary>
public static class OrleansTablesExtensions
{
    /// <summary>Adds the part <c>orleans</c> to a node whose process has no silo. A second call changes nothing.</summary>
    /// <param name="raft">From <c>AddRaft</c>.</param>
    /// <remarks>In a running cluster, deploy this call to all nodes before the first silo, which cannot start without the part.</remarks>
    public static TBuilder AddOrleansTables<TBuilder>(this TBuilder raft) where TBuilder : RaftClusterBuilder
    {
        ArgumentNullException.ThrowIfNull(raft);
        var isAdded = raft.Services.Any(service => service.ServiceType == typeof(IRaftClient<OrleansState, OrleansCommand, Answer<bool>>));
        return isAdded ? raft : raft.AddPart(OrleansPart.Definition);
    }
}
