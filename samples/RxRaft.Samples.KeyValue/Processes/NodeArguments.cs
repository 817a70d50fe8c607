using System.Net;
using Microsoft.Extensions.Logging;
using RxRaft.Hosting;
using static RxRaft.Samples.CommandOptions;

namespace RxRaft.Samples.KeyValue;

/// <summary>Parses the arguments of a single node.</summary>
internal static class NodeArguments
{
    private const int MaxTimeoutMilliseconds = 600_000;
    private const int MinClientMebibytes = 8, MaxClientMebibytes = 1 << 20;         // the minimum has room for the largest request

    private static readonly Seq<LogLevel> LogLevels = Seq(
        LogLevel.Trace, LogLevel.Debug, LogLevel.Information, LogLevel.Warning, LogLevel.Error, LogLevel.Critical);

    private static readonly Cli.Option<ClusterName> Name = Create(
        "--name name", "Name of the cluster. Nodes and data of other clusters are rejected. Default: kv.",
        NodeOptionParser.ParseClusterName);

    private static readonly Cli.Option<ProtocolOptions> ElectionTimeout = Create(
        "--election-ms min-max",
        "Election timeout; its minimum is four to six heartbeat intervals. Must be the same at every node. Default: 1000-2000.",
        text => NodeOptionParser.ParseElectionTimeout(text, StoreOptions.CreateSettings));

    private static readonly Cli.Option<int> Timeout = CreateNumber(
        "--timeout", "How many milliseconds a request waits for a leader, and for its result. Default: 5000.",
        1, MaxTimeoutMilliseconds, " of milliseconds");

    private static readonly Cli.Option<LogLevel> Log = Create(
        "--log level", "Writes a log to standard error: trace, debug, information, warning, error or critical.", ParseLogLevel);

    private static readonly Cli.Option<int> ClientMebibytes = CreateNumber(
        "--client-memory",
        "Limit in MiB for the unread replies and half-sent requests of all clients of a node. Above it, the clients that have stalled "
        + "longest are disconnected. Default: 128.",
        MinClientMebibytes, MaxClientMebibytes, " of MiB");

    private static readonly Cli.Option<bool> LeaseReads = CreateFlag(
        "--lease-reads", "The leader reads without a round to a quorum. This relies on clocks that run at the same rate.");

    private static readonly Cli.Option<NodeId> Id = Create("--id number", "One node: its id. Required, or:", NodeOptionParser.ParseId);

    private static readonly Cli.Option<bool> IdFromHostName =
        CreateFlag("--id-from-host-name", "One node: its id is the number at the end of the host name, plus 1: kv-0 is node 1.");

    private static readonly Cli.Option<NodeAddresses> RaftAddresses = CreateAddresses(
        "--cluster",
        "One node: addresses of the nodes for each other: 1=host:port,2=host:port and so on. On new disks these are the first members, "
        + "and every node must have the same list. Required.");

    private static readonly Cli.Option<NodeAddresses> ClientAddresses =
        CreateAddresses("--clients", "One node: addresses of the nodes for clients, in the same form. Required.");

    private static readonly Cli.Option<IPEndPoint> RaftListen =
        CreateListenAddress("--listen", "One node: where it listens for nodes, if not at its address in --cluster.");

    private static readonly Cli.Option<IPEndPoint> ClientListen =
        CreateListenAddress("--listen-clients", "One node: where it listens for clients, if not at its address in --clients.");

    private static readonly Cli.Option<bool> Join =
        CreateFlag("--join", "One node: with a new disk, it creates no cluster, and waits for RAFT ADD.");

    private static readonly Cli.Option<bool> AllowPlaintext =
        CreateFlag("--allow-plaintext", "One node: allows nodes to connect without TLS on addresses other than loopback.");

    private static readonly Cli.Option<bool> WithParent = new("--with-parent") { Hidden = true };

    /// <summary>Options that a local cluster also accepts and passes to its nodes.</summary>
    public static readonly Seq<Cli.Option> SharedOptions =
        Seq<Cli.Option>(Name, ElectionTimeout, Timeout, Log, ClientMebibytes, LeaseReads);

    /// <summary>Options that only a single node has.</summary>
    public static readonly Seq<Cli.Option> OwnOptions =
        Seq<Cli.Option>(Id, IdFromHostName, RaftAddresses, ClientAddresses, RaftListen, ClientListen, Join, AllowPlaintext, WithParent)
            .Concat(NodeOptionParser.TlsOptions.Map(option => (Cli.Option)option)).Strict();

    /// <summary>Returns the shared options as arguments for the nodes of a cluster.</summary>
    public static Seq<string> FormatSharedOptions(Cli.ParseResult input) => SharedOptions.Filter(input.Has)
        .Bind(option => option.Name.Cons(toSeq(input.GetResult(option)!.Tokens).Map(token => token.Value))).Strict();

    /// <param name="directory">The data directory, or the problem that it is missing.</param>
    /// <param name="hostName">Name of this host, for <c>--id-from-host-name</c>.</param>
    /// <returns>The command, or a single line with the problem.</returns>
    public static Either<string, Command> Read(
        Cli.ParseResult input, Either<string, string> directory, Option<string> password, string hostName)
    {
        var error           = new FirstError();
        var nodeId          = error.Unwrap(ReadNodeId(input, hostName));
        var raftAddresses   = error.Unwrap(input.Require(RaftAddresses));
        var clientAddresses = error.Unwrap(input.Require(ClientAddresses));
        var dataDirectory   = error.Unwrap(directory);
        if (error.Message.Case is string missing) return missing;

        var settings = input.Find(ElectionTimeout).IfNone(StoreOptions.DefaultSettings);
        var node = new StoreOptions(nodeId, raftAddresses!, clientAddresses!, dataDirectory!)
        {
            RaftEndPoint    = error.Unwrap(GetEndPoint(input, RaftAddresses, RaftListen, nodeId))!,
            ClientEndPoint  = error.Unwrap(GetEndPoint(input, ClientAddresses, ClientListen, nodeId))!,
            Cluster         = input.Find(Name).IfNone(StoreOptions.DefaultCluster),
            Settings        = settings with { UseLeaseReads = input.GetValue(LeaseReads) },
            RequestTimeout  = input.Find(Timeout).Match(ms => TimeSpan.FromMilliseconds(ms), StoreOptions.DefaultRequestTimeout),
            MinLogLevel     = input.Find(Log),
            Tls             = error.Unwrap(NodeOptionParser.ReadTlsFiles(input)),
            Password        = password,
            Join            = input.GetValue(Join),
            AllowPlaintext  = input.GetValue(AllowPlaintext),
            StopsWithParent = input.GetValue(WithParent),
            MaxClientMemoryBytes = input.Find(ClientMebibytes).Match(size => (long)size << 20, StoreOptions.DefaultMaxClientMemoryBytes),
        };
        return error.Message.Case is string invalid ? invalid
            : FindSecurityProblem(node).Case is string insecure ? insecure
            : new Command.Node(node);
    }

    private static Cli.Option<NodeAddresses> CreateAddresses(string name, string description) =>
        Create($"{name} list", description, text => NodeOptionParser.ParseAddresses(name, text));

    private static Cli.Option<IPEndPoint> CreateListenAddress(string name, string description) =>
        Create($"{name} address:port", description, text => NodeOptionParser.ParseListenAddress(name, text));

    private static Either<string, NodeId> ReadNodeId(Cli.ParseResult input, string hostName) =>
        !input.Has(IdFromHostName) ? input.Require(Id)
        : input.Has(Id) ? $"--id {input.GetValue(Id).Value} and --id-from-host-name exclude each other: use one of them"
        : RaftOptions.GetIdFromHostName(hostName) is { } id ? id
        : $"--id-from-host-name: the host name '{hostName}' does not end in a hyphen and a number";

    /// <summary>Returns where this node listens: the value of an option, or else the node's own address in a list.</summary>
    private static Either<string, IPEndPoint> GetEndPoint(
        Cli.ParseResult input, Cli.Option<NodeAddresses> list, Cli.Option<IPEndPoint> listen, NodeId nodeId)
    {
        var addresses = input.GetValue(list)!;
        if (addresses.Find(nodeId).Case is not EndPoint ownAddress)
            return $"--id is {nodeId.Value}, which is not in {list.Name} {Address.FormatCluster(addresses)}";
        return input.GetValue(listen) ?? NodeOptionParser.GetDefaultListenAddress(listen.Name, list.Name, ownAddress);
    }

    private static Either<string, LogLevel> ParseLogLevel(string text) =>
        LogLevels.Find(level => GetName(level) == text)
            .ToEither($"--log must be one of {string.Join(", ", LogLevels.Map(GetName))}, not '{text}'");

    private static string GetName(LogLevel level) => $"{level}".ToLowerInvariant();

    /// <summary>
    /// Requires a password for clients, and TLS for nodes, on addresses other than loopback: without them, everyone who reaches
    /// the node could write.
    /// </summary>
    private static Option<string> FindSecurityProblem(StoreOptions node)
    {
        if (node.Password.IsNone && !Address.IsLoopback(node.ClientEndPoint))
            return $"to listen for clients on {node.ClientEndPoint}, which is no loopback address, use --password, or set "
                + CommandLine.PasswordVariable;
        return node.Tls.IsSome || node.AllowPlaintext ? None : NodeOptionParser.FindUnprotectedAddress(
            node.RaftEndPoint, node.RaftAddresses);
    }
}
