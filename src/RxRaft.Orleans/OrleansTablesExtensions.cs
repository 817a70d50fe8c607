using RxRaft.Hosting;
using RxRaft.Orleans;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Lets a node store the tables of Orleans.</summary>
public static class OrleansTablesExtensions
{
    /// <summary>Adds the state machine <c>orleans</c> to a node whose process has no silo. A second call changes nothing.</summary>
    /// <param name="raft">From <c>AddRaft</c>.</param>
    /// <remarks>In a running cluster, deploy this call to all nodes before the first silo, which cannot start without it.</remarks>
    public static RaftBuilder AddOrleansTables(this RaftBuilder raft)
    {
        ArgumentNullException.ThrowIfNull(raft);
        var mark = new AddedTo(raft);
        if (raft.Services.Any(service => service.ServiceType == typeof(AddedTo) && mark.Equals(service.ImplementationInstance)))
            return raft;

        raft.AddStateMachine(OrleansStateMachine.Instance, tables => tables.ServeClients()).Services.AddSingleton(mark);
        return raft;
    }

    private sealed record AddedTo(RaftBuilder Builder);
}
