using System.Diagnostics.Metrics;
using System.Reactive.Concurrency;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RxRaft.Hosting;
using RxRaft.Transport;

namespace RxRaft.Testing;

/// <summary>The real .NET host of one start of a node or a client, on the sockets, threads and clock of the simulation.</summary>
/// <remarks>Disposing it kills it: none of its code runs afterwards.</remarks>
internal sealed class SimulatedApplication : IProcessEnvironment, IDisposable
{
    private readonly IScheduler scheduler, leaseScheduler;
    private readonly SimulatedLog log;
    private readonly IHost host;
    private readonly List<(Func<Task> Action, TimeSpan MaxDelay)> exitActions = [];
    private IMeterFactory? meters;
    private Action? kill;

    /// <exception cref="NotSupportedException">The registration uses several clusters.</exception>
    public SimulatedApplication(
        SimulatedHosts hosts, SimulatedDeployment deployment, MachineClocks clocks, Action<IHostApplicationBuilder> register)
    {
        Process = new(deployment.Name, hosts.Executor, clocks.Application, () => clocks.Pauses.IsPaused) { Observer = hosts.WorkObserver };
        Work = new(Process);
        scheduler = Process.Bind(clocks.Protocol);
        leaseScheduler = Process.CreateServiceScheduler(clocks.Protocol);
        Clock = new(Process, () => hosts.Cluster.WallClockOffset + deployment.GetWallClockOffset());
        log = new(hosts.Cluster, Process, hosts.FailsOnExceptions);

        // Loggers are created here. The console logger has a thread, which does no harm.
        host = hosts.Executor.RunAsTest(() => Build(deployment, register));
        Sockets = hosts.Network.StartProcess(deployment.Name, scheduler);
    }

    public VirtualProcess Process { get; }

    public SimulatedWorkTracker Work { get; }

    public ServiceScheduler Clock { get; }

    /// <summary>Whether the host has started, and is not stopping. A web server takes requests then.</summary>
    public bool IsServing { get; private set; }

    /// <summary>That of its <see cref="HostOptions"/>.</summary>
    public TimeSpan ShutdownTimeout { get; private set; }

    public SocketProcess Sockets { get; }

    TimeProvider IProcessEnvironment.Time => Process.Time;

    DateTimeOffset IProcessEnvironment.WallClock => Clock.Now;

    WorkTracker IProcessEnvironment.Work => Work;

    TimeSpan? IProcessEnvironment.ShutdownTimeout => ShutdownTimeout;

    INetwork IProcessEnvironment.Network => Sockets;

    string IProcessEnvironment.ProcessName => Process.Name;

    /// <summary>Returns whether a service is from <c>AddRaft</c>.</summary>
    public static bool IsNode(ServiceDescriptor service) => service.ServiceType == typeof(RaftHost);

    /// <summary>Returns whether a service is from <c>AddRaftClient</c>.</summary>
    public static bool IsRemoteClient(ServiceDescriptor service) => service.ServiceType == typeof(ClientRegistration);

    /// <param name="onExited">Called if the host ends by itself.</param>
    /// <param name="kill">Ends the process without a shutdown.</param>
    public void Start(Action onExited, Action kill)
    {
        this.kill = kill;
        Process.Run(() => _ = RunAsync(onExited));
    }

    /// <summary>Begins the graceful shutdown.</summary>
    public void Stop() => Post(services => services.GetRequiredService<IHostApplicationLifetime>().StopApplication());

    public void Dispose()
    {
        Process.Dispose();
        Sockets.Kill();
        log.Dispose();
        meters?.Dispose();      // else listeners in the whole test process would measure the dead node for ever
    }

    /// <summary>Runs a call of the test as code of the process.</summary>
    public T Invoke<T>(Func<IServiceProvider, T> call)
    {
        T result = default!;
        Process.Executor.Run(Process, () => result = call(host.Services));
        return result;
    }

    /// <summary>Lets the process run an action as soon as it is not paused.</summary>
    public void Post(Action<IServiceProvider> action) => scheduler.Schedule(() => action(host.Services));

    public Guid CreateId() =>
        new([.. BitConverter.GetBytes(Sockets.World.DrawBits()), .. BitConverter.GetBytes(Sockets.World.DrawBits())]);

    public IScheduler CreateLeaseScheduler(string threadName) => leaseScheduler;

    public IScheduler WithApplicationClock(IScheduler scheduler) => Process.Scheduler;

    /// <remarks>The real exit code belongs to the test.</remarks>
    public void SetFailureExitCode() { }

    public void EnforceFailureExitCode() { }

    public void OnExit(Func<Task> action, TimeSpan maxDelay) => exitActions.Add((action, maxDelay));

    public void Exit(string message, Action log, TimeSpan flushTime)
    {
        log();
        scheduler.Schedule(flushTime, kill!);
    }

    private IHost Build(SimulatedDeployment deployment, Action<IHostApplicationBuilder> register)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        var services = builder.Services;
        services.Configure<RaftOptions>(options => options.Protocol = deployment.Protocol);
        RealSocketGuard.Forbid(Process, () => register(builder));
        if (services.Count(service => service.ServiceType == typeof(IHost)) > 1)
            throw new NotSupportedException($"{Process.Name} has the services of a second host. Do not copy them from another builder: "
                + $"let your function take the {nameof(IHostApplicationBuilder)} of the simulation, as in builder => builder.AddShop()");
        if (services.Count(service => IsNode(service) || IsRemoteClient(service)) > 1)
            throw new NotSupportedException($"{Process.Name} uses several Raft clusters, but a simulation has one: keep one call of "
                + "AddRaft or AddRaftClient, and register fakes of what you use from the others");

        services.AddSingleton<TimeProvider>(new SchedulerTimeProvider(Clock));
        services.AddSingleton<IScheduler>(Clock);
        services.AddSingleton<IProcessEnvironment>(this).AddSingleton<IHostLifetime, NoSignals>();
        services.PostConfigure<RaftOptions>(deployment.ReplaceInNode).PostConfigureAll<RaftClientOptions>(deployment.ReplaceInClient);
        services.PostConfigure<HostOptions>(ReplaceTimeouts);
        services.ConfigureOptions(new SimulatedHttpClients(Process));
        builder.Logging.AddProvider(log).AddFilter<SimulatedLog>(category: null, LogLevel.Information);
        builder.Logging.AddFilter<SimulatedLog>(SimulatedHttpClients.LogCategory, LogLevel.Warning);
        var built = builder.Build();
        var isShared = services.Any(service => service.ServiceType == typeof(IMeterFactory) && service.ImplementationInstance is not null);
        meters = isShared ? null : built.Services.GetRequiredService<IMeterFactory>();
        return built;
    }

    /// <summary>Turns off the host's own timeouts, because it would measure them in real time.</summary>
    private void ReplaceTimeouts(HostOptions options)
    {
        ShutdownTimeout = options.ShutdownTimeout;
        options.ShutdownTimeout = Timeout.InfiniteTimeSpan;
        options.StartupTimeout = Timeout.InfiniteTimeSpan;
    }

    /// <summary>Does what <c>IHost.RunAsync</c> does, in virtual time.</summary>
    private async Task RunAsync(Action onExited)
    {
        await LogFailureAsync(async () =>
        {
            var stopping = host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
            await host.StartAsync(CancellationToken.None);
            IsServing = true;
            stopping.Register(() => IsServing = false);
            await Task.Delay(Timeout.Infinite, stopping)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            using var timeout = new CancellationTokenSource(ShutdownTimeout, Process.Time);
            await host.StopAsync(timeout.Token);
        });
        await LogFailureAsync(() => ((IAsyncDisposable)host).DisposeAsync().AsTask());
        foreach (var (action, maxDelay) in exitActions)
            await action().WaitAsync(maxDelay, Process.Time)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        if (!Process.HasEnded) onExited();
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
