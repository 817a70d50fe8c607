using System.Collections.Concurrent;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading.Tasks;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using RxRaft.Hosting;
using RxRaft.Protocol;
using static RxRaft.TestSupport.Waits;

namespace RxRaft.TestSupport;

/// <summary>Real hosts in this process, connected over loopback. Tests with their own helpers derive from it.</summary>
/// <remarks>An option is written as <c>Name=value</c>, without its section <c>Raft</c>. If it is given twice, the last wins.</remarks>
public class HostCluster : IAsyncDisposable
{
    public static readonly NodeId S1 = new(1), S2 = new(2), S3 = new(3), S4 = new(4), S5 = new(5);

    private readonly Lazy<DirectoryInfo> directory = new(() => Directory.CreateTempSubdirectory("rxraft-"));
    private readonly ConcurrentDictionary<NodeId, IPEndPoint> addresses = [];
    private readonly ConcurrentDictionary<NodeId, IHost> nodes = [];
    private readonly List<IHost> hosts = [];

    /// <summary>Creates a cluster in which no host is built yet.</summary>
    /// <param name="count">The number of the initial members.</param>
    /// <param name="register">Default: a node without a state machine.</param>
    public HostCluster(int count, Action<HostApplicationBuilder, IConfiguration>? register = null)
    {
        Register = register ?? ((builder, raft) => builder.Services.AddRaft(raft));
        Ids = [.. Enumerable.Range(1, count).Select(id => new NodeId((ulong)id))];

        // Several nodes need a long timeout, so that a busy machine causes no election.
        Options["MinElectionTimeout"] = count == 1 ? "00:00:00.050" : "00:00:01";
    }

    /// <summary>The initial members: S1, S2 and so on.</summary>
    public NodeId[] Ids { get; }

    /// <summary>The nodes that have a host now.</summary>
    public IEnumerable<NodeId> Nodes => nodes.Keys.Order();

    /// <summary>The options of all later hosts. Small segments are created faster.</summary>
    public Dictionary<string, string> Options { get; } = new() { ["Cluster"] = "test", ["Storage:SegmentBytes"] = "1048576" };

    /// <summary>Adds a node or a client to each later host, given its section of the configuration.</summary>
    public Action<HostApplicationBuilder, IConfiguration> Register { get; set; }

    /// <summary>Whether each node has a data directory.</summary>
    public bool IsDurable { get; init; }

    public LogLevel MinLogLevel { get; init; } = LogLevel.Information;

    /// <summary>The host of S1.</summary>
    public IHost First => nodes[S1];

    /// <summary>The hosts of nodes and clients that this fixture has not disposed of yet, the oldest first.</summary>
    protected IReadOnlyList<IHost> Hosts => hosts;

    /// <summary>Builds hosts whose nodes are in memory and log everything, and does not start them.</summary>
    public static HostCluster Create(int count, Action<HostApplicationBuilder, IConfiguration> register, params string[] options)
    {
        var cluster = new HostCluster(count, register) { MinLogLevel = LogLevel.Trace };
        foreach (var id in cluster.Ids) cluster.Build(id, options);
        return cluster;
    }

    /// <summary>Starts hosts whose nodes are in memory and log everything.</summary>
    public static async Task<HostCluster> StartNew(
        int count, Action<HostApplicationBuilder, IConfiguration> register, params string[] options)
    {
        var cluster = Create(count, register, options);
        foreach (var host in cluster.hosts) await host.StartAsync();
        return cluster;
    }

    /// <summary>Returns the address at which a node listens. A node that is not yet a member also has one.</summary>
    public string GetAddress(NodeId id) => $"{addresses.GetOrAdd(id, _ => FreePorts.GetEndPoint())}";

    /// <summary>Returns a path in the temporary directory of the cluster. A <see cref="NodeId"/> gives the data directory.</summary>
    public string GetPath(object name) => Path.Combine(directory.Value.FullName, $"{name}");

    /// <summary>Copies the files between two directories, given by their names for <see cref="GetPath"/>.</summary>
    public void CopyDirectory(object source, object target)
    {
        Directory.CreateDirectory(GetPath(target));
        foreach (var file in Directory.GetFiles(GetPath(source))) File.Copy(file, Path.Combine(GetPath(target), Path.GetFileName(file)));
    }

    /// <summary>Returns the command line of a node.</summary>
    public virtual string[] GetNodeArguments(NodeId id, params string[] options) => ToArguments(
    [
        $"Id={id.Value}", $"Listen={GetAddress(id)}", IsDurable ? $"DataDirectory={GetPath(id)}" : "AllowInMemoryStorage=true",
        .. Ids.Append(id).Select(peer => $"Peers:{peer.Value}={GetAddress(peer)}"),
        .. Options.Select(option => $"{option.Key}={option.Value}"), .. options,
    ]);

    /// <summary>Returns the command line of a remote client of the initial members.</summary>
    public string[] GetClientArguments(params string[] options) => ToArguments(
    [
        .. Ids.Select((id, index) => $"Addresses:{index}={GetAddress(id)}"),
        .. Options.Where(option => option.Key.Split(':')[0] is "Cluster" or "RequestTimeout" or "Tls")
            .Select(option => $"{option.Key}={option.Value}"),
        .. options,
    ]);

    /// <summary>Starts a new host for a node.</summary>
    public Task<IHost> Start(NodeId id, params string[] options) => StartHost(Build(id, options));

    public async Task Start(params NodeId[] ids)
    {
        foreach (var id in ids) await Start(id, options: []);
    }

    /// <summary>Starts the initial members.</summary>
    public virtual async Task StartAll(params string[] options)
    {
        foreach (var id in Ids) await Start(id, options);
    }

    /// <summary>Starts a host without a node.</summary>
    public Task<IHost> StartClient(params string[] options) => StartHost(Add(CreateHost(GetClientArguments(options))));

    /// <summary>Disposes of the hosts of nodes, without a transfer of leadership. Ignores a node that has none.</summary>
    public Task Stop(params NodeId[] ids) =>
        Task.WhenAll(ids.Select(id => nodes.TryRemove(id, out var host) ? Remove(host) : Task.CompletedTask));

    /// <summary>Stops a node as a deployment does: it first hands its leadership over.</summary>
    public async Task ShutDown(NodeId id)
    {
        await nodes[id].StopAsync();
        await Stop(id);
    }

    /// <summary>Stops nodes, and deletes their data.</summary>
    public async Task Wipe(params NodeId[] ids)
    {
        await Stop(ids);
        foreach (var id in ids) Directory.Delete(GetPath(id), recursive: true);
    }

    public IHost GetHost(NodeId id) => nodes[id];

    /// <summary>Returns a service from the host of a node. Default: S1.</summary>
    public T GetService<T>(NodeId? id = null) where T : notnull => nodes[id ?? S1].Services.Resolve<T>();

    public RaftNode GetNode(NodeId? id = null) => GetService<RaftNode>(id);

    public bool IsLeader(NodeId id) => GetNode(id).State.Role is Role.Leader;

    /// <summary>Returns the log records of a host so far. Default: the host of S1.</summary>
    public IReadOnlyList<FakeLogRecord> GetLogRecords(NodeId? id = null)
    {
        GetService<RaftHost>(id).Running?.Log.Drained.Wait(MaxWait);
        return GetService<FakeLogCollector>(id).GetSnapshot();
    }

    /// <summary>Waits until all nodes have the same leader.</summary>
    /// <param name="stopped">Nodes that are ignored, and that must not be the leader.</param>
    public async Task<NodeId> WaitForLeader(params NodeId[] stopped)
    {
        var running = Nodes.Except(stopped).ToList();
        var agreed = await running.Select(id => GetService<IRaftNode>(id).Leadership).CombineLatest()
            .Where(all => all.Distinct().Count() == 1 && all[0].Leader is { } leader && running.Contains(leader))
            .FirstAsync().Timeout(MaxWait).ToTask(ContinuationScheduler);
        return agreed[0].Leader!.Value;
    }

    /// <summary>Waits for a step of a node after which its state meets a condition.</summary>
    public Task WaitFor(NodeId id, Func<NodeState, bool> condition) =>
        GetNode(id).Transitions.FirstAsync(step => condition(step.State)).Timeout(MaxWait).ToTask(ContinuationScheduler);

    /// <summary>Repeats a request until a leader has done it: on a busy machine, leaders change.</summary>
    public async Task RequestAtLeader(Func<RaftNode, Task<RequestOutcome>> request)
    {
        RequestOutcome? outcome = null;
        try
        {
            await WaitUntil(async () => Nodes.Where(IsLeader).ToList() is [var leader]
                && (outcome = await request(GetNode(leader)).WaitAsync(MaxWait)) is RequestOutcome.Done);
        }
        catch (TimeoutException failure)
        {
            throw new TimeoutException($"No leader has done the request. The last outcome: {outcome}", failure);
        }
    }

    /// <summary>Disposes of all hosts without a transfer of leadership, and deletes their files.</summary>
    public virtual async ValueTask DisposeAsync()
    {
        // The latest first, so that a client still reaches its cluster.
        foreach (var host in Enumerable.Reverse(hosts).ToList()) await Remove(host);
        if (directory.IsValueCreated) directory.Value.Delete(recursive: true);
        GC.SuppressFinalize(this);
    }

    /// <summary>Builds the host of a node or of a client from its command line.</summary>
    protected virtual IHost CreateHost(string[] arguments)
    {
        var builder = CreateBuilder(arguments);
        Register(builder, builder.Configuration.GetSection("Raft"));
        return builder.Build();
    }

    /// <summary>Returns a builder whose host collects its log.</summary>
    protected HostApplicationBuilder CreateBuilder(string[] arguments)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { Args = arguments });
        builder.Logging.SetMinimumLevel(MinLogLevel).AddFakeLogging();
        return builder;
    }

    /// <summary>Lets this fixture dispose of a host.</summary>
    protected IHost Add(IHost host)
    {
        lock (hosts) hosts.Add(host);
        return host;
    }

    private static string[] ToArguments(IEnumerable<string> options) => [.. options.Select(option => $"Raft:{option}")];

    private static async Task<IHost> StartHost(IHost host)
    {
        await host.StartAsync();
        return host;
    }

    private IHost Build(NodeId id, string[] options) => nodes[id] = Add(CreateHost(GetNodeArguments(id, options)));

    private Task Remove(IHost host)
    {
        lock (hosts) hosts.Remove(host);
        return ((IAsyncDisposable)host).DisposeAsync().AsTask();
    }
}
