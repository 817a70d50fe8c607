using System.Linq;
using System.Net;
using Microsoft.Extensions.Logging;
using RxRaft.Hosting;

namespace RxRaft.Samples.KeyValue;

/// <summary>Parses the arguments of a single node.</summary>
internal static class NodeArguments
{
    private const int MaxTimeoutMilliseconds = 600_000;
    private const int MinClientMebibytes = 8, MaxClientMebibytes = 1 << 20;         // the minimum has room for the largest request

    /// <summary>Options that a local cluster also accepts and passes to its nodes.</summary>
    public static readonly Seq<string> SharedOptions = Seq("--name", "--election-ms", "--timeout", "--log", "--client-memory");

    /// <summary>Flags that a local cluster also accepts and passes to its nodes.</summary>
    public static readonly Seq<string> SharedFlags = Seq1("--lease-reads");

    private static readonly Seq<LogLevel> LogLevels = Seq(
        LogLevel.Trace, LogLevel.Debug, LogLevel.Information, LogLevel.Warning, LogLevel.Error, LogLevel.Critical);

    /// <param name="password">From the environment.</param>
    /// <param name="hostName">Name of this host, for <c>--id-from-host-name</c>.</param>
    /// <returns>The command, or a single line with the problem.</returns>
    public static Either<string, Command> Parse(Seq<string> args, Option<string> password, string hostName) =>
        Arguments.Read(
            args,
            Seq("--id", "--cluster", "--clients", "--data", "--listen", "--listen-clients", "--password")
                .Concat(SharedOptions).Concat(NodeOptionParser.TlsOptionNames),
            flags: Seq("--id-from-host-name", "--join", "--allow-plaintext", "--with-parent").Concat(SharedFlags))
        .Bind(options => CreateCommand(options, password, hostName));

    /// <summary>Checks the shared options, so that a cluster reports a problem once and not for each of its nodes.</summary>
    public static Option<string> FindSharedProblem(Arguments options)
    {
        var error = new FirstError();
        error.Unwrap(options.Value("--name", NodeOptionParser.ParseClusterName));
        error.Unwrap(ParseSettings(options));
        error.Unwrap(options.Value("--timeout", ParseTimeout));
        error.Unwrap(options.Value("--log", ParseLogLevel));
        error.Unwrap(ParseClientMemory(options));
        return error.Message;
    }

    /// <summary>Returns the shared options and flags as arguments for the nodes of a cluster.</summary>
    public static Seq<string> FormatSharedOptions(Arguments options) =>
        SharedOptions.Filter(options.Has).Bind(name => Seq(name, options[name]))
            .Concat(SharedFlags.Filter(options.Has)).Strict();

    private static Either<string, Command> CreateCommand(Arguments options, Option<string> password, string hostName)
    {
        var error           = new FirstError();
        var nodeId          = error.Unwrap(ParseNodeId(options, hostName));
        var raftAddresses   = error.Unwrap(options.Required("--cluster", text => ParseAddresses("--cluster", text)));
        var clientAddresses = error.Unwrap(options.Required("--clients", text => ParseAddresses("--clients", text)));
        var dataDirectory   = error.Unwrap(options.Required("--data", CommandLine.ParseDirectory));
        if (error.Message.Case is string missing) return missing;

        var node = new StoreOptions(nodeId, raftAddresses, clientAddresses, dataDirectory!)
        {
            RaftEndPoint    = error.Unwrap(GetEndPoint(options, "--cluster", raftAddresses, "--listen", nodeId))!,
            ClientEndPoint  = error.Unwrap(GetEndPoint(options, "--clients", clientAddresses, "--listen-clients", nodeId))!,
            Cluster         = error.Unwrap(options.Value("--name", NodeOptionParser.ParseClusterName)).IfNone(StoreOptions.DefaultCluster),
            Settings        = error.Unwrap(ParseSettings(options))!,
            RequestTimeout  = error.Unwrap(options.Value("--timeout", ParseTimeout)).IfNone(StoreOptions.DefaultRequestTimeout),
            MinLogLevel     = error.Unwrap(options.Value("--log", ParseLogLevel)),
            Tls             = error.Unwrap(NodeOptionParser.ParseTlsFiles(options)),
            Password        = error.Unwrap(CommandLine.GetPassword(options, password)),
            Join            = options.Has("--join"),
            AllowPlaintext  = options.Has("--allow-plaintext"),
            StopsWithParent = options.Has("--with-parent"),
            MaxClientMemoryBytes = error.Unwrap(ParseClientMemory(options)),
        };
        return error.Message.Case is string invalid ? invalid
            : FindSecurityProblem(node).Case is string insecure ? insecure
            : new Command.Node(node);
    }

    private static Either<string, NodeId> ParseNodeId(Arguments options, string hostName) =>
        !options.Has("--id-from-host-name") ? options.Required("--id", NodeOptionParser.ParseId)
        : options.Has("--id") ? $"--id {options["--id"]} and --id-from-host-name exclude each other: use one of them"
        : RaftOptions.GetIdFromHostName(hostName) is ulong id ? new NodeId(id)
        : $"--id-from-host-name: the host name '{hostName}' does not end in a hyphen and a number";

    private static Either<string, Map<NodeId, EndPoint>> ParseAddresses(string option, string text)
    {
        var addresses = Map<NodeId, EndPoint>();
        foreach (var item in text.Split(','))
        {
            if (Address.ParseNodeAddress(item).Case is not (NodeId node, EndPoint address))
                return $"{option} must be id=host:port,id=host:port and so on; '{item}' is not id={Address.ExpectedFormat}";
            if (addresses.ContainsKey(node)) return $"{option} has node {node.Value} twice: '{text}'";
            if (addresses.Values.Contains(address)) return $"{option} has {Address.Format(address)} twice: '{text}'";
            addresses = addresses.Add(node, address);
        }

        return addresses;
    }

    /// <summary>Returns where this node listens: the value of an option, or else the node's own address in a list.</summary>
    private static Either<string, IPEndPoint> GetEndPoint(
        Arguments options, string listOption, Map<NodeId, EndPoint> addresses, string option, NodeId nodeId)
    {
        if (addresses.Find(nodeId).Case is not EndPoint ownAddress)
            return $"--id is {nodeId.Value}, which is not in {listOption} {Address.FormatCluster(addresses)}";
        return options.Has(option)
            ? NodeOptionParser.ParseListenAddress(option, options[option])
            : NodeOptionParser.GetDefaultListenAddress(option, listOption, ownAddress);
    }

    private static Either<string, ProtocolSettings> ParseSettings(Arguments options) =>
        options.Value("--election-ms", text => NodeOptionParser.ParseElectionTimeout(text, StoreOptions.CreateSettings)).Map(settings =>
            settings.IfNone(StoreOptions.DefaultSettings) with { LeaseReads = options.Has("--lease-reads") });

    private static Either<string, LogLevel> ParseLogLevel(string text) =>
        LogLevels.Find(level => GetName(level) == text)
            .ToEither($"--log must be one of {string.Join(", ", LogLevels.Map(GetName))}, not '{text}'");

    private static string GetName(LogLevel level) => $"{level}".ToLowerInvariant();

    private static Either<string, long> ParseClientMemory(Arguments options) =>
        !options.Has("--client-memory") ? StoreOptions.DefaultMaxClientMemoryBytes
        : Arguments.Whole(options["--client-memory"], MinClientMebibytes, MaxClientMebibytes).Case is int mebibytes ? (long)mebibytes << 20
        : $"--client-memory must be a whole number of MiB from {MinClientMebibytes} to {MaxClientMebibytes}, "
          + $"not '{options["--client-memory"]}'";

    private static Either<string, TimeSpan> ParseTimeout(string text) =>
        Arguments.Whole(text, 1, MaxTimeoutMilliseconds).Case is int milliseconds
            ? TimeSpan.FromMilliseconds(milliseconds)
            : $"--timeout must be a whole number of milliseconds from 1 to {MaxTimeoutMilliseconds}, not '{text}'";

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
