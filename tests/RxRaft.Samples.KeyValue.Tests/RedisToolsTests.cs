using System.Linq;
using System.Threading.Tasks;

namespace RxRaft.Samples.KeyValue;

/// <summary>redis-cli and redis-benchmark against a cluster.</summary>
[Trait(Category.Name, Category.Redis)]
public sealed class RedisToolsTests(LocalCluster cluster) : IClassFixture<LocalCluster>
{
    private static readonly TimeSpan ToolTimeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Redis_cli_works_with_every_node()
    {
        foreach (var port in cluster.ClientPorts)
        {
            Assert.Equal("PONG", await RunRedisCliAsync(port, "PING"));
            Assert.Equal("OK", await RunRedisCliAsync(port, "SET", "cli", $"{port}"));
            Assert.Equal($"{port}", await RunRedisCliAsync(cluster.ClientPorts[0], "GET", "cli"));
            Assert.Equal("ERR wrong number of arguments for 'get' command", await RunRedisCliAsync(port, "GET"));
            var info = await RunRedisCliAsync(port, "INFO", "raft");
            Assert.Contains("raft_role:", info, StringComparison.Ordinal);
            Assert.Matches(@"raft_health:healthy\s+raft_health_reason:S[123] leads T\d+", info);
            Assert.Contains(await RunRedisCliAsync(port, "WAIT", "1", "5000"), (string[])["1", "2"]);
        }
    }

    [Fact]
    public async Task WAIT_at_the_leader_counts_both_followers()
    {
        var info = await RunRedisCliAsync(cluster.ClientPorts[0], "INFO", "raft");
        var leaderAddress = info.Split('\n').Single(line => line.StartsWith("raft_leader_address", StringComparison.Ordinal)).Trim();

        Assert.Equal("2", await RunRedisCliAsync(int.Parse(leaderAddress.Split(':')[^1]), "WAIT", "2", "5000"));
    }

    [Fact]
    public async Task Redis_cli_shows_a_missing_and_a_wrong_password()
    {
        using var protectedCluster = new LocalCluster("--password", "s3cret");
        await protectedCluster.InitializeAsync();
        var port = protectedCluster.ClientPorts[0];

        Assert.StartsWith("NOAUTH", await RunRedisCliAsync(port, "GET", "k"), StringComparison.Ordinal);
        Assert.Contains("WRONGPASS", await RunRedisCliAsync(port, "-a", "wrong", "PING"), StringComparison.Ordinal);
        Assert.Contains("PONG", await RunRedisCliAsync(port, "-a", "s3cret", "PING"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Redis_benchmark_completes_without_errors()
    {
        var report = await RunToolAsync(
            "redis-benchmark", "-p", $"{cluster.ClientPorts[1]}", "-t", "set,get,incr,mset", "-c", "16", "-n", "2000", "-P", "4", "--csv");

        foreach (var test in Seq("\"SET\"", "\"GET\"", "\"INCR\"", "\"MSET (10 keys)\""))
            Assert.Contains(test, report, StringComparison.Ordinal);
        Assert.DoesNotContain("Error", report, StringComparison.OrdinalIgnoreCase);
    }

    private static Task<string> RunRedisCliAsync(int port, params string[] args) => RunToolAsync("redis-cli", ["-p", $"{port}", .. args]);

    /// <summary>Runs a program, and returns its output and errors.</summary>
    private static async Task<string> RunToolAsync(string name, params string[] args)
    {
        using var process = new TestProcess(Programs.Create(name, args), "redis-tools");
        process.CloseInput();
        await process.Exited.WaitAsync(ToolTimeout);
        return process.GetText().Trim();
    }
}
