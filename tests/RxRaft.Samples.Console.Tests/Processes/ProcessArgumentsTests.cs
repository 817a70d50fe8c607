using System.Net;

namespace RxRaft.Samples;

public sealed class ProcessArgumentsTests
{
    private const string ThreeNodes = "1=127.0.0.1:7001,2=[::1]:7002,3=localhost:7003";

    [Fact]
    public void Node_listens_on_its_address_in_the_cluster_by_default()
    {
        var node = ParseNode($"node --id 2 --cluster {ThreeNodes} --data d");

        Assert.Equal((new NodeId(2), "d", "console"), (node.Self, node.Data, node.Name.Name));
        Assert.Equal(IPEndPoint.Parse("[::1]:7002"), node.Listen);
        Assert.Equal(IPEndPoint.Parse("127.0.0.1:7003"), node.Cluster[new NodeId(3)]);
        Assert.False(node.Join || node.Plain || node.WithParent || node.AllowPlaintext);
    }

    [Fact]
    public void All_options_of_a_node_are_parsed()
    {
        var node = ParseNode("node --join --plain --allow-plaintext --id 1 --cluster 1=db.example:7,2=10.0.0.2:7 --data d --name x "
            + "--listen 0.0.0.0:8 --election-ms 300-900 --tls-cert c --tls-key k --tls-ca a");

        Assert.Equal(("x", IPEndPoint.Parse("0.0.0.0:8")), (node.Name.Name, node.Listen));
        Assert.Equal(new DnsEndPoint("db.example", 7), node.Cluster[new NodeId(1)]);
        Assert.True(node.Join && node.Plain && node.AllowPlaintext);
        Assert.Equal(Some(new TlsFiles("c", "k", "a")), node.Tls);
        Assert.Equal(
            (300.0, 900.0, 100.0),
            (node.Settings.MinElectionTimeout.TotalMilliseconds, node.Settings.MaxElectionTimeout.TotalMilliseconds,
                node.Settings.HeartbeatInterval.TotalMilliseconds));
    }

    [Fact]
    public void Child_arguments_are_parsed_to_the_same_options()
    {
        var node  = ParseNode($"node --id 3 --cluster {ThreeNodes} --data d --name x --election-ms 300-900 --join");
        var child = CommandLine.Parse(node.ToChildArguments()).IfLeft(problem => throw new ArgumentException(problem));

        var parsed = Assert.IsType<Command.Node>(child).Options;
        Assert.Equal(node.Cluster, parsed.Cluster);
        Assert.Equal(node with { Cluster = parsed.Cluster, Plain = true, WithParent = true }, parsed);
    }

    [Fact]
    public void Nodes_and_clusters_accept_a_journal_and_children_inherit_it()
    {
        var node    = ParseNode("node --id 1 --cluster 1=127.0.0.1:1 --data d --journal j");
        var cluster = Assert.IsType<Command.Cluster>(Parse("cluster --data d --journal j")).Options;

        Assert.Equal((Some("j"), Some("j")), (node.Journal, cluster.Journal));
        Assert.Contains("--journal j", string.Join(' ', node.ToChildArguments()), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("cluster --data d", 3, null)]
    [InlineData("cluster --data d --processes 9 --port 8001", 9, 8001)]
    public void Cluster_has_three_processes_by_default(string args, int processes, int? port)
    {
        var cluster = Assert.IsType<Command.Cluster>(Parse(args)).Options;

        Assert.Equal((processes, Optional(port)), (cluster.Processes, cluster.Port));
    }

    [Theory]
    [InlineData("node --cluster 1=127.0.0.1:1 --data d", "--id is needed")]
    [InlineData("node --id 1 --data d", "--cluster is needed")]
    [InlineData("node --id 1 --cluster 1=127.0.0.1:1", "--data is needed")]
    [InlineData("node --id 0 --cluster 1=127.0.0.1:1 --data d", "--id must", "'0'")]
    [InlineData("node --id S1 --cluster 1=127.0.0.1:1 --data d", "--id must", "'S1'")]
    [InlineData("node --id 4 --cluster 1=127.0.0.1:1,2=127.0.0.1:2 --data d", "--id is 4", "1=127.0.0.1:1,2=127.0.0.1:2")]
    [InlineData("node --id 1 --cluster 127.0.0.1:1 --data d", "--cluster must", "'127.0.0.1:1'")]
    [InlineData("node --id 1 --cluster 1=127.0.0.1 --data d", "--cluster must", "'1=127.0.0.1'")]
    [InlineData("node --id 1 --cluster 1=127.0.0.1:0 --data d", "--cluster must", "'1=127.0.0.1:0'")]
    [InlineData("node --id 1 --cluster 1=127.0.0.1:65536 --data d", "--cluster must", "'1=127.0.0.1:65536'")]
    [InlineData("node --id 1 --cluster 1=a/b:1 --data d", "--cluster must", "'1=a/b:1'")]
    [InlineData("node --id 1 --cluster 1=127.0.0.1:1, --data d", "--cluster must", "''")]
    [InlineData("node --id 1 --cluster 1=127.0.0.1:1,1=127.0.0.1:2 --data d", "--cluster has node 1 twice", "1=127.0.0.1:2")]
    [InlineData("node --id 1 --cluster 1=127.0.0.1:1,2=127.0.0.1:1 --data d", "--cluster has 127.0.0.1:1 twice")]
    [InlineData("node --id 1 --cluster 1=127.0.0.1:1,2=10.0.0.2:2 --data d", "--cluster", "'10.0.0.2:2'", "--allow-plaintext")]
    [InlineData("node --id 1 --cluster 1=127.0.0.1:1 --listen 0.0.0.0:1 --data d", "0.0.0.0:1", "--allow-plaintext")]
    [InlineData("node --id 1 --cluster 1=db.example:1 --allow-plaintext --data d", "--listen is needed", "'db.example:1'")]
    [InlineData("node --id 1 --cluster 1=127.0.0.1:1 --listen db:1 --data d", "--listen must", "'db:1'")]
    [InlineData("node --id 1 --cluster 1=127.0.0.1:1 --data d --name a/b", "--name", "'a/b'")]
    [InlineData("node --id 1 --cluster 1=127.0.0.1:1 --data d --election-ms 300", "--election-ms must", "'300'")]
    [InlineData("node --id 1 --cluster 1=127.0.0.1:1 --data d --election-ms 300-150", "--election-ms must", "'300-150'")]
    [InlineData("node --id 1 --cluster 1=127.0.0.1:1 --data d --election-ms 1-60000", "--election-ms must", "'1-60000'")]
    [InlineData("node --id 1 --cluster 1=127.0.0.1:1 --data d --tls-key k", "--tls-key 'k' needs --tls-cert and --tls-ca")]
    [InlineData("node --id 1 --cluster 1=127.0.0.1:1 --data d --speed 1", "'--speed'")]
    [InlineData("node --plain --plain", "--plain is given twice")]
    [InlineData("node --id", "--id needs a value")]
    [InlineData("node --id 1 --cluster 1=127.0.0.1:1 --data d --journal", "--journal needs a value")]
    [InlineData("cluster --data d --journal", "--journal needs a value")]
    [InlineData("cluster", "--data is needed")]
    [InlineData("cluster --data d --processes 0", "--processes must", "'0'")]
    [InlineData("cluster --data d --processes 10", "--processes must", "'10'")]
    [InlineData("cluster --data d --port x", "--port must", "'x'")]
    [InlineData("cluster --data d --port 65534", "--port 65534")]
    [InlineData("cluster --data d --id 1", "'--id'")]
    [InlineData("cluster --data d --name ü", "--name", "'ü'")]
    public void Invalid_arguments_are_named_in_one_line_on_standard_error(string args, params string[] expectedTexts) =>
        ProgramRun.Execute(args.Split(' ')).AssertInvalidArguments(expectedTexts);

    private static NodeOptions ParseNode(string args) => Assert.IsType<Command.Node>(Parse(args)).Options;

    private static Command Parse(string args) =>
        CommandLine.Parse(toSeq(args.Split(' '))).IfLeft(problem => throw new ArgumentException(problem));
}
