using System.Collections.Generic;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using RxRaft.Client;

namespace RxRaft.Hosting;

/// <summary>Adds further services to a Raft node. Returned by <c>AddRaft</c>.</summary>
public sealed class RaftBuilder
{
    internal RaftBuilder(IServiceCollection services) => Services = services;

    /// <summary>The services of the application.</summary>
    public IServiceCollection Services { get; }

    /// <summary>Adds a service that runs only while this node is the leader.</summary>
    /// <typeparam name="T">
    /// Resolved anew for each run, in its own scope. Registered as scoped unless the application has registered it before.
    /// </typeparam>
    public RaftBuilder AddLeaderService<T>() where T : class, ILeaderService
    {
        Services.TryAddScoped<T>();
        Services.AddHostedService<LeaderServiceHost<T>>();
        return this;
    }

    /// <summary>Lets processes outside the cluster use the state machine with RxRaft.Client, at the port of the node.</summary>
    /// <param name="queries">The queries that clients may call; the same at every node. Clients can always read the whole state.</param>
    /// <exception cref="InvalidOperationException">The node has no state machine.</exception>
    /// <remarks>The host does not start if two queries have one name, or one is for another type of state.</remarks>
    public RaftBuilder ServeClients(params IEnumerable<RemoteQuery> queries)
    {
        ArgumentNullException.ThrowIfNull(queries);
        if (StartServing is not { } startServing)
            throw new InvalidOperationException("ServeClients needs a state machine: pass one to AddRaft");

        foreach (var query in queries) Services.AddSingleton(query);
        Services.AddHostedService(provider => new ClientServingHost(
            () => startServing(provider.GetRequiredService<RaftHost>(), provider.GetServices<RemoteQuery>())));
        return this;
    }

    /// <summary>Null without a state machine.</summary>
    internal Action<RaftHost, IEnumerable<RemoteQuery>>? StartServing { get; set; }
}
