using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Net.Http;
using System.Text.Json.Nodes;
using System.Threading;
using System.Threading.Tasks;
using CliWrap;

namespace RxRaft.Benchmarks;

/// <summary>Three etcd processes with files on disk, and a driver in Go that uses etcd's own client.</summary>
/// <param name="electionMs">The minimum election timeout. The maximum is twice as long.</param>
internal sealed class EtcdCluster(int electionMs = 1000) : ServerCluster("etcd", package: "etcd-server")
{
    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false });
    private static readonly string Put = $$"""{"key":"a2V5","value":"{{Convert.ToBase64String(new byte[64])}}"}""";

    /// <summary>Builds the driver, and starts the nodes.</summary>
    public static async Task<EtcdCluster> StartAsync()
    {
        var cluster = new EtcdCluster();
        await cluster.BuildDriverAsync();
        cluster.StartNodes();
        return cluster;
    }

    /// <summary>Measures the requests per second at the leader.</summary>
    /// <param name="test">put or get.</param>
    /// <param name="callers">Number of callers that each wait for their reply.</param>
    /// <param name="duration">Duration of the measurement.</param>
    public async Task<double> MeasureAsync(string test, int callers, TimeSpan duration)
    {
        var leader    = await FindLeaderAsync();
        var length    = FormattableString.Invariant($"{duration.TotalSeconds}s");
        var result    = await RunDriverAsync("-endpoints", leader, "-test", test, "-callers", $"{callers}", "-length", length);
        return double.Parse(result.Split(' ')[0], CultureInfo.InvariantCulture);
    }

    /// <summary>Puts a number of values while watchers at the leader watch all keys.</summary>
    /// <returns>The deliveries per second, until each watcher has got every value.</returns>
    public async Task<double> MeasureWatchAsync(int watchers, int callers, int commands)
    {
        string[] test = ["-test", "watch", "-watchers", $"{watchers}", "-callers", $"{callers}", "-commands", $"{commands}"];
        return double.Parse(await RunDriverAsync(["-endpoints", await FindLeaderAsync(), .. test]), CultureInfo.InvariantCulture);
    }

    /// <summary>Starts the driver of an <see cref="EtcdFleet"/>, whose workers connect to the given nodes.</summary>
    public TestProcess StartWorkers(IEnumerable<int> nodes, TimeSpan lifetime) =>
        StartDriver("-endpoints", FormatEndpoints(nodes), "-test", "workers", "-lifetime", $"{lifetime.TotalSeconds:F0}");

    /// <summary>Starts the driver in growth.go, with one watch for each of so many keys.</summary>
    public TestProcess StartWatches(int keys) =>
        StartDriver("-endpoints", FormatEndpoints(NodeIds), "-test", "growth", "-watchers", $"{keys}");

    public override async Task<bool> WriteAsync(int id, CancellationToken cancellationToken) =>
        await PostAsync(id, "kv/put", Put, cancellationToken) is not null;

    public override async Task<(bool IsLeader, string View)> GetStatusAsync(int id, CancellationToken cancellationToken)
    {
        var status = JsonNode.Parse(await PostAsync(id, "maintenance/status", "{}", cancellationToken) ?? throw new IOException())!;
        return ($"{status["leader"]}" == $"{status["header"]!["member_id"]}", $"{status["leader"]} {status["raftIndex"]}");
    }

    protected override Command CreateCommand(int id, string dataDirectory) => Programs.Create("etcd", [
        "--name", $"n{id}", "--data-dir", dataDirectory, "--log-level", "error", "--logger", "zap", "--log-outputs", $"{dataDirectory}.log",
        "--election-timeout", $"{electionMs}", "--heartbeat-interval", $"{electionMs / 10}",
        "--listen-client-urls", GetClientUrl(id), "--advertise-client-urls", GetClientUrl(id),
        "--listen-peer-urls", GetPeerUrl(id), "--initial-advertise-peer-urls", GetPeerUrl(id), "--initial-cluster-state", "new",
        "--initial-cluster", string.Join(',', NodeIds.Select(node => $"n{node}={GetPeerUrl(node)}"))]);

    private string DriverPath => GetPath("driver");

    private async Task<string> FindLeaderAsync() => (await RunDriverAsync("-endpoints", FormatEndpoints(NodeIds))).Trim();

    private string FormatEndpoints(IEnumerable<int> nodes) => string.Join(',', nodes.Select(id => $"127.0.0.1:{GetClientPort(id)}"));

    private TestProcess StartDriver(params string[] args) => new(PrintErrors(Programs.Create(DriverPath, args)));

    private Task<string> RunDriverAsync(params string[] args) => Programs.Create(DriverPath, args).RunAsync();

    private Task BuildDriverAsync()
    {
        var sources = Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "etcd"), "*.go");
        return Programs.Create("go", ["build", "-o", DriverPath, .. sources])
            .WithEnvironmentVariables(variables => variables
                .Set("GO111MODULE", "off").Set("GOPATH", "/usr/share/gocode").Set("GOFLAGS", "")
                .Set("GOCACHE", Path.Combine(AppContext.BaseDirectory, "etcd", "cache")))
            .RunAsync(package: "golang-go golang-etcd-server-dev");
    }

    /// <returns>Null if etcd answers with an error.</returns>
    private async Task<string?> PostAsync(int id, string path, string json, CancellationToken cancellationToken)
    {
        using var content = new StringContent(json);
        using var reply = await Http.PostAsync(new Uri($"{GetClientUrl(id)}/v3/{path}"), content, cancellationToken);
        return reply.IsSuccessStatusCode ? await reply.Content.ReadAsStringAsync(cancellationToken) : null;
    }

    private string GetClientUrl(int node) => $"http://127.0.0.1:{GetClientPort(node)}";

    private string GetPeerUrl(int node) => $"http://127.0.0.1:{GetPeerPort(node)}";
}
