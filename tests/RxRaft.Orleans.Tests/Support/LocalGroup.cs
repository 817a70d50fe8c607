using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

// Silos that compete for two cores would declare each other dead.
[assembly: CollectionBehavior(DisableTestParallelization = true)]

namespace RxRaft.Orleans;

/// <summary>Creates silos and clients in this process, for a group whose only voter is the silo <c>voter</c>.</summary>
public sealed class LocalGroup : IAsyncLifetime, IFatalErrorHandler, ILoggerProvider, ILogger
{
    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("rxraft-");
    private readonly Stack<IHost> hosts = [];
    private readonly TaskCompletionSource<string?> fatalError = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public string Address { get; } = $"{FreePorts.GetEndPoint()}";

    public string DataDirectory => Path.Combine(directory.FullName, "data");

    /// <summary>The reason for which Orleans would have ended the process.</summary>
    public Task<string?> FatalError => fatalError.Task;

    public ConcurrentQueue<string> Messages { get; } = new();

    /// <summary>Creates a provider of a silo again, for a new Orleans cluster and service, so that it begins empty.</summary>
    public static T CreateProvider<T>(IHost silo, string? id = null, params object[] arguments)
    {
        id ??= $"{Guid.NewGuid()}";
        return ActivatorUtilities.CreateInstance<T>(
            silo.Services, [Options.Create(new ClusterOptions { ClusterId = id, ServiceId = id }), .. arguments]);
    }

    /// <param name="name">The name of the silo, and that of its Orleans cluster and service: the silos share only the group.</param>
    /// <param name="settings">Options of RxRaft, as Name=value.</param>
    /// <param name="configure">Called before <c>UseRxRaftClustering</c>.</param>
    public IHost CreateSilo(string name, string[]? settings = null, Action<ISiloBuilder>? configure = null) =>
        Build(name, settings, builder => builder.UseOrleans(silo =>
        {
            var ports = FreePorts.GetPorts(2);
            silo.ConfigureEndpoints(IPAddress.Loopback, ports[0], ports[1]).Services.AddSingleton<IFatalErrorHandler>(this);
            configure?.Invoke(silo);
            silo.UseRxRaftClustering();
        }));

    public IHost CreateClient(string clusterId, params string[] settings) =>
        Build(clusterId, settings, builder => builder.UseOrleansClient(client => client.UseRxRaftClustering()));

    public async Task<IHost> StartSiloAsync(string name, string[]? settings = null, Action<ISiloBuilder>? configure = null)
    {
        var silo = CreateSilo(name, settings, configure);
        await silo.StartAsync().WaitAsync(Wait.Limit);
        return silo;
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var host in hosts)
        {
            if (host.Services.GetRequiredService<IHostApplicationLifetime>() is
                { ApplicationStarted.IsCancellationRequested: true, ApplicationStopping.IsCancellationRequested: false })
                await host.StopAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await ((IAsyncDisposable)host).DisposeAsync();
        }

        directory.Delete(recursive: true);
    }

    bool IFatalErrorHandler.IsUnexpected(Exception exception) => true;

    void IFatalErrorHandler.OnFatalException(object? sender, string? context, Exception? exception) => fatalError.TrySetResult(context);

    ILogger ILoggerProvider.CreateLogger(string categoryName) => this;

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        Messages.Enqueue(formatter(state, exception));

    void IDisposable.Dispose() => Messages.Clear();

    private IHost Build(string name, string[]? settings, Action<HostApplicationBuilder> configure)
    {
        string[] all =
        [
            "Voters:1:Name=voter", $"Voters:1:Address={Address}", $"DataDirectory={DataDirectory}", "Storage:SegmentBytes=1048576",
            "MinElectionTimeout=00:00:00.100", "RequestTimeout=00:02:00", .. settings ?? [],
        ];
        var builder = Host.CreateEmptyApplicationBuilder(new()
        {
            Args =
            [
                $"--Orleans:Name={name}", $"--Orleans:ClusterId={name}", $"--Orleans:ServiceId={name}",
                .. all.Select(setting => $"--RxRaft:{setting}"),
            ],
        });
        builder.Logging.AddProvider(this);
        configure(builder);
        hosts.Push(builder.Build());
        return hosts.Peek();
    }
}

/// <summary>A running voter that the tests of a class share.</summary>
public sealed class SharedSilo : IAsyncLifetime
{
    private readonly LocalGroup group = new();

    public IHost Host { get; private set; } = null!;

    public async Task InitializeAsync() =>
        Host = await group.StartSiloAsync("voter", configure: silo => silo.AddRxRaftGrainStorage("other"));

    public Task DisposeAsync() => group.DisposeAsync();
}
