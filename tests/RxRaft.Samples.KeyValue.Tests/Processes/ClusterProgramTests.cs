using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.Threading.Tasks;

namespace RxRaft.Samples.KeyValue;

[Collection(RealTimeCollection.Name)]
[Trait(Category.Name, Category.Slow)]
public sealed class ClusterProgramTests : IDisposable
{
    private readonly string directory = Directory.CreateTempSubdirectory("rxraft-kv-").FullName;

    [Fact]
    public async Task Ctrl_C_stops_all_nodes_and_the_next_start_restores_the_data()
    {
        var (clientPort, raftPort) = LocalCluster.FindFreePorts();
        using (var program = LocalCluster.StartProgram(directory, clientPort, raftPort, "--password", "s3cret"))
        {
            var lines = await Task.WhenAll(Enumerable.Range(1, 3).Select(id =>
                program.WaitForLine($@"^S{id}: process (\d+), clients 127.0.0.1:{clientPort + id - 1}, data .*/{id}$")));
            await program.WaitForLine("^ready$");
            await using var client = await StoreCluster.ConnectToPortAsync(clientPort + 2, password: "s3cret");
            Assert.True(await client.GetDatabase().StringSetAsync("kept", "yes"));

            var nodes = lines.Select(line => Process.GetProcessById(int.Parse(line.Groups[1].Value))).ToList();
            Signals.Send(Signals.Interrupt, program.Id);
            Assert.Equal(0, await program.WaitForExit());
            Assert.All(nodes, node => Assert.True(node.WaitForExit(0)));
        }

        using var restarted = LocalCluster.StartProgram(directory, clientPort, raftPort);
        await restarted.WaitForLine("^ready$");
        Assert.Equal("$3\r\nyes\r\n+OK\r\n", await TextClient.SendAsync(clientPort, "GET kept\r\nQUIT\r\n"));
    }

    [Fact]
    public async Task Clients_need_the_password_and_the_arguments_of_nodes_do_not_show_it()
    {
        var (clientPort, raftPort) = LocalCluster.FindFreePorts();
        using var program = LocalCluster.StartProgram(directory, clientPort, raftPort, "--password", "s3cret");
        var lines = await Task.WhenAll(Enumerable.Range(1, 3).Select(id => program.WaitForLine($@"^S{id}: process (\d+)")));
        await program.WaitForLine("^ready$");

        Assert.StartsWith("-NOAUTH", await TextClient.SendAsync(clientPort, "GET kept\r\nQUIT\r\n"), StringComparison.Ordinal);
        Assert.StartsWith("-WRONGPASS", await TextClient.SendAsync(clientPort, "AUTH wrong\r\nQUIT\r\n"), StringComparison.Ordinal);
        var commandLines = await Task.WhenAll(lines.Select(line => ReadCommandLineAsync(line.Groups[1].Value)));
        Assert.All(commandLines, commandLine => Assert.DoesNotContain("s3cret", commandLine, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Exit_of_a_node_is_reported_and_no_node_outlives_the_program()
    {
        var (clientPort, raftPort) = LocalCluster.FindFreePorts();
        using var program = LocalCluster.StartProgram(directory, clientPort, raftPort);
        var killedNode    = int.Parse((await program.WaitForLine(@"S1: process (\d+)")).Groups[1].Value);
        var remainingNode = int.Parse((await program.WaitForLine(@"S2: process (\d+)")).Groups[1].Value);
        await program.WaitForLine("^ready$");

        Signals.Send(Signals.Kill, killedNode);
        await program.WaitForLine($"S1: process {killedNode} exited with {Programs.KilledExitCode}");
        await using var client = await StoreCluster.ConnectToPortAsync(clientPort + 1);
        Assert.True(await client.GetDatabase().StringSetAsync("k", "v"));

        using var node = Process.GetProcessById(remainingNode);
        program.Kill();
        await node.WaitForExitAsync().WaitAsync(TimeSpan.FromSeconds(30));
    }

    [Fact]
    public async Task Port_in_use_is_reported_in_one_line_and_stops_the_cluster()
    {
        var (clientPort, raftPort) = LocalCluster.FindFreePorts();
        using var listener = new TcpListener(IPAddress.Loopback, clientPort + 1);
        listener.Start();
        using var program = LocalCluster.StartProgram(directory, clientPort, raftPort);

        await program.WaitForLine($"^S2 cannot listen for clients on 127.0.0.1:{clientPort + 1}: Address already in use$");
        Assert.Equal(1, await program.WaitForExit());
    }

    [Fact]
    public async Task Cluster_does_not_start_with_the_data_of_only_some_nodes()
    {
        Directory.CreateDirectory(Path.Combine(directory, "1"));
        using var program = LocalCluster.StartProgram(directory, clientPort: 7000, raftPort: 8000);

        await program.WaitForLine("has data of only 1 of 3 nodes");
        Assert.Equal(2, await program.WaitForExit());
    }

    [Fact]
    public async Task Log_of_all_nodes_is_printed_to_standard_error()
    {
        var (clientPort, raftPort) = LocalCluster.FindFreePorts();
        using var program = LocalCluster.StartProgram(directory, clientPort, raftPort, "--log", "information");

        // The program forwards only the standard error of its nodes.
        await program.WaitForLine("info: RxRaft.Node.*ElectionWon: Election won by S[123]");
        await program.WaitForLine("^ready$");
        Signals.Send(Signals.Interrupt, program.Id);
        Assert.Equal(0, await program.WaitForExit());
    }

    public void Dispose() => Directory.Delete(directory, recursive: true);

    private static Task<string> ReadCommandLineAsync(string processId) => OperatingSystem.IsLinux()
        ? File.ReadAllTextAsync($"/proc/{processId}/cmdline")
        : Programs.Create("ps", "-ww", "-o", "args=", "-p", processId).RunAsync();
}
