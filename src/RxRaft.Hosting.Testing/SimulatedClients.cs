using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Testing;

/// <summary>Runs processes outside a <see cref="SimulatedCluster"/>, such as workers and holders of locks, in its virtual time.</summary>
/// <remarks>
/// The processes run the real remote client against the real server, over simulated sockets. Call these methods on the thread of the test.
/// They throw an <see cref="ArgumentException"/> for a client of another cluster. After the cluster has been disposed, they throw an
/// <see cref="ObjectDisposedException"/>.
/// </remarks>
public static class SimulatedClients
{
    /// <summary>
    /// Starts a .NET host on its own simulated machine, whose clock drifts like a node's clock. The nodes need not run yet.
    /// </summary>
    /// <param name="cluster">A cluster with services. Its nodes must serve the state machines that the client uses.</param>
    /// <param name="name">Names the client in transcripts and errors.</param>
    /// <param name="register">
    /// Adds the services of the client, as in production. It must call <c>AddRaftClient</c>. Called for every start, with a new collection.
    /// The simulation sets the cluster's name, the addresses and TLS. Time, threads and exceptions are handled as in
    /// <see cref="SimulatedServices.WithServices"/>.
    /// </param>
    /// <exception cref="ArgumentException">The name is empty, or a client or a node already has it.</exception>
    /// <exception cref="InvalidOperationException">The cluster has no services; or the registration has a node, or no client.</exception>
    /// <exception cref="NotSupportedException">The registration has several clients, or connects one by hand.</exception>
    /// <exception cref="PropertyViolationException">The host has failed at once, for example because an option is wrong.</exception>
    [OverloadResolutionPriority(1)]
    public static SimulatedClient AddClient(this SimulatedCluster cluster, string name, Action<IServiceCollection> register)
    {
        ArgumentNullException.ThrowIfNull(register);
        return cluster.AddClient(name, builder => register(builder.Services));
    }

    /// <summary>Starts a client whose registration extends the builder of its host. The configuration is empty at first.</summary>
    /// <inheritdoc cref="AddClient(SimulatedCluster, string, Action{IServiceCollection})"/>
    public static SimulatedClient AddClient(this SimulatedCluster cluster, string name, Action<IHostApplicationBuilder> register)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        ArgumentNullException.ThrowIfNull(register);
        var hosts = SimulatedHosts.Of(cluster);
        if (hosts.Network.Contains(name))
            throw new ArgumentException($"A client or a node already has the name '{name}': choose another, or call Restart", nameof(name));

        var client = new SimulatedClient(hosts, name, register);
        client.Start();
        return client;
    }

    /// <summary>Returns whether the process of a client is running. A process that is paused or shutting down counts as running.</summary>
    public static bool IsRunning(this SimulatedCluster cluster, SimulatedClient client) => Check(cluster, client).IsRunning;

    /// <summary>
    /// Turns off the power of a client's machine. None of its code runs again, and its connections stay open but are silent.
    /// </summary>
    /// <exception cref="InvalidOperationException">The client is not running.</exception>
    public static void PowerOff(this SimulatedCluster cluster, SimulatedClient client) => Check(cluster, client).PowerOff();

    /// <summary>Like <see cref="PowerOff"/>, but only the process ends: its machine closes its connections.</summary>
    /// <exception cref="InvalidOperationException">The client is not running.</exception>
    public static void KillProcess(this SimulatedCluster cluster, SimulatedClient client) => Check(cluster, client).Kill();

    /// <summary>Begins a client's graceful shutdown, as SIGTERM does. The shutdown is over when <see cref="IsRunning"/> is false.</summary>
    /// <exception cref="InvalidOperationException">The client is not running.</exception>
    public static void Stop(this SimulatedCluster cluster, SimulatedClient client) => Check(cluster, client).Application.Stop();

    /// <summary>Starts a client again, with new services. An isolated client stays isolated.</summary>
    /// <exception cref="InvalidOperationException">The client is running.</exception>
    public static void Restart(this SimulatedCluster cluster, SimulatedClient client) => Check(cluster, client).Start();

    /// <summary>Pauses a client for some simulated time, like a garbage collection. Its clock continues, and its work waits.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The duration is negative.</exception>
    /// <exception cref="InvalidOperationException">The client is not running.</exception>
    public static void Pause(this SimulatedCluster cluster, SimulatedClient client, TimeSpan duration)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(duration, TimeSpan.Zero);
        Check(cluster, client).Pause(duration);
    }

    /// <summary>
    /// Isolates a client from all nodes, whether it is running or not. No connection is closed: packets are lost, and TCP sends them again.
    /// </summary>
    public static void Isolate(this SimulatedCluster cluster, SimulatedClient client)
    {
        Check(cluster, client);
        cluster.Network.SetIsolated(client.Name, isIsolated: true);
    }

    /// <summary>Ends the isolation of a client, as <see cref="SimulatedNetwork.HealAll"/> does for all clients.</summary>
    public static void Reconnect(this SimulatedCluster cluster, SimulatedClient client)
    {
        Check(cluster, client);
        cluster.Network.SetIsolated(client.Name, isIsolated: false);
    }

    /// <summary>Calls services of a client now, as a web request would. No virtual time passes.</summary>
    /// <param name="cluster">The cluster of the client.</param>
    /// <param name="client">The client.</param>
    /// <param name="call">Receives the root services of the client. Work that it starts ends with the client's process.</param>
    /// <returns>The result of the call. If it is a task, pass it to <c>cluster.Await</c>, which lets time pass.</returns>
    /// <exception cref="InvalidOperationException">The client is not running.</exception>
    public static T Invoke<T>(this SimulatedCluster cluster, SimulatedClient client, Func<IServiceProvider, T> call)
    {
        ArgumentNullException.ThrowIfNull(call);
        return Check(cluster, client).Application.Invoke(call);
    }

    /// <summary>Calls services of a client now, without a result.</summary>
    /// <inheritdoc cref="Invoke{T}"/>
    public static void Invoke(this SimulatedCluster cluster, SimulatedClient client, Action<IServiceProvider> call)
    {
        ArgumentNullException.ThrowIfNull(call);
        cluster.Invoke(client, services =>
        {
            call(services);
            return true;
        });
    }

    private static SimulatedClient Check(SimulatedCluster cluster, SimulatedClient client)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.Hosts == SimulatedHosts.Of(cluster)
            ? client
            : throw new ArgumentException($"{client} belongs to another cluster: use the one that has added it", nameof(client));
    }
}
