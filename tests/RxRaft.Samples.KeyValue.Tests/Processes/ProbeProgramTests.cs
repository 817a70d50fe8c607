using System.IO;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Threading.Tasks;

namespace RxRaft.Samples.KeyValue;

[Collection(RealTimeCollection.Name)]
public sealed class ProbeProgramTests
{
    private const string LeaderInfo =
        "disk_directory:/daten/größe/ünïcödé\r\nraft_role:leader\r\nraft_term:3\r\nraft_leader:1\r\nraft_health:healthy\r\n";

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Probe_reports_whether_a_node_runs_and_knows_a_leader()
    {
        using var cluster = new StoreCluster();
        var address = $"127.0.0.1:{cluster.GetClientPort(1)}";
        using (var probe = SampleProcess.Start("probe", address)) Assert.Equal(1, await probe.WaitForExit());

        await cluster.StartAsync(1);
        using (var probe = SampleProcess.Start("probe", address)) Assert.Equal(0, await probe.WaitForExit());
        using (var probe = SampleProcess.Start("probe", address, "--ready"))
        {
            await probe.WaitForLine("waiting in T0, leader ; unhealthy: S1 cannot serve: no leader for");
            Assert.Equal(1, await probe.WaitForExit());
        }

        await cluster.StartAsync(2, 3);
        for (var attempt = 1; ; attempt++)                      // on a busy computer the leader may be lost again at any time
        {
            await cluster.WaitForLeaderAsync(reportingNode: 1);
            using var probe = SampleProcess.Start("probe", address, "--ready");
            if (await probe.WaitForExit() != 0 && attempt < 20) continue;

            await probe.WaitForLine(@"(leader|follower) in T\d+, leader [123]");
            Assert.Equal(0, await probe.WaitForExit());
            return;
        }
    }

    [Fact]
    public async Task Info_of_a_node_may_contain_non_ASCII_characters() => Assert.Equal(
        (0, "leader in T3, leader 1"), await ProbeAsync($"${Encoding.UTF8.GetByteCount(LeaderInfo)}\r\n{LeaderInfo}\r\n"));

    [Theory]
    [InlineData("$18\r\nredis_version:7.2\r\n\r\n", "not a node of this store")]
    [InlineData("$-1\r\n", "unexpected reply to INFO: '$-1'")]
    public async Task Unexpected_reply_is_reported_and_ends_with_exit_code_1(string reply, string problem)
    {
        var (exitCode, output) = await ProbeAsync(reply);

        Assert.Equal(1, exitCode);
        Assert.Contains(problem, output, StringComparison.Ordinal);
    }

    /// <summary>Probes a fake server.</summary>
    /// <param name="infoReply">The reply to INFO.</param>
    private static async Task<(int ExitCode, string Output)> ProbeAsync(string infoReply)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var output = new StringWriter();
        var probe  = Task.Run(() => Program.Run(["probe", $"{listener.LocalEndpoint}"], null, "host", output, output));

        using var server = await listener.AcceptTcpClientAsync();
        var stream = server.GetStream();
        foreach (var reply in new[] { "+PONG\r\n", infoReply })
        {
            Assert.NotEqual(0, await stream.ReadAsync(new byte[1000]));
            await stream.WriteAsync(Encoding.UTF8.GetBytes(reply));
        }

        return (await probe.WaitAsync(TimeSpan.FromSeconds(60)), output.ToString().Trim());
    }
}
