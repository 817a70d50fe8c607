using System.Collections.Generic;
using System.Linq;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace RxRaft.Coordination;

/// <summary>Three nodes with settings. A test adds the clients that it needs.</summary>
internal sealed class SettingsCluster(Action<IServiceCollection>? addToNodes = null) : VirtualCluster(
    services =>
    {
        services.AddRaft(_ => { }).AddSettings();
        addToNodes?.Invoke(services);
    },
    failOnExceptions: false)
{
    public SettingsState State => Call(Leader, (IRaftClient<SettingsState> client) => client.ReadStateAsync());

    /// <param name="register">Gets the configuration of the client, which already has the keys of its file.</param>
    /// <param name="file">Each as <c>key=value</c>.</param>
    public SimulatedClient AddClient(
        string name, Action<IServiceCollection, IConfiguration>? register = null, string[]? file = null, string[]? sections = null,
        TimeSpan? startTimeout = null)
    {
        var client = Cluster.AddClient(name, services =>
        {
            var configuration = new ConfigurationManager();
            configuration.AddInMemoryCollection(
                (file ?? []).Select(line => line.Split('=', 2)).Select(pair => KeyValuePair.Create(pair[0], (string?)pair[1])));
            services.AddSingleton<IConfiguration>(configuration).AddRaftClient(_ => { }).AddSettings(sections, configuration, startTimeout);
            register?.Invoke(services, configuration);
        });
        Advance(1);
        return client;
    }

    public void Set(string key, string value) => Change(new SettingsChange().Set(key, value));

    /// <param name="process">By default the leader.</param>
    public void Change(SettingsChange change, object? process = null)
    {
        Assert.True(Call(process ?? Leader, (RaftSettings settings) => settings.TryChangeAsync(change)));
        Advance(1);
    }

    public T Read<T>(object process) where T : class => Use(process, (IOptionsMonitor<T> monitor) => monitor.CurrentValue);

    public HealthReportEntry GetHealth(object process) =>
        Call(process, (HealthCheckService health) => health.CheckHealthAsync()).Entries["raft-settings"];

    public bool HasStarted(SimulatedClient client) =>
        client.IsRunning && Use(client, (IHostApplicationLifetime host) => host.ApplicationStarted.IsCancellationRequested);
}

public sealed class OrderLimits
{
    public int MaxItems { get; set; } = 5;

    public int MaxPrice { get; set; } = 50;

    public List<string> Partners { get; } = [];

    public List<Uplink> Uplinks { get; } = [];

    public static void Bind(IServiceCollection services) => services.AddOptions<OrderLimits>().BindConfiguration("Limits");

    public sealed class Uplink
    {
        public string Host { get; set; } = "";

        public string? Proxy { get; set; }

        public int Port { get; set; } = 443;
    }
}
