using System.Diagnostics.Metrics;
using System.Reactive.Concurrency;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RxRaft.Hosting;

namespace RxRaft.Testing;

/// <summary>The real .NET host of one start of a node, on the disk, network, threads and clock of the simulation.</summary>
internal sealed class SimulatedHost : INodeHost, INodeEnvironment
{
    private readonly SimulatedCluster cluster;
    private readonly SimulatedNode node;
    private readonly VirtualProcess process;
    private readonly SimulatedLog log;
    private readonly IHost host;
    private IMeterFactory? meters;
    private TimeSpan shutdownTimeout;

    /// <exception cref="InvalidOperationException">The registration has no node.</exception>
    /// <exception cref="NotSupportedException">The registration has a <see cref="RaftGroup"/>.</exception>
    public SimulatedHost(
        SimulatedCluster cluster, SimulatedNode node, CooperativeExecutor executor, Action<NodeId, IServiceCollection> register,
        bool failOnExceptions)
    {
        (this.cluster, this.node) = (cluster, node);
        process = new(node.Id, executor, node.Clock, () => node.IsPaused);
        log = new(cluster, process, failOnExceptions);

        // Loggers are created here. The console logger has a thread, which does no harm.
        host = executor.RunAsTest(() => Build(register));
    }

    public TimeProvider Time => process.Time;

    /// <summary>Null before the node has started.</summary>
    public SimulatedPeerRequests? Peers { get; private set; }

    public IScheduler Bind(IScheduler scheduler) => process.Bind(scheduler);

    public void Start() => process.Run(() => _ = RunAsync());

    public void Dispose()
    {
        process.Dispose();
        log.Dispose();
        meters?.Dispose();      // else listeners in the whole test process would measure the dead node for ever
    }

    /// <inheritdoc cref="SimulatedServices.Invoke"/>
    public T Invoke<T>(Func<IServiceProvider, T> call)
    {
        T result = default!;
        process.Executor.Run(process, () => result = call(host.Services));
        return result;
    }

    /// <summary>Lets the process run an action as soon as it is not paused.</summary>
    public void Post(Action<IServiceProvider> action) => Bind(node.Clock).Schedule(() => action(host.Services));

    public NodeResources Open(RaftOptions options, ResolvedRaftOptions resolved, NodeEventLogger eventLogger)
    {
        Peers = new(cluster, node.Id, this, process.Ended);
        return new(node.Storage, cluster.Network.CreateTransport(node.Id, process.Ended), Peers, Journal: null, () => Task.CompletedTask);
    }

    public RaftNode StartNode(NodeStarter start, RaftNodeOptions options) => node.StartNode(start.Invoke, options with
    {
        InitialConfiguration = node.Deployment.ListedMembers,
    });

    public void RunLogging(Action write) => write();

    private IHost Build(Action<NodeId, IServiceCollection> register)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        var services = builder.Services;
        services.Configure<RaftOptions>(options => options.Settings = node.Deployment.Settings);
        register(node.Id, services);
        if (services.Any(service => service.ServiceType == typeof(RaftGroup)))
            throw new NotSupportedException(
                $"{node.Id} has a RaftGroup, as for Orleans or locks. Its client needs sockets: register a fake of what you use from it");
        if (!services.Any(service => service.ServiceType == typeof(RaftHost)))
            throw new InvalidOperationException($"The services of {node.Id} have no node: call services.AddRaft(...) in WithServices");

        services.AddSingleton(process.Time).AddSingleton(process.Scheduler);
        services.AddSingleton<INodeEnvironment>(this).AddSingleton<IHostLifetime, NoSignals>();
        services.PostConfigure<RaftOptions>(ReplaceDeployment);
        services.PostConfigure<HostOptions>(ReplaceTimeouts);
        services.ConfigureOptions(new SimulatedHttpClients(process));
        builder.Logging.AddProvider(log).AddFilter<SimulatedLog>(category: null, LogLevel.Information);
        builder.Logging.AddFilter<SimulatedLog>(SimulatedHttpClients.LogCategory, LogLevel.Warning);
        var built = builder.Build();
        var isShared = services.Any(service => service.ServiceType == typeof(IMeterFactory) && service.ImplementationInstance is not null);
        meters = isShared ? null : built.Services.GetRequiredService<IMeterFactory>();
        return built;
    }

    /// <summary>Gives valid values to the options that describe the real machine. All other options are validated as they are.</summary>
    private void ReplaceDeployment(RaftOptions options)
    {
        if (options.Cluster.Length == 0) options.Cluster = "simulation";
        options.Id = node.Id.Value;
        options.IdFromHostName = false;
        options.Listen = "127.0.0.1:7000";
        options.Peers.Clear();
        foreach (var peer in cluster.Nodes) options.Peers[$"{peer.Value}"] = SimulatedPeerRequests.GetAddress(peer);
        options.DataDirectory = null;
        options.Journal = null;
        options.Tls = null;
        options.AllowPlaintext = true;
        options.StopHostOnFailure = false;      // it would set the exit code of the test runner; a halt ends the process anyway
    }

    /// <summary>Turns off the host's own timeouts, because it would measure them in real time.</summary>
    private void ReplaceTimeouts(HostOptions options)
    {
        shutdownTimeout = options.ShutdownTimeout;
        options.ShutdownTimeout = Timeout.InfiniteTimeSpan;
        options.StartupTimeout = Timeout.InfiniteTimeSpan;
    }

    /// <summary>Does what <c>IHost.RunAsync</c> does, in virtual time.</summary>
    private async Task RunAsync()
    {
        await LogFailureAsync(async () =>
        {
            var stopping = host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
            await host.StartAsync(CancellationToken.None);
            await Task.Delay(Timeout.Infinite, stopping)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            using var timeout = new CancellationTokenSource(shutdownTimeout, Time);
            await host.StopAsync(timeout.Token);
        });
        await LogFailureAsync(() => ((IAsyncDisposable)host).DisposeAsync().AsTask());
        if (node.Host == this) node.OnExited();
    }

    private async Task LogFailureAsync(Func<Task> run)
    {
        try
        {
            await run();
        }
        catch (OperationCanceledException)
        {
            // The host was stopped during its start, or a service has used up the shutdown timeout.
        }
        catch (Exception failure)
        {
            log.ReportHostFailure(failure);
        }
    }

    /// <summary>Replaces the lifetime that handles Ctrl+C and SIGTERM for the whole process.</summary>
    private sealed class NoSignals : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
