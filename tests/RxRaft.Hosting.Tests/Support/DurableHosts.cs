using System.IO;
using System.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace RxRaft.Hosting;

/// <summary>Hosts with data directories, for the recipes of operators.</summary>
internal sealed class DurableHosts : HostCluster
{
    public DurableHosts(string cluster = "test", int snapshotEntries = 50_000, int count = 3) : base(count)
    {
        IsDurable = true;
        Options["Cluster"] = cluster;
        Options["MinElectionTimeout"] = "00:00:00.200";
        Options["RequestTimeout"] = $"{MaxWait}";
        Options["Storage:SegmentBytes"] = "65536";
        Options["Snapshots:Entries"] = $"{snapshotEntries}";
        Options["Snapshots:TrailingEntries"] = "0";
    }

    public PlainNode<Arr<string>, string, int> this[NodeId id] => this.GetListNode(id);

    /// <summary>Adds the node, with its section of the configuration.</summary>
    public Action<IServiceCollection, IConfiguration> AddNode { get; init; } =
        (services, section) => services.AddRaft(section).AddStateMachine(ListStateMachine.Instance);

    public async Task<string> Save(Backup backup)
    {
        await using var file = File.Create(GetPath(Guid.NewGuid()));
        using (backup) await backup.WriteToAsync(file);
        return file.Name;
    }

    public Task WaitForWarning(NodeId id, string text) => WaitUntil(() =>
        GetLogRecords(id).Any(record => record.Level >= LogLevel.Warning && record.Message.Contains(text, StringComparison.Ordinal)));

    public async Task<string?> DescribeReadiness(NodeId id) =>
        (await GetService<HealthCheckService>(id).CheckHealthAsync()).Entries.Single().Value.Description;

    /// <summary>Waits until all three nodes are voters, and returns their common state.</summary>
    public async Task<Arr<string>> ReadEverywhere()
    {
        foreach (var id in Nodes) await WaitFor(id, state => state.Configuration == ClusterConfiguration.Of(1, 2, 3));
        return Assert.Single((await Task.WhenAll(Nodes.Select(id => this[id].ReadAsync(state => state)))).Distinct());
    }

    protected override IHost CreateHost(string[] arguments)
    {
        var builder = CreateBuilder(arguments);
        AddNode(builder.Services, builder.Configuration.GetSection("Raft"));
        builder.Services.AddHealthChecks().AddRaftReadiness();
        return builder.Build();
    }
}
