using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Benchmarks;

/// <summary>Three hosts in this process, as the README starts them: TCP, files, and default settings.</summary>
internal sealed class HostedCluster<TState, TCommand, TResult>(
    IStateMachine<TState, TCommand, TResult> machine, params RaftQuery[] queries) : IAsyncDisposable
{
    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("rxraft-service-");
    private readonly string[] addresses = ServiceProcess.CreateAddresses();
    private IHost[] hosts = [];

    public RaftNode<TState, TCommand, TResult> Leader => Nodes.First(node => node.Status.Role is NodeRole.Leader);

    public IEnumerable<RaftNode<TState, TCommand, TResult>> Nodes => hosts.Select(GetNode);

    /// <summary>Whether the nodes record their inputs.</summary>
    public bool HasJournals { get; init; }

    public async Task StartAsync()
    {
        hosts = await Task.WhenAll(Enumerable.Range(1, 3).Select(StartHostAsync));
        await WaitForLeaderAsync();
    }

    public RaftClient<TState, TCommand, TResult> Connect() =>
        RaftClient.Connect(new() { Cluster = "service", Addresses = addresses }, machine);

    /// <summary>Returns the total length of a node's files. A running node may delete one at any time.</summary>
    public long GetDiskBytes(RaftNode node) =>
        new DirectoryInfo(Path.Combine(directory.FullName, $"{node.Id.Value}")).GetFiles().Sum(file => file.Exists ? file.Length : 0);

    /// <returns>The time from the start of the follower to its first read.</returns>
    public async Task<TimeSpan> RestartFollowerAsync()
    {
        await WaitForLeaderAsync();     // a forced collection may have paused all nodes for longer than the election timeout
        var index = Leader.Id.Value == 1 ? 1 : 0;
        await StopAsync(hosts[index]);
        var clock = Stopwatch.StartNew();
        hosts[index] = await StartHostAsync(index + 1);
        await GetNode(hosts[index]).ReadAsync(_ => 0);
        return clock.Elapsed;
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(hosts.Select(StopAsync));
        directory.Delete(recursive: true);
    }

    private static async Task StopAsync(IHost host)
    {
        await host.StopAsync();
        host.Dispose();
    }

    private async Task WaitForLeaderAsync() => await Task.WhenAll(Nodes.Select(node => node.ReadAsync(_ => 0)));

    private async Task<IHost> StartHostAsync(int id)
    {
        var builder = ServiceProcess.CreateNodeBuilder(id, directory.FullName, addresses);
        if (HasJournals) builder.Configuration["Raft:Journal:Directory"] = Path.Combine(directory.FullName, $"journal-{id}");
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft"), machine).ServeClients(queries);
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private static RaftNode<TState, TCommand, TResult> GetNode(IHost host) =>
        host.Services.GetRequiredService<RaftNode<TState, TCommand, TResult>>();
}
