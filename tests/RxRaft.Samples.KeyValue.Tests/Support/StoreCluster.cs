using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net;
using System.Threading.Tasks;
using StackExchange.Redis;

namespace RxRaft.Samples.KeyValue;

/// <summary>A cluster of up to three nodes, which a test starts, kills and restarts one by one. Each is a process.</summary>
/// <param name="options">Additional options of each node.</param>
internal sealed class StoreCluster(params string[] options) : ProcessCluster
{
    private static readonly TimeSpan LeaderTimeout = TimeSpan.FromMinutes(10);
    private static readonly string[] DefaultElectionTimeout = ["--election-ms", "300-600"];     // long, because other tests run too

    /// <summary>Starts nodes, and waits until they accept clients.</summary>
    public async Task StartAsync(params IEnumerable<int> ids)
    {
        foreach (var id in ids)
            Start(id, SampleProcess.CreateCommand([
                "--id", $"{id}", "--data", GetPath(id),
                "--cluster", FormatAddresses(GetPeerPort), "--clients", FormatAddresses(GetClientPort),
                .. options.Contains("--election-ms") ? [] : DefaultElectionTimeout, .. options]));
        foreach (var id in ids) await this[id].WaitForLine($"S{id}: process");
    }

    /// <summary>Waits until a node has a leader, and returns the leader's id.</summary>
    /// <param name="reportingNode">The node that reports the leader.</param>
    public async Task<int> WaitForLeaderAsync(int reportingNode)
    {
        var leader = "";
        await WaitUntil(async () => (leader = await AskAsync()).Length > 0, LeaderTimeout, $"S{reportingNode} has a leader");
        return int.Parse(leader);

        async Task<string> AskAsync()
        {
            try
            {
                var endPoint = new IPEndPoint(IPAddress.Loopback, GetClientPort(reportingNode));
                return (await RespProbe.GetInfoAsync(endPoint, None, default))["raft_leader"];
            }
            catch (IOException)
            {
                return "";      // the node does not accept clients yet
            }
        }
    }

    public Task<ConnectionMultiplexer> ConnectAsync(int id) => ConnectToPortAsync(GetClientPort(id));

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

    private static string FormatAddresses(Func<object, int> getPort) =>
        string.Join(',', Enumerable.Range(1, 3).Select(id => $"{id}=127.0.0.1:{getPort(id)}"));
}
