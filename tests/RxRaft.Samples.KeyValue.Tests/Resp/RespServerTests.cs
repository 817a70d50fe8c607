using System.Linq;
using System.Net;
using System.Threading;
using System.Threading.Tasks;
using StackExchange.Redis;

namespace RxRaft.Samples.KeyValue;

/// <summary>StackExchange.Redis and plain text against a cluster. The programs of Redis have a test project of their own.</summary>
[Collection(RealTimeCollection.Name)]
[Trait(Category.Name, Category.Slow)]
public sealed class RespServerTests(LocalCluster cluster) : IClassFixture<LocalCluster>
{
    [Theory]
    [InlineData(RedisProtocol.Resp2)]
    [InlineData(RedisProtocol.Resp3)]
    public async Task Write_at_any_node_is_visible_at_every_node(RedisProtocol protocol)
    {
        foreach (var (port, key) in cluster.ClientPorts.Select(port => (port, $"{protocol}:{port}")))
        {
            await using var client = await StoreCluster.ConnectToPortAsync(port, protocol: protocol);
            var database = client.GetDatabase();
            Assert.True(await database.StringSetAsync(key, "v", TimeSpan.FromMinutes(1), When.NotExists));
            Assert.False(await database.StringSetAsync(key, "w", null, When.NotExists));
            Assert.Equal(4, await database.StringIncrementAsync($"{key}:n", 4));
            Assert.Equal("1", $"{await database.ExecuteAsync("CAS", key, "v", "w")}");
            Assert.True(await database.StringSetAsync([new($"{key}:a", "1"), new($"{key}:b", new byte[] { 0, 13, 10, 255 })]));

            foreach (var otherPort in cluster.ClientPorts) await AssertWritesAreVisibleAsync(otherPort, protocol, key);

            Assert.Equal(2, await database.KeyDeleteAsync([key, $"{key}:n", "none"]));
        }
    }

    [Fact]
    public async Task Pipelined_requests_are_executed_in_their_order()
    {
        await using var client = await StoreCluster.ConnectToPortAsync(cluster.ClientPorts[1]);
        var database = client.GetDatabase();
        await database.KeyDeleteAsync("order");

        var replies = Enumerable.Range(1, 200)
            .Select(i => (Append: database.StringAppendAsync("order", "x"), Length: database.StringLengthAsync("order"), i)).ToList();

        foreach (var (append, length, i) in replies) Assert.Equal((i, i), (await append, await length));
    }

    [Fact]
    public async Task Pipelined_reads_of_large_values_each_get_their_own_reply()
    {
        await using var client = await StoreCluster.ConnectToPortAsync(cluster.ClientPorts[0]);
        var values = "abc".Select(letter => new string(letter, 700_000)).ToList();
        foreach (var value in values) await client.GetDatabase().StringSetAsync($"large:{value[0]}", value);

        var batch = client.GetDatabase().CreateBatch();
        var reads = values.Select(value => batch.StringGetAsync($"large:{value[0]}")).ToList();
        batch.Execute();

        Assert.Equal(values, (await Task.WhenAll(reads)).Select(value => $"{value}"));
    }

    [Fact]
    public async Task Key_expires_even_if_no_client_writes()
    {
        await using var client = await StoreCluster.ConnectToPortAsync(cluster.ClientPorts[2]);
        var database = client.GetDatabase();
        await database.StringSetAsync("short", "v", TimeSpan.FromMilliseconds(300));
        Assert.True(await database.KeyExistsAsync("short"));

        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        for (var attempt = 0; await database.KeyExistsAsync("short"); attempt++)
        {
            Assert.True(attempt < 200, "the key still exists after ten seconds");
            await timer.WaitForNextTickAsync();
        }
    }

    [Fact]
    public async Task INFO_reports_the_health_of_each_node_and_WAIT_the_replicas()
    {
        var leaderAddress = "";
        foreach (var port in cluster.ClientPorts)
        {
            var info = await RespProbe.GetInfoAsync(new IPEndPoint(IPAddress.Loopback, port), None, default);
            Assert.Equal("healthy", info["raft_health"]);
            Assert.Matches(@"^S[123] leads T\d+$", info["raft_health_reason"]);
            Assert.Matches(@"^:[12]\r\n", await TextClient.SendAsync(port, "WAIT 1 5000\r\nQUIT\r\n"));
            leaderAddress = info["raft_leader_address"];
        }

        var leaderPort = int.Parse(leaderAddress.Split(':')[^1]);
        Assert.StartsWith(":2\r\n", await TextClient.SendAsync(leaderPort, "WAIT 2 5000\r\nQUIT\r\n"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Plain_text_is_answered_and_invalid_input_closes_the_connection()
    {
        var replies = await TextClient.SendAsync(
            cluster.ClientPorts[0], "SET \"a b\" 'c'\r\nGET \"a b\"\r\nSUBSCRIBE x\r\n*1\r\n!\r\nPING\r\n");

        Assert.Equal(
            "+OK\r\n$1\r\nc\r\n-ERR SUBSCRIBE is not supported: this store has no channels\r\n"
            + "-ERR Protocol error: expected '$', got '!'\r\n",
            replies);
    }

    private static async Task AssertWritesAreVisibleAsync(int port, RedisProtocol protocol, string key)
    {
        await using var client = await StoreCluster.ConnectToPortAsync(port, protocol: protocol);
        var database = client.GetDatabase();
        var values   = await database.StringGetAsync([key, $"{key}:n", $"{key}:a", "none"]);
        Assert.Equal(["w", "4", "1", null], values.Select(value => (string?)value));
        Assert.Equal([0, 13, 10, 255], (byte[]?)await database.StringGetAsync($"{key}:b"));
        Assert.InRange((await database.KeyTimeToLiveAsync(key))!.Value.TotalSeconds, 30, 61);
        Assert.Equal(4, await client.GetServers().Single().KeysAsync(pattern: $"{key}*", pageSize: 2).CountAsync());
    }
}
