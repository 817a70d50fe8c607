using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Net;
using System.Threading;
using System.Threading.Tasks;
using StackExchange.Redis;

namespace RxRaft.Samples.KeyValue;

/// <summary>A cluster of up to three nodes, which a test starts, kills and restarts one by one. Each is a process.</summary>
internal sealed class StoreCluster : IDisposable
{
    private static readonly TimeSpan LeaderTimeout = TimeSpan.FromMinutes(10);
    private static readonly string[] DefaultElectionTimeout = ["--election-ms", "300-600"];     // long, because other tests run too

    private readonly string directory = Directory.CreateTempSubdirectory("rxraft-kv-").FullName;
    private readonly Dictionary<int, TestProcess> nodes = [];
    private readonly Seq<int> raftPorts;
    private readonly string[] options;

    /// <param name="options">Additional options of each node.</param>
    public StoreCluster(params string[] options)
    {
        var ports = FreePorts.GetPorts(6);
        (raftPorts, ClientPorts) = (ports.Take(3).Strict(), ports.Skip(3).Strict());
        this.options = options.Contains("--election-ms") ? options : [.. DefaultElectionTimeout, .. options];
    }

    /// <summary>The port of each node for clients.</summary>
    public Seq<int> ClientPorts { get; }

    public TestProcess this[int id] => nodes[id];

    /// <summary>Starts nodes, and waits until they accept clients.</summary>
    public async Task StartAsync(params IEnumerable<int> ids)
    {
        foreach (var id in ids)
            nodes[id] = SampleProcess.Start([
                "--id", $"{id}", "--data", Path.Combine(directory, $"{id}"),
                "--cluster", FormatAddresses(raftPorts), "--clients", FormatAddresses(ClientPorts), .. options]);
        foreach (var id in ids) await nodes[id].WaitForLine($"S{id}: process");
    }

    /// <summary>Kills a node and deletes its data.</summary>
    public async Task WipeAsync(int id)
    {
        nodes[id].Kill();
        await nodes[id].WaitForExit();
        Directory.Delete(Path.Combine(directory, $"{id}"), recursive: true);
    }

    /// <summary>Waits until a node has a leader, and returns the leader's id.</summary>
    /// <param name="reportingNode">The node that reports the leader.</param>
    public async Task<int> WaitForLeaderAsync(int reportingNode)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        for (var watch = Stopwatch.StartNew(); watch.Elapsed < LeaderTimeout;)
        {
            try
            {
                var endPoint = new IPEndPoint(IPAddress.Loopback, ClientPorts[reportingNode - 1]);
                var info     = await RespProbe.GetInfoAsync(endPoint, None, default);
                if (info["raft_leader"].Length > 0) return int.Parse(info["raft_leader"]);
            }
            catch (IOException)
            {
                // The node does not accept clients yet.
            }

            await timer.WaitForNextTickAsync();
        }

        throw new TimeoutException($"S{reportingNode} has found no leader within {LeaderTimeout}");
    }

    public Task<ConnectionMultiplexer> ConnectAsync(int id) => ConnectToPortAsync(ClientPorts[id - 1]);

    /// <summary>Connects a Redis client to a single node.</summary>
    public static Task<ConnectionMultiplexer> ConnectToPortAsync(
        int port, string? password = null, RedisProtocol protocol = RedisProtocol.Resp3) =>
        ConnectionMultiplexer.ConnectAsync(new ConfigurationOptions
        {
            EndPoints            = { new IPEndPoint(IPAddress.Loopback, port) },
            Password             = password,
            Protocol             = protocol,
            AbortOnConnectFail   = false,
            BacklogPolicy        = BacklogPolicy.FailFast,
            ConnectTimeout       = 10_000,
            AsyncTimeout         = 15_000,
            ReconnectRetryPolicy = new LinearRetry(100),
        });

    public void Dispose()
    {
        foreach (var node in nodes.Values) node.Dispose();
        Directory.Delete(directory, recursive: true);
    }

    private static string FormatAddresses(Seq<int> ports) => string.Join(',', ports.Map((i, port) => $"{i + 1}=127.0.0.1:{port}"));
}
