using System.Net;
using static RxRaft.Samples.CommandOptions;

namespace RxRaft.Samples;

/// <summary>Parses the options of the commands <c>node</c> and <c>cluster</c>.</summary>
internal static class ProcessArguments
{
    private static readonly Cli.Option<string> Data = CreateDirectory(
        "--data",
        "Directory for the stored data; created if it is missing. A node that starts again with the same directory continues where it "
        + "stopped. 'cluster' uses a subdirectory for each node: 1, 2 and so on. Required.");

    private static readonly Cli.Option<ClusterName> Name = Create(
        "--name name", "Name of the cluster. Nodes reject nodes and data of other clusters. Default: console.",
        NodeOptionParser.ParseClusterName);

    private static readonly Cli.Option<ProtocolOptions> ElectionTimeout = Create(
        "--election-ms min-max",
        "Range of the election timeout, the same for all nodes. The heartbeat interval is a third of the minimum. Default: 150-300.",
        ParseElectionTimeout);

    private static readonly Cli.Option<string> JournalDirectory = CreateDirectory(
        "--journal", "Records every step for 'rxraft replay', at most 256 MiB. 'cluster' uses a subdirectory for each node.");

    private static readonly Cli.Option<int> Processes =
        CreateNumber("--processes", "Number of nodes, from 1 to 9. Default: 3.", 1, ClusterDirectory.MaxNodeCount);

    private static readonly Cli.Option<int> Port = CreateNumber(
        "--port", "Port of the first node. The others use the next ports. Default: free ports from 7001.", 1, IPEndPoint.MaxPort);

    private static readonly Cli.Option<NodeId> Id = Create("--id number", "Number of this node. Required.", NodeOptionParser.ParseId);

    private static readonly Cli.Option<NodeAddresses> Addresses = Create(
        "--cluster list",
        "Addresses of all nodes: 1=host:port,2=host:port and so on. With a new data directory these are the first members, so give "
        + "the same list to all of them. Required.",
        text => NodeOptionParser.ParseAddresses("--cluster", text));

    private static readonly Cli.Option<IPEndPoint> Listen = Create(
        "--listen address:port", "Local address, if it differs from the one in --cluster.",
        text => NodeOptionParser.ParseListenAddress("--listen", text));

    private static readonly Cli.Option<bool> Join = CreateFlag(
        "--join",
        "A new node does not ask to join: it waits until the leader receives 'add'. Send 'peer' to the other nodes first. --cluster "
        + "must contain this node too.");

    private static readonly Cli.Option<bool> AllowPlaintext =
        CreateFlag("--allow-plaintext", "Allows connections without TLS also to other computers.");

    private static readonly Cli.Option<bool> Plain = CreateFlag("--plain", "Prints one line per event instead of the live view.");

    private static readonly Cli.Option<bool> WithParent = new("--with-parent") { Hidden = true };

    public static readonly Cli.Command Cluster =
        new("cluster", "Runs a real cluster on this computer, with one process per node. This process is node 1.")
        {
            Data, Processes, Port, Name, ElectionTimeout, JournalDirectory,
        };

    public static readonly Cli.Command Node = CreateNodeCommand();

    public static Either<string, Command> ReadNode(Cli.ParseResult input) =>
        from self in input.Require(Id)
        from cluster in input.Require(Addresses)
        from data in input.Require(Data)
        from tls in NodeOptionParser.ReadTlsFiles(input)
        from ownAddress in cluster.Find(self)
            .ToEither($"--id is {self.Value}, which is not in --cluster {Address.FormatCluster(cluster)}")
        from listen in input.Find(Listen).Match(
            Right<string, IPEndPoint>, () => NodeOptionParser.GetDefaultListenAddress("--listen", "--cluster", ownAddress))
        from node in CheckEncryption(new NodeOptions(self, cluster, listen, data)
        {
            Name           = input.Find(Name).IfNone(NodeOptions.DefaultName),
            Join           = input.GetValue(Join),
            Journal        = input.Find(JournalDirectory),
            Tls            = tls,
            AllowPlaintext = input.GetValue(AllowPlaintext),
            Settings       = input.Find(ElectionTimeout).IfNone(NodeOptions.DefaultSettings),
            Plain          = input.GetValue(Plain),
            WithParent     = input.GetValue(WithParent),
        })
        select (Command)new Command.Node(node);

    public static Either<string, Command> ReadCluster(Cli.ParseResult input)
    {
        var (processes, port) = (input.Find(Processes).IfNone(3), input.Find(Port));
        if (port.Case is int first && first + processes - 1 > IPEndPoint.MaxPort)
            return $"--port {first} is too high for {processes} processes with one port each";

        var name     = input.Find(Name).IfNone(NodeOptions.DefaultName);
        var settings = input.Find(ElectionTimeout).IfNone(NodeOptions.DefaultSettings);
        return from data in input.Require(Data)
               select (Command)new Command.Cluster(new(processes, data, port, name, settings) { Journal = input.Find(JournalDirectory) });
    }

    private static Cli.Command CreateNodeCommand()
    {
        var command = new Cli.Command("node", "Runs one real node, for a cluster on several computers.")
        {
            Id, Addresses, Data, Listen, Join, Name, ElectionTimeout, JournalDirectory, Plain, WithParent, AllowPlaintext,
        };
        foreach (var option in NodeOptionParser.TlsOptions) command.Add(option);
        return command;
    }

    private static Either<string, ProtocolOptions> ParseElectionTimeout(string text) =>
        NodeOptionParser.ParseElectionTimeout(text, NodeOptions.CreateSettings);

    /// <summary>Rejects plain text between hosts, unless it is explicitly allowed.</summary>
    private static Either<string, NodeOptions> CheckEncryption(NodeOptions node) =>
        node.Tls.IsSome || node.AllowPlaintext
            ? node
            : NodeOptionParser.FindUnprotectedAddress(node.Listen, node.Cluster).Match(
                Left<string, NodeOptions>, () => Right<string, NodeOptions>(node));
}
