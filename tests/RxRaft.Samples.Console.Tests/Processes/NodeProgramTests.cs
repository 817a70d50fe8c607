using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using System.Threading.Tasks;

namespace RxRaft.Samples;

[Collection("real time")]
public sealed class NodeProgramTests : IDisposable
{
    private readonly ProcessCluster processes = new();

    private string Root => processes.RootDirectory;

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Killed_leader_is_replaced_and_recovers_from_its_storage_after_restart()
    {
        var first  = Start(1, of: 3);
        var second = Start(2, of: 3);
        var third  = Start(3, of: 3);
        TestProcess[] nodes = [first, second, third];
        await Task.WhenAll(nodes.Select(node => node.WaitForLine("Listening on .*: new$")));

        await first.ExecuteCommand("propose 100", "the count is 100$");
        var (oldLeader, oldTerm) = ParseLeader(await first.WaitForLine(@"(S\d) is leader of T(\d+)"));
        nodes[oldLeader - 1].Kill();
        var others = nodes.Where(node => node != nodes[oldLeader - 1]).ToList();
        Assert.Equal(Programs.KilledExitCode, await nodes[oldLeader - 1].WaitForExit());

        await others[0].ExecuteCommand("propose 10", "the count is 110$");
        await others[1].ExecuteCommand("count", "110$");
        var (newLeader, newTerm) = ParseLeader(await others[0].WaitForLine($@"(S[^{oldLeader}]) is leader of T(\d+)"));
        Assert.True(newLeader != oldLeader && newTerm > oldTerm, $"S{oldLeader} led T{oldTerm}, then S{newLeader} led T{newTerm}");

        var restarted = Start(oldLeader, of: 3);
        await restarted.WaitForLine($@"S{oldLeader} +Listening on .*: recovered T\d+, \d\d+ entries");
        await restarted.ExecuteCommand("count", "110$");

        foreach (var node in others.Append(restarted)) node.SendLine("quit");
        foreach (var node in others.Append(restarted)) Assert.Equal(0, await node.WaitForExit());
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Child_processes_end_when_the_process_of_the_cluster_is_killed()
    {
        using var cluster = SampleProcess.Start("cluster", "--processes", "2", "--data", Path.Combine(Root, "cluster"));
        var pid = int.Parse((await cluster.WaitForLine(@"S2: process (\d+) started")).Groups[1].Value);
        using var child = Process.GetProcessById(pid);
        await cluster.ExecuteCommand("propose 3", "the count is 3$");

        cluster.Kill();
        await child.WaitForExitAsync().WaitAsync(TimeSpan.FromSeconds(30));
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Leader_transfers_leadership_on_quit_and_node_survives_end_of_input()
    {
        var first  = Start(1, of: 2);
        var second = Start(2, of: 2);
        await second.ExecuteCommand("propose 1", "the count is 1$");

        // On a busy machine, the first leader may be too slow to keep its term.
        const string LeaderLine = @"(S\d) is leader of T(\d+)";
        await second.WaitForLine(LeaderLine);
        var (leaderId, _) = ParseLeader(Regex.Matches(second.GetText(), LeaderLine)[^1]);
        var (leader, other) = leaderId == 1 ? (first, second) : (second, first);

        other.CloseInput();
        leader.SendLine("quit");
        Assert.Equal(0, await leader.WaitForExit());
        await other.WaitForLine($"S{leaderId} transfers its leadership");
    }

    [Fact]
    public void Data_of_another_node_or_cluster_is_rejected_in_one_line()
    {
        FileStorage.Open(Root, new ClusterName("console"), new NodeId(1)).Dispose();

        AssertRejected("node --id 2 --cluster 1=127.0.0.1:1,2=127.0.0.1:2", exitCode: 1, "S1, not to S2", Root);
        AssertRejected("node --id 1 --name other --cluster 1=127.0.0.1:1", exitCode: 1, "console, not to other", Root);
    }

    [Fact]
    public void Damaged_data_is_rejected_in_one_line_with_file_and_offset()
    {
        FileStorage.Open(Root, new ClusterName("console"), new NodeId(1)).Dispose();
        var log = Directory.GetFiles(Root, "log-*").Order(StringComparer.Ordinal).First();
        using (var file = File.OpenWrite(log)) file.Write("damage"u8);

        AssertRejected("node --id 1 --cluster 1=127.0.0.1:1", exitCode: 1, log, "at byte ", $"delete {Root}, start it with --join");
    }

    [Fact]
    public void Port_in_use_is_rejected_in_one_line()
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();

        AssertRejected($"node --id 1 --cluster 1={other.LocalEndpoint}", exitCode: 1,
            $"S1 cannot listen on {other.LocalEndpoint}: port {((IPEndPoint)other.LocalEndpoint).Port} is in use");
        var port = ((IPEndPoint)other.LocalEndpoint).Port;
        AssertRejected($"cluster --processes 1 --port {port}", exitCode: 1,
            $"--port {port}: the cluster needs 1 ports from there, and these are in use on 127.0.0.1: {port}");
    }

    [Fact]
    public void Node_that_cannot_start_releases_its_port_and_its_directory()
    {
        var address = new IPEndPoint(IPAddress.Loopback, FreePorts.GetPorts(1)[0]);
        var options = new NodeOptions(new NodeId(1), new() { [new(1)] = address }, address, Root)
        {
            Settings = ProtocolOptions.Paper with { HeartbeatInterval = TimeSpan.Zero },
        };

        var failure = StartFailure.TryStart(options).Match(Left: problem => problem, Right: _ => throw new InvalidOperationException());

        Assert.Equal(new StartFailure("HeartbeatInterval is 0.0 ms: it must be above 0 ms", 2), failure);
        using var other = new TcpListener(address);
        other.Start();
        FileStorage.Open(Root, options.Name, options.Self).Dispose();
    }

    [Fact]
    public void Invalid_certificates_are_rejected_in_one_line_with_the_file()
    {
        var (certificate, key) = CreateCertificate("node");
        var (_, otherKey) = CreateCertificate("another");
        var empty = Path.Combine(Root, "empty.pem");
        File.WriteAllText(empty, "nothing");
        const string Node = "node --id 1 --cluster 1=127.0.0.1:1";

        AssertRejected($"{Node} --tls-cert {empty} --tls-key {key} --tls-ca {certificate}", exitCode: 2, $"--tls-cert '{empty}'");
        AssertRejected(
            $"{Node} --tls-cert {certificate} --tls-key {otherKey} --tls-ca {certificate}", exitCode: 2, $"--tls-key '{otherKey}'");
        AssertRejected(
            $"{Node} --tls-cert {certificate} --tls-key {key} --tls-ca {empty}", exitCode: 2,
            $"--tls-ca: '{empty}' contains no certificate");
    }

    [Fact]
    public void Missing_certificates_are_rejected_in_one_line() =>
        AssertRejected(
            $"node --id 1 --cluster 1=127.0.0.1:1 --tls-cert {Root}/c --tls-key {Root}/k --tls-ca {Root}/a", exitCode: 2,
            "--tls-cert", $"'{Root}/c'");

    [Fact]
    public void Cluster_needs_the_data_of_all_its_nodes_or_of_none()
    {
        Directory.CreateDirectory(Path.Combine(Root, "1"));
        Directory.CreateDirectory(Path.Combine(Root, "2"));

        AssertRejected("cluster --processes 3", exitCode: 2, "--processes is 3", "1, 2", Root);
    }

    public void Dispose() => processes.Dispose();

    private void AssertRejected(string args, int exitCode, params string[] expectedTexts)
    {
        var run = ProgramRun.Execute([.. args.Split(' '), "--data", Root]);

        Assert.Equal((exitCode, ""), (run.ExitCode, run.Output));
        run.AssertSingleErrorLine(expectedTexts);
    }

    private (string Certificate, string Key) CreateCertificate(string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var created = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        var (certificateFile, keyFile) = (Path.Combine(Root, $"{name}.pem"), Path.Combine(Root, $"{name}.key"));
        File.WriteAllText(certificateFile, created.ExportCertificatePem());
        File.WriteAllText(keyFile, key.ExportECPrivateKeyPem());
        return (certificateFile, keyFile);
    }

    /// <param name="of">The size of the cluster.</param>
    private TestProcess Start(int id, int of)
    {
        var cluster = string.Join(',', Enumerable.Range(1, of).Select(peer => $"{peer}=127.0.0.1:{processes.GetPeerPort(peer)}"));
        return processes.Start(id, SampleProcess.CreateCommand(
            "node", "--plain", "--id", $"{id}", "--cluster", cluster, "--data", processes.GetPath(id), "--election-ms", "300-600"));
    }

    private static (int Node, int Term) ParseLeader(Match match) =>
        (int.Parse(match.Groups[1].Value[1..]), int.Parse(match.Groups[2].Value));
}
