using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net;
using System.Text.Json;
using System.Threading;
using System.Threading.Tasks;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;
using DotNextLogEntry = DotNext.Net.Cluster.Consensus.Raft.StateMachine.LogEntry;

namespace RxRaft.Benchmarks;

/// <summary>DotNext.Net.Cluster with its TCP transport, and its write-ahead log in chunks of 1 MiB.</summary>
/// <remarks>The state machine does nothing, or is the bank. It takes no snapshots.</remarks>
internal sealed class DotNextCluster : IAsyncDisposable
{
    private readonly List<RaftCluster> nodes = [];
    private readonly List<WriteAheadLog> logs = [];
    private readonly DirectoryInfo directory;
    private RaftCluster? leader;

    private DotNextCluster(DirectoryInfo directory) => this.directory = directory;

    public static async Task<DotNextCluster> StartAsync()
    {
        var cluster = new DotNextCluster(Directory.CreateTempSubdirectory("dotnext-benchmark-"));
        var ports   = FreePorts.GetPorts(3);
        foreach (var port in ports) cluster.AddNode(port, ports);
        foreach (var node in cluster.nodes) await node.StartAsync();

        await await Task.WhenAny(cluster.nodes.Select(node => node.WaitForLeadershipAsync()));
        cluster.leader = cluster.nodes.First(node => !node.LeadershipToken.IsCancellationRequested);
        return cluster;
    }

    public Task CommitAsync(byte[] command, CancellationToken token) => leader!.ReplicateAsync(command, token: token).AsTask();

    public async ValueTask DisposeAsync()
    {
        foreach (var node in nodes)
        {
            await node.StopAsync();
            await node.DisposeAsync();
        }

        foreach (var log in logs) await log.DisposeAsync();
        directory.Delete(recursive: true);
    }

    private void AddNode(int port, Seq<int> ports)
    {
        var (node, log) = CreateNode(port, ports, Path.Combine(directory.FullName, $"{port}"), electionMs: 1000, appliesDeposits: true);
        logs.Add(log);
        nodes.Add(node);
    }

    public static (RaftCluster Node, WriteAheadLog Log) CreateNode(
        int port, Seq<int> ports, string dataDirectory, int electionMs, bool appliesDeposits = false)
    {
        var configuration = new RaftCluster.TcpConfiguration(new IPEndPoint(IPAddress.Loopback, port))
        {
            LowerElectionTimeout = electionMs,
            UpperElectionTimeout = 2 * electionMs,
            ColdStart = false,
            ConfigurationStorage = null,                                                    // in memory
        };
        var members = ((InMemoryClusterConfigurationStorage<EndPoint>)configuration.ConfigurationStorage!)
            .CreateInitialConfigurationBuilder();
        foreach (var member in ports) members.Add(new IPEndPoint(IPAddress.Loopback, member));
        members.Build();

        var options = new WriteAheadLog.Options { Location = dataDirectory, ChunkSize = 1 << 20 };
        var log = new WriteAheadLog(options, new StateMachine(appliesDeposits));
        return (new RaftCluster(configuration) { AuditTrail = log }, log);
    }

    private sealed class StateMachine(bool appliesDeposits) : IStateMachine
    {
        private Accounts accounts = new Bank().InitialState;

        public ISnapshot? Snapshot => null;

        public ValueTask ReclaimGarbageAsync(long watermark, CancellationToken token) => ValueTask.CompletedTask;

        public ValueTask<long> ApplyAsync(DotNextLogEntry entry, CancellationToken token)
        {
            if (appliesDeposits && !entry.IsConfiguration && entry.TryGetPayload(out var payload) && !payload.IsEmpty)
            {
                var reader = new Utf8JsonReader(payload);
                accounts = JsonSerializer.Deserialize<Deposit>(ref reader)!.Apply(accounts, default).State;
            }

            return new(entry.Index);
        }
    }
}
