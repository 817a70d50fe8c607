using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

// Silos that compete for two cores would declare each other dead.
[assembly: CollectionBehavior(DisableTestParallelization = true)]

namespace RxRaft.Orleans;

/// <summary>Creates silos and clients in this process, for a Raft cluster whose first voter is the silo <c>voter</c>.</summary>
public sealed class LocalCluster : IAsyncLifetime, IFatalErrorHandler, ILoggerProvider, ILogger
{
    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("rxraft-");
    private readonly Stack<IHost> hosts = [];
    private readonly TaskCompletionSource<string?> fatalError = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public string Address { get; } = $"{FreePorts.GetEndPoint()}";

    public string SecondAddress { get; } = $"{FreePorts.GetEndPoint()}";

    public string DataDirectory => Path.Combine(directory.FullName, "data");

    /// <summary>The settings of the node S1 in a cluster of two.</summary>
    public string[] FirstOfTwo => [$"Peers:2={SecondAddress}", "MinElectionTimeout=00:00:00.500"];

    public string[] SecondOfTwo => [.. FirstOfTwo, "Id=2", $"Listen={SecondAddress}", $"DataDirectory={DataDirectory}.2"];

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

    /// <param name="name">The name of the silo, and that of its Orleans cluster and service: the silos share only the nodes.</param>
    /// <param name="settings">Options of the node, the Raft client or the providers, as Name=value.</param>
    /// <param name="configure">Called before <c>UseRaftClustering</c>.</param>
    public IHost CreateSilo(string name, string[]? settings = null, Action<ISiloBuilder>? configure = null) =>
        Build(name, settings, builder => builder.UseOrleans(silo =>
        {
            var ports = FreePorts.GetPorts(2);
            silo.ConfigureEndpoints(IPAddress.Loopback, ports[0], ports[1]).Services.AddSingleton<IFatalErrorHandler>(this);
            configure?.Invoke(silo);
            silo.UseRaftClustering(SiloProgram.AddCluster(builder));
        }));

    public IHost CreateClient(string clusterId, params string[] settings) => Build(clusterId, settings, builder =>
        builder.UseOrleansClient(client => client.UseRaftClustering(SiloProgram.AddCluster(builder))));

    /// <summary>Starts a voter without a silo.</summary>
    public async Task<IHost> StartNodeAsync(string[] settings, bool hasTables = true)
    {
        var node = Build("voter", settings, builder =>
        {
            var raft = SiloProgram.AddCluster(builder);
            if (hasTables) raft.AddOrleansTables();
        });
        await node.StartAsync();
        return node;
    }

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

    internal static IRaftClient<OrleansState, OrleansCommand, Answer<bool>> GetTables(IHost host) =>
        host.Services.GetRequiredService<IRaftClient<OrleansState, OrleansCommand, Answer<bool>>>();

    private IHost Build(string name, string[]? settings, Action<HostApplicationBuilder> configure)
    {
        var isVoter = name == "voter";
        string[] own = !isVoter ? [$"Addresses:0={Address}"] :
        [
            "Id=1", $"Listen={Address}", $"Peers:1={Address}", $"DataDirectory={DataDirectory}", "Storage:SegmentBytes=1048576",
            "MinElectionTimeout=00:00:00.100",
        ];
        string[] all = ["Cluster=orleans", "RequestTimeout=00:02:00", .. own, .. settings ?? []];
        var builder = Host.CreateEmptyApplicationBuilder(new()
        {
            Args =
            [
                $"--Orleans:Name={name}", $"--Orleans:ClusterId={name}", $"--Orleans:ServiceId={name}",
                .. all.Select(setting => $"--{GetSection(setting)}:{setting}"),
            ],
        });
        builder.Services.Configure<RaftClusteringOptions>(builder.Configuration.GetSection("Providers"));
        builder.Logging.AddProvider(this);
        configure(builder);
        hosts.Push(builder.Build());
        return hosts.Peek();

        string GetSection(string setting) =>
            typeof(RaftClusteringOptions).GetProperty(setting.Split('=')[0]) is not null ? "Providers" : isVoter ? "Raft" : "RaftClient";
    }
}

/// <summary>A running voter that the tests of a class share.</summary>
public sealed class SharedSilo : IAsyncLifetime
{
    private readonly LocalCluster cluster = new();

    public IHost Host { get; private set; } = null!;

    public async Task InitializeAsync() =>
        Host = await cluster.StartSiloAsync("voter", configure: silo => silo.AddRaftGrainStorage("other"));

    public Task DisposeAsync() => cluster.DisposeAsync();
}
