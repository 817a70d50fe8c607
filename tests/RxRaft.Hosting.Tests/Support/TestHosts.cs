using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading.Tasks;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;

namespace RxRaft.Hosting;

/// <summary>.NET hosts with one node each, connected over loopback. The nodes are S1, S2 and so on.</summary>
internal sealed class TestHosts : IAsyncDisposable
{
    /// <summary>Maximum time to wait for something that must happen.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    /// <summary>
    /// Where a test continues after an event of a node. On the thread of the node it could not wait until the node has stopped.
    /// </summary>
    public static readonly IScheduler ContinuationScheduler = TaskPoolScheduler.Default;

    private readonly Dictionary<NodeId, IHost> hosts = [];

    private TestHosts() { }

    /// <summary>Creates and starts hosts.</summary>
    /// <param name="count">Number of hosts.</param>
    /// <param name="addNode">Adds the node to the services of a host. Receives the configuration section of the node.</param>
    /// <param name="options">Options of all nodes, beyond the required ones.</param>
    public static async Task<TestHosts> Start(
        int count, Action<HostApplicationBuilder, IConfiguration> addNode, params (string Name, string Value)[] options)
    {
        var created = Create(count, addNode, options);
        foreach (var host in created.hosts.Values) await host.StartAsync();
        return created;
    }

    /// <summary>Creates hosts without starting them.</summary>
    /// <inheritdoc cref="Start"/>
    public static TestHosts Create(
        int count, Action<HostApplicationBuilder, IConfiguration> addNode, params (string Name, string Value)[] options)
    {
        var created   = new TestHosts();
        var addresses = FreePorts.GetEndPoints([.. Enumerable.Range(1, count).Select(id => (ulong)id)]);
        foreach (var (id, address) in addresses)
        {
            var builder = Host.CreateEmptyApplicationBuilder(new());
            var defaults = addresses.Select(peer => ($"Peers:{peer.Key.Value}", $"{peer.Value}"))
                .Append(("Cluster", "test")).Append(("Id", $"{id.Value}")).Append(("Listen", $"{address}"))
                .Append(("AllowInMemoryStorage", "true"))
                .Append(("MinElectionTimeout", count == 1 ? "00:00:00.050" : "00:00:01"))
                .Append(("MaxElectionTimeout", count == 1 ? "00:00:00.100" : "00:00:02"))
                .Append(("HeartbeatInterval", count == 1 ? "00:00:00.010" : "00:00:00.100"));
            builder.Configuration.AddInMemoryCollection(defaults.Concat(options)
                .Select(option => KeyValuePair.Create($"Raft:{option.Item1}", (string?)option.Item2)));
            builder.Logging.SetMinimumLevel(LogLevel.Trace).AddFakeLogging();
            addNode(builder, builder.Configuration.GetSection("Raft"));
            created.hosts.Add(id, builder.Build());
        }

        return created;
    }

    public IReadOnlyList<NodeId> Ids => [.. hosts.Keys];

    /// <summary>The host of S1.</summary>
    public IHost First => hosts[new NodeId(1)];

    public IHost this[NodeId id] => hosts[id];

    /// <summary>Returns a service from the host of a node. Default: S1.</summary>
    public T GetService<T>(NodeId? id = null) where T : notnull => (id is { } node ? hosts[node] : First).Services.GetRequiredService<T>();

    /// <summary>Returns a node that runs the state machine <see cref="ListStateMachine"/>. Default: S1.</summary>
    public RaftNode<Arr<string>, string, int> GetNode(NodeId? id = null) => GetService<RaftNode<Arr<string>, string, int>>(id);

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
        var leaderships = Ids.Except(stopped).Select(id => GetService<IObservable<Leadership>>(id)).CombineLatest();
        var agreed = await leaderships
            .Where(all => all.Distinct().Count() == 1 && all[0].Leader.Exists(leader => !stopped.Contains(leader)))
            .FirstAsync().Timeout(MaxWait).ToTask(ContinuationScheduler);
        return agreed[0].Leader.Single();
    }

    /// <summary>Waits until a node has applied an entry. Clients may receive the result of their command before that.</summary>
    public async Task WaitForApplied(NodeId id, ulong index) => await GetService<RaftNode>(id).Transitions
        .FirstAsync(step => step.State.LastApplied >= new LogIndex(index)).Timeout(MaxWait)
        .ToTask(ContinuationScheduler);

    /// <summary>Starts the host of S1, and checks that the node applies two commands.</summary>
    public async Task StartFirstAndPropose()
    {
        await First.StartAsync();
        var node = GetNode();
        Assert.Equal(1, await node.ProposeAsync("a").WaitAsync(MaxWait));
        Assert.IsType<RequestOutcome<int>.Applied>(await node.TryProposeAsync("b").WaitAsync(MaxWait));
        Assert.False(node.Completion.IsCompleted);
    }

    /// <summary>Disposes the hosts without a transfer of leadership.</summary>
    public ValueTask DisposeAsync()
    {
        foreach (var host in hosts.Values) host.Dispose();
        return ValueTask.CompletedTask;
    }
}
