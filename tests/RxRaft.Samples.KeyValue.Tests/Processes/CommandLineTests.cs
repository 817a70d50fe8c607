using System.IO;
using Microsoft.Extensions.Logging;

namespace RxRaft.Samples.KeyValue;

public sealed class CommandLineTests
{
    private const string NodeArgs = "--id 1 --data d --cluster 1=127.0.0.1:1,2=127.0.0.1:2 --clients 1=127.0.0.1:3,2=127.0.0.1:4";

    [Fact]
    public void Default_is_a_cluster_of_three_nodes_at_port_6380() => Assert.Equal(
        new ClusterOptions("./kv-data", 6380, 16380, None, Seq<string>()), ParseCluster(""));

    [Fact]
    public void Shared_options_of_a_cluster_are_passed_to_its_nodes_unchanged()
    {
        var options = ParseCluster("--port 7000 --raft-port 8000 --timeout 300 --lease-reads --election-ms 50-100 --password p");

        Assert.Equal((7000, 8000, Some("p")), (options.FirstClientPort, options.FirstRaftPort, options.Password));
        Assert.Equal(Seq("--election-ms", "50-100", "--timeout", "300", "--lease-reads"), options.SharedArguments);
    }

    [Fact]
    public void Node_listens_at_its_own_addresses_in_the_lists_by_default()
    {
        var node = ParseNode(NodeArgs);
        Assert.Equal(("127.0.0.1:1", "127.0.0.1:3"), ($"{node.RaftEndPoint}", $"{node.ClientEndPoint}"));

        var other = ParseNode($"{NodeArgs} --listen-clients 127.0.0.1:9 --lease-reads --timeout 7");
        Assert.Equal(("127.0.0.1:1", "127.0.0.1:9"), ($"{other.RaftEndPoint}", $"{other.ClientEndPoint}"));
        Assert.Equal((true, TimeSpan.FromMilliseconds(7)), (other.Settings.UseLeaseReads, other.RequestTimeout));
    }

    [Fact]
    public void Id_from_host_name_is_the_number_of_the_pod_plus_one() =>
        Assert.Equal(new NodeId(2), ParseNode(NodeArgs.Replace("--id 1", "--id-from-host-name")).NodeId);

    [Fact]
    public void Log_is_off_by_default()
    {
        Assert.Equal(None, ParseNode(NodeArgs).MinLogLevel);
        Assert.Equal(LogLevel.Debug, ParseNode($"{NodeArgs} --log debug").MinLogLevel);
        Assert.Equal(Seq("--log", "debug"), ParseCluster("--log debug").SharedArguments);
    }

    [Fact]
    public void Password_option_takes_precedence_over_the_environment()
    {
        Assert.Equal("e", ParseNode(NodeArgs, environmentPassword: "e").Password);
        Assert.Equal("a", ParseNode($"{NodeArgs} --password a", environmentPassword: "e").Password);
    }

    [Theory]
    [InlineData("serve", "unknown command 'serve'")]
    [InlineData("--prot 1", "unknown option '--prot'")]
    [InlineData("--port 0", "--port must be a whole number from 1 to 65535, not '0'")]
    [InlineData("--port 60000", "--raft-port 70000, which is --port plus 10000, leaves no ports for 3 processes")]
    [InlineData("--port 65534", "--port 65534 leaves no ports for 3 processes")]
    [InlineData("--port 7000 --raft-port 7002", "--port 7000 and --raft-port 7002 are less than 3 apart")]
    [InlineData("--timeout 0", "--timeout must be a whole number of milliseconds from 1 to 600000, not '0'")]
    [InlineData("--election-ms 300-150", "--election-ms must be two numbers from 15 to 60000, the smaller first")]
    [InlineData(NodeArgs + " --port 7000", "--port and --raft-port are for a cluster, not for a single node")]
    [InlineData("--id 1", "--cluster is needed")]
    [InlineData("--id 1 --cluster 1=127.0.0.1:1", "--clients is needed")]
    [InlineData("--id 3 --data d --cluster 1=127.0.0.1:1 --clients 1=127.0.0.1:2", "--id is 3, which is not in --cluster 1=127.0.0.1:1")]
    [InlineData("--id 1 --data d --cluster 1=127.0.0.1:1 --clients 2=127.0.0.1:2", "--id is 1, which is not in --clients 2=127.0.0.1:2")]
    [InlineData("--id 1 --data d --cluster 1=127.0.0.1 --clients 1=a:1", "'1=127.0.0.1' is not id=host:port")]
    [InlineData("--id 1 --data d --cluster 1=10.0.0.1:1 --clients 1=127.0.0.1:2", "10.0.0.1:1 is not a loopback address")]
    [InlineData("--id 1 --data d --cluster 1=127.0.0.1:1 --clients 1=10.0.0.1:2", "use --password, or set RXRAFT_KV_PASSWORD")]
    [InlineData(
        "--id 1 --data d --cluster 1=127.0.0.1:1 --clients 1=h:2",
        "--listen-clients is needed, because --clients has the host name 'h:2' for this node")]
    [InlineData(NodeArgs + " --tls-cert c", "--tls-cert 'c' needs --tls-key and --tls-ca too")]
    [InlineData("--id-from-host-name --id 1", "--id 1 and --id-from-host-name exclude each other: use one of them")]
    [InlineData("--id-from-host-name", "the host name 'laptop' does not end in a hyphen and a number")]
    [InlineData("--log loud", "--log must be one of trace, debug, information, warning, error, critical, not 'loud'")]
    [InlineData("probe", "probe needs an address")]
    [InlineData("probe here", "'here' is not host:port")]
    public void Invalid_arguments_are_reported_in_one_line_with_exit_code_2(string args, string problem)
    {
        using var output = new StringWriter();
        using var errors = new StringWriter();

        Assert.Equal(2, Program.Run(Split(args), password: null, hostName: "laptop", output, errors));
        Assert.Contains(problem, $"{errors}", StringComparison.Ordinal);
        Assert.Equal((1, ""), ($"{errors}".AsSpan().Count('\n'), $"{output}"));
    }

    [Fact]
    public void Help_lists_every_option()
    {
        using var output = new StringWriter();
        Assert.Equal(0, Program.Run(["--help"], password: null, hostName: "laptop", output, TextWriter.Null));

        var options = NodeArguments.SharedOptions.Map(option => option.Name).Concat(Seq(
            "--id", "--cluster", "--clients", "--id-from-host-name", "--data", "--password", "--port", "--raft-port", "--listen", "--join",
            "--tls-ca", "--allow-plaintext", "probe"));
        foreach (var option in options) Assert.Contains(option, $"{output}", StringComparison.Ordinal);
    }

    private static ClusterOptions ParseCluster(string args) => Assert.IsType<Command.Cluster>(Parse(args, None)).Options;

    private static StoreOptions ParseNode(string args, string? environmentPassword = null) =>
        Assert.IsType<Command.Node>(Parse(args, Optional(environmentPassword))).Options;

    /// <returns>The command, or the text of the problem.</returns>
    private static object Parse(string args, Option<string> password) =>
        CommandLine.Parse(toSeq(Split(args)), password, "kv-1").Match(command => (object)command, problem => problem);

    private static string[] Split(string args) => args.Split(' ', StringSplitOptions.RemoveEmptyEntries);
}
