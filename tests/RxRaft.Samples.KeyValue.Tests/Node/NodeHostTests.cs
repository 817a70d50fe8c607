using System.IO;
using System.Net.Sockets;
using System.Text;
using System.Threading.Tasks;
using StackExchange.Redis;

namespace RxRaft.Samples.KeyValue;

[Collection(RealTimeCollection.Name)]
[Trait(Category.Name, Category.Slow)]
public sealed class NodeHostTests
{
    [Fact]
    public async Task Stopping_leader_answers_pending_requests_and_then_transfers_leadership()
    {
        using var cluster = new StoreCluster(                   // with a long election timeout, because no other election may happen
            "--log", "information", "--timeout", "60000", "--election-ms", "3000-6000");
        await cluster.StartAsync(1, 2, 3);
        var leader   = await cluster.WaitForLeaderAsync(reportingNode: 1);
        var follower = leader % 3 + 1;
        cluster.SendSignal(follower % 3 + 1, Signals.Kill);    // so that WAIT 2 has to wait
        using var client = new TcpClient();
        await client.ConnectAsync("127.0.0.1", cluster.GetClientPort(leader));
        await using var stream = client.GetStream();
        var value = new string('x', 900_000);
        await stream.WriteAsync(Encoding.ASCII.GetBytes($"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n${value.Length}\r\n{value}\r\n"));
        Assert.Equal("+OK\r\n", await TextClient.ReadAsync(stream, "+OK\r\n".Length));

        // The node sends replies of more than a megabyte before it executes the next request. When they are here, it has read WAIT too.
        await stream.WriteAsync("GET k\r\nGET k\r\nWAIT 2 600000\r\n"u8.ToArray());
        var reply = $"${value.Length}\r\n{value}\r\n";
        Assert.Equal(reply + reply, await TextClient.ReadAsync(stream, 2 * reply.Length));
        cluster.SendSignal(leader, Signals.Terminate);

        Assert.Equal(":1\r\n", await TextClient.ReadAsync(stream, 1_000));      // then the connection is closed
        await cluster[leader].WaitForLine($"S{leader} stops and transfers leadership of T\\d+ to S{follower}");
        await cluster[leader].WaitForLine($"S{leader} transferred leadership to S{follower}");
        Assert.Equal(0, await cluster[leader].WaitForExit());
        await cluster[follower].WaitForLine($"TransferAccepted: .*S{leader}");
    }

    [Fact]
    public async Task Node_reports_a_storage_failure_and_exits_with_code_1()
    {
        var directory = Directory.CreateTempSubdirectory("rxraft-kv-").FullName;
        var ports     = FreePorts.GetPorts(2);
        using var node = SampleProcess.Start(
            "--id", "1", "--data", directory, "--cluster", $"1=127.0.0.1:{ports[0]}", "--clients", $"1=127.0.0.1:{ports[1]}");
        await node.WaitForLine("^S1: process");
        await using var client = await StoreCluster.ConnectToPortAsync(ports[1]);
        var database = client.GetDatabase();
        Assert.True(await database.StringSetAsync("k", "v"));

        Directory.Delete(directory, recursive: true);           // the node cannot create the next segment of its log
        var halted = node.WaitForLine("^S1 has halted: The storage in .* has failed");
        for (var i = 0; !halted.IsCompleted; i++)
        {
            try
            {
                await database.StringSetAsync($"{i % 20}", new byte[1_000_000]);
            }
            catch (Exception failure) when (failure is RedisException or TimeoutException)
            {
                await Task.Yield();                             // the node is slow or has halted
            }
        }

        await halted;
        Assert.Equal(1, await node.WaitForExit());
    }

    [Fact]
    public async Task Node_prints_a_single_line_without_the_log_option()
    {
        using var cluster = new StoreCluster();
        await cluster.StartAsync(1, 2, 3);
        var leader = await cluster.WaitForLeaderAsync(reportingNode: 1);

        cluster.SendSignal(leader, Signals.Terminate);
        Assert.Equal(0, await cluster[leader].WaitForExit());

        Assert.StartsWith($"S{leader}: process ", Assert.Single(cluster[leader].GetLines()), StringComparison.Ordinal);
    }
}
