using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading.Tasks;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace RxRaft.Hosting;

/// <summary>Three hosts with data directories. Each can be stopped, and started again with the same options.</summary>
internal sealed class DurableHosts(string cluster = "test", int snapshotEntries = 50_000) : IDisposable
{
    private readonly string root = Directory.CreateTempSubdirectory("rxraft-").FullName;
    private readonly Dictionary<NodeId, IPEndPoint> addresses = FreePorts.GetEndPoints(1, 2, 3);
    private readonly Dictionary<int, IHost> hosts = [];

    public RaftNode<Arr<string>, string, int> this[int id] => hosts[id].Services.GetRequiredService<RaftNode<Arr<string>, string, int>>();

    /// <summary>Adds the node, with its section of the configuration.</summary>
    public Action<IServiceCollection, IConfiguration> AddNode { get; init; } =
        (services, section) => services.AddRaft(section, ListStateMachine.Instance);

    /// <summary>For the next starts.</summary>
    public int? Generation { get; set; }

    public T GetService<T>(int id) where T : notnull => hosts[id].Services.GetRequiredService<T>();

    /// <summary>Returns the data directory of a node, or another path beside it.</summary>
    public string GetPath(object name) => Path.Combine(root, $"{name}");

    public async Task Start(params int[] ids)
    {
        foreach (var id in ids)
        {
            var builder = Host.CreateEmptyApplicationBuilder(new());
            var section = TestOptions.CreateSection(
            [
                .. addresses.Select(peer => ($"Peers:{peer.Key.Value}", (string?)$"{peer.Value}")),
                ("Cluster", cluster), ("Id", $"{id}"), ("Listen", $"{addresses[new((ulong)id)]}"), ("DataDirectory", GetPath(id)),
                ("MinElectionTimeout", "00:00:00.200"), ("RequestTimeout", $"{TestHosts.MaxWait}"), ("Storage:SegmentBytes", "65536"),
                ("Snapshots:Entries", $"{snapshotEntries}"), ("Snapshots:TrailingEntries", "0"),
                .. Generation is null ? [] : new[] { ("DataGeneration", (string?)$"{Generation}") },
            ]);
            builder.Logging.AddFakeLogging();
            AddNode(builder.Services, section);
            builder.Services.AddHealthChecks().AddRaftReadiness();
            await (hosts[id] = builder.Build()).StartAsync();
        }
    }

    public void Stop(params int[] ids)
    {
        foreach (var id in ids)
            if (hosts.Remove(id, out var host)) host.Dispose();
    }

    public void Wipe(int id) => Directory.Delete(GetPath(id), recursive: true);

    public async Task<string> Save(Backup backup)
    {
        await using var file = File.Create(GetPath(Guid.NewGuid()));
        using (backup) await backup.WriteToAsync(file);
        return file.Name;
    }

    public Task WaitFor(int id, Func<NodeState, bool> condition) => GetService<RaftNode>(id).Transitions
        .FirstAsync(step => condition(step.State)).Timeout(TestHosts.MaxWait).ToTask(TestHosts.ContinuationScheduler);

    public Task WaitForLog(int id, string text) => WaitFor(id, _ => hosts[id].Services.GetFakeLogCollector().GetSnapshot()
        .Any(record => record.Level >= LogLevel.Warning && record.Message.Contains(text, StringComparison.Ordinal)));

    public async Task<string?> DescribeReadiness(int id) =>
        (await hosts[id].Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries.Single().Value.Description;

    /// <summary>Waits until all three nodes are voters, and returns their common state.</summary>
    public async Task<Arr<string>> ReadEverywhere()
    {
        foreach (var id in hosts.Keys) await WaitFor(id, state => state.Configuration == ClusterConfiguration.Of(1, 2, 3));
        return Assert.Single((await Task.WhenAll(hosts.Keys.Select(id => this[id].ReadAsync(state => state)))).Distinct());
    }

    public void Dispose()
    {
        Stop(1, 2, 3);
        Directory.Delete(root, recursive: true);
    }
}
