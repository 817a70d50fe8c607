using System.Collections.Generic;
using System.Diagnostics.Metrics;
using System.Linq;
using System.Reactive.Concurrency;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RxRaft.Client;

namespace RxRaft.Hosting;

/// <summary>A group that a library uses within an application: a client in every process, and a node in those that are voters.</summary>
/// <remarks>
/// <c>AddRaftGroup</c> adds it as a service under its key. Thread-safe.
/// The node has services of its own, so that the application can have further nodes. It starts before all hosted services and stops after
/// them, in whatever order they were added, because they may need it for both.
/// </remarks>
public sealed class RaftGroup : IHostedLifecycleService, IAsyncDisposable
{
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(5);

    private readonly RaftGroupOptions options;
    private readonly ResolvedGroupOptions resolved;
    private readonly INetwork network;
    private readonly Lazy<IScheduler> leaseScheduler;
    private readonly ILogger logger;
    private readonly ServiceProvider? nodeServices;
    private readonly Lazy<RequestSender> sender;
    private readonly Stack<IHostedService> started = [];

    /// <param name="key">The library's name for the group.</param>
    /// <param name="options">Already validated.</param>
    /// <param name="version">Describes this process as a client.</param>
    /// <param name="application">The services of the application.</param>
    /// <param name="addNode">Calls <c>AddRaft</c>. The options that it gives are ignored.</param>
    internal RaftGroup(
        string key, RaftGroupOptions options, ClientVersion version, IServiceProvider application, Action<IServiceCollection> addNode)
    {
        (Key, this.options, resolved) = (key, options, ResolvedGroupOptions.Resolve(options).SuccessToSeq().Head);
        var environment = application.GetRequiredService<IProcessEnvironment>();
        network = environment.Network;
        ClientId = environment.CreateId();
        leaseScheduler = new(() => environment.CreateLeaseScheduler($"RxRaft {key}"));
        var loggerFactory = application.GetRequiredService<ILoggerFactory>();
        logger = loggerFactory.CreateExceptionSafeLogger(LogMessages.HostingCategory);
        sender = new(() => ClientConnector.Connect(application, resolved.Client, version, logsCertificateProblems: resolved.Node is null));
        if (resolved.Node is not { } node) return;

        var services = new ServiceCollection()
            .AddSingleton(loggerFactory).AddSingleton(typeof(ILogger<>), typeof(Logger<>))
            .AddSingleton(application.GetRequiredService<IMeterFactory>())
            .AddSingleton(application.GetRequiredService<IHostApplicationLifetime>())
            .AddSingleton(Options.Create(node));
        addNode(services);
        environment.PrepareGroupNode(services, node);
        nodeServices = services.BuildServiceProvider();
    }

    /// <summary>The library's name for the group, in errors and in <c>MapRaft</c>.</summary>
    public string Key { get; }

    /// <summary>The services of <c>AddRaft</c>, among them the <see cref="RaftNode"/>; null unless this process is a voter.</summary>
    public IServiceProvider? NodeServices => nodeServices;

    /// <summary>A random id for this process in the library's commands, new at every start. In a simulation, the seed repeats it.</summary>
    public Guid ClientId { get; }

    /// <summary>The clock and the timers for leases that the library holds. It ends with the group.</summary>
    /// <remarks>
    /// A <see cref="RxRaft.LeaseScheduler"/>, whatever scheduler the application has registered. In a simulation it is the virtual time of
    /// this process.
    /// </remarks>
    public IScheduler LeaseScheduler => leaseScheduler.Value;

    /// <summary>Connects at its first use.</summary>
    internal RequestSender Sender => sender.Value;

    async Task IHostedLifecycleService.StartingAsync(CancellationToken cancellationToken)
    {
        if (nodeServices is null)
        {
            var voters = string.Join(", ", options.Voters.Values.Select(voter => voter.Name));
            logger.GroupUsedRemotely(options.Name ?? "without a name", options.Cluster, voters);
            return;
        }

        await RequireUnusedNameAsync(resolved.Node!, cancellationToken).ConfigureAwait(false);
        foreach (var service in nodeServices.GetServices<IHostedService>())
        {
            if (service is IHostedLifecycleService early) await early.StartingAsync(cancellationToken).ConfigureAwait(false);
            await service.StartAsync(cancellationToken).ConfigureAwait(false);
            started.Push(service);
        }
    }

    Task IHostedService.StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostedLifecycleService.StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostedLifecycleService.StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostedService.StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    async Task IHostedLifecycleService.StoppedAsync(CancellationToken cancellationToken)
    {
        // A host calls this twice if the application stops it while RunAsync waits. These services allow that.
        foreach (var service in started.OfType<IHostedLifecycleService>())
            await service.StoppingAsync(cancellationToken).ConfigureAwait(false);
        foreach (var service in started) await service.StopAsync(cancellationToken).ConfigureAwait(false);
        foreach (var service in started.OfType<IHostedLifecycleService>())
            await service.StoppedAsync(cancellationToken).ConfigureAwait(false);
    }

    async ValueTask IAsyncDisposable.DisposeAsync()
    {
        if (leaseScheduler.IsValueCreated) (LeaseScheduler as IDisposable)?.Dispose();
        if (sender.IsValueCreated) await Sender.DisposeAsync().ConfigureAwait(false);
        if (nodeServices is not null) await nodeServices.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Raft would reject a second process of a voter, but only after it had disturbed the connections of the first.</summary>
    private async Task RequireUnusedNameAsync(RaftOptions node, CancellationToken cancellationToken)
    {
        var address = options.Voters.Values.First(voter => voter.Name.Equals(options.Name, StringComparison.OrdinalIgnoreCase)).Address;
        var hello = NodeLink.CreateHello(resolved.Client.ClusterId, ClientVersion.Unknown);
        using var tls = network.StartTls(resolved.Client.TlsSetup);
        var probe = network.ConnectOnceAsync<WelcomedConnection>(
            PeerAddress.Parse(address)!, ProbeTimeout, dialed => OutboundHandshake.Begin(dialed, hello, tls), cancellationToken);
        await ((Task)probe).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!probe.IsCompletedSuccessfully)
        {
            cancellationToken.ThrowIfCancellationRequested();       // then the probe has proved nothing
            return;
        }

        using var connection = await probe.ConfigureAwait(false);
        var found = new NodeId(connection.Welcome.Node);
        throw new InvalidOperationException(found.Value == node.Id
            ? $"Another process already runs as the voter '{options.Name}', at {address}: give this one a name of its own, or stop that one"
            : $"The address of the voter '{options.Name}', {address}, is that of {found}: use the same Voters in all processes");
    }
}
