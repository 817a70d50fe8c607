using System.Net;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Xunit.Sdk;
using Xunit.v3;

// Silos that compete for two cores would declare each other dead.
[assembly: Parallelization(Mode = ParallelMode.None)]

namespace RxRaft.Orleans;

/// <summary>Creates silos and clients in this process, for a Raft cluster whose first voter is the silo <c>voter</c>.</summary>
public sealed class LocalCluster : HostCluster, IFatalErrorHandler
{
    private readonly TaskCompletionSource<string?> fatalError = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public LocalCluster() : base(count: 1)
    {
        IsDurable = true;
        Options["Cluster"] = "orleans";
        Options["RequestTimeout"] = "00:02:00";
        Options["MinElectionTimeout"] = "00:00:00.100";
    }

    public string Address => GetAddress(S1);

    public string SecondAddress => GetAddress(S2);

    public string DataDirectory => GetPath(S1);

    /// <summary>The settings of the node S1 in a cluster of two.</summary>
    public string[] FirstOfTwo => [$"Peers:2={SecondAddress}", "MinElectionTimeout=00:00:00.500"];

    public string[] SecondOfTwo => [.. FirstOfTwo, "Id=2", $"Listen={SecondAddress}", $"DataDirectory={GetPath(S2)}"];

    /// <summary>The reason for which Orleans would have ended the process.</summary>
    public Task<string?> FatalError => fatalError.Task;

    public IEnumerable<string> Messages =>
        Hosts.SelectMany(host => host.Services.GetFakeLogCollector().GetSnapshot()).Select(record => record.Message);

    /// <summary>Creates a provider of a silo again, for a new Orleans cluster and service, so that it begins empty.</summary>
    public static T CreateProvider<T>(IHost silo, string? id = null, params object[] arguments)
    {
        id ??= $"{Guid.NewGuid()}";
        var options = new OptionsWrapper<ClusterOptions>(new() { ClusterId = id, ServiceId = id });
        return ActivatorUtilities.CreateInstance<T>(silo.Services, [options, .. arguments]);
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

    public override async ValueTask DisposeAsync()
    {
        foreach (var host in Hosts.Reverse())
        {
            if (host.Services.GetRequiredService<IHostApplicationLifetime>() is
                { ApplicationStarted.IsCancellationRequested: true, ApplicationStopping.IsCancellationRequested: false })
                await host.StopAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await base.DisposeAsync();
    }

    bool IFatalErrorHandler.IsUnexpected(Exception exception) => true;

    void IFatalErrorHandler.OnFatalException(object? sender, string? context, Exception? exception) => fatalError.TrySetResult(context);

    internal static IRaftClient<OrleansState> GetTables(IHost host) => host.Services.GetRequiredService<IRaftClient<OrleansState>>();

    private IHost Build(string name, string[]? settings, Action<HostApplicationBuilder> configure)
    {
        var isForProviders = (settings ?? []).ToLookup(
            setting => typeof(RaftClusteringOptions).GetProperty(setting.Split('=')[0]) is not null);
        string[] options = [.. isForProviders[false]];
        var raft = name == "voter"
            ? GetNodeArguments(S1, options)
            : GetClientArguments(options).Select(argument => argument.Replace("Raft:", "RaftClient:", StringComparison.Ordinal));
        var builder = CreateBuilder(
        [
            $"Orleans:Name={name}", $"Orleans:ClusterId={name}", $"Orleans:ServiceId={name}",
            .. raft, .. isForProviders[true].Select(setting => $"Providers:{setting}"),
        ]);
        builder.Services.Configure<RaftClusteringOptions>(builder.Configuration.GetSection("Providers"));
        configure(builder);
        return Add(builder.Build());
    }
}

/// <summary>A running voter that the tests of a class share.</summary>
public sealed class SharedSilo : IAsyncLifetime
{
    private readonly LocalCluster cluster = new();

    public IHost Host { get; private set; } = null!;

    public async ValueTask InitializeAsync() =>
        Host = await cluster.StartSiloAsync("voter", configure: silo => silo.AddRaftGrainStorage("other"));

    public ValueTask DisposeAsync() => cluster.DisposeAsync();
}
