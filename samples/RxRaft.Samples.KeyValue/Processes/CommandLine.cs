using System.Net;
using static RxRaft.Samples.CommandOptions;

namespace RxRaft.Samples.KeyValue;

/// <summary>Parses the arguments of the program.</summary>
internal static class CommandLine
{
    /// <summary>Environment variable for the password, which would be visible to other users as an argument.</summary>
    public const string PasswordVariable = "RXRAFT_KV_PASSWORD";

    /// <summary>Environment variable for <see cref="StoreOptions.OperatorPassword"/>. The nodes of a local cluster inherit it.</summary>
    public const string OperatorPasswordVariable = "RXRAFT_KV_OPERATOR_PASSWORD";

    /// <summary>Number of nodes of a cluster on this host.</summary>
    public const int NodeCount = 3;

    private const int DefaultClientPort = 6380;
    private const int RaftPortOffset = 10_000;                      // as in Redis Cluster
    private const string DefaultDataDirectory = "./kv-data";

    private const string Description = """
        RxRaft key-value store: linearizable, replicated and durable, for Redis clients.

        Starts a cluster of three nodes on this host, each in its own process. Prints their process ids, and 'ready' when
        all have a leader. Ctrl-C stops all. With --id and --cluster: starts one node. Such nodes become a cluster
        when you send RAFT BOOTSTRAP, once, to the one with the lowest id.

        To change the members, send to any node: RAFT MEMBERS, RAFT ADD <id> [<host>:<port>], RAFT REMOVE <id> or
        RAFT TRANSFER [<id>]. With a password, changes need the user 'operator', whose password is in the environment
        variable RXRAFT_KV_OPERATOR_PASSWORD.

        Exit codes: 0 success, 1 a node failed or does not answer, 2 invalid arguments.
        """;

    private static readonly Cli.Option<string> Data = CreateDirectory(
        "--data", "Cluster: the nodes use its subdirectories 1, 2 and 3. Default: ./kv-data. One node: its data directory. Required.");

    private static readonly Cli.Option<string> Password = Create(
        "--password text",
        "Password that clients must send by AUTH. Without one, only clients on this host can connect. The environment variable "
        + $"{PasswordVariable} does the same, and hides it from the list of processes.",
        ParsePassword);

    private static readonly Cli.Option<int> ClientPort = CreateNumber(
        "--port", "Cluster: port of the first node for clients; the others use the next ones. Default: 6380.", 1, IPEndPoint.MaxPort);

    private static readonly Cli.Option<int> RaftPort = CreateNumber(
        "--raft-port", "Cluster: port of the first node for other nodes. Default: --port plus 10000.", 1, IPEndPoint.MaxPort);

    private static readonly Cli.Argument<string> ProbeAddress = new("host:port") { Arity = Cli.ArgumentArity.ZeroOrOne };

    private static readonly Cli.Option<bool> Ready = CreateFlag("--ready", "The node must also be able to serve.");

    private static readonly Cli.Command Probe =
        new("probe", "Checks whether a node answers, and prints its state.") { ProbeAddress, Ready, Password };

    private static readonly Cli.Command Root = CreateRoot();

    /// <param name="password">From the environment.</param>
    /// <param name="hostName">Name of this host.</param>
    /// <returns>The command, or a single line with the problem.</returns>
    public static Either<string, Command> Parse(Seq<string> args, Option<string> password, string hostName) =>
        CommandOptions.Parse(Root, args).Bind(input => Read(input, input.Find(Password) | password, hostName));

    private static Cli.Command CreateRoot()
    {
        var root = new Cli.Command("RxRaft.Samples.KeyValue", Description) { Probe, Data, Password, ClientPort, RaftPort };
        foreach (var option in NodeArguments.SharedOptions.Concat(NodeArguments.OwnOptions)) root.Add(option);
        root.Add(CreateHelp());
        root.SetAction(_ => { });               // makes the subcommand optional
        return root;
    }

    private static Either<string, Command> Read(Cli.ParseResult input, Option<string> password, string hostName)
    {
        if (input.FindHelp().Case is string help) return new Command.Help(help);
        if (password == Some("")) return $"{PasswordVariable} must not be empty";
        if (input.CommandResult.Command == Probe) return ReadProbe(input, password);
        if (!NodeArguments.OwnOptions.Exists(input.Has)) return ReadCluster(input, password);
        if (input.Has(ClientPort) || input.Has(RaftPort)) return "--port and --raft-port are for a cluster, not for a single node";
        return NodeArguments.Read(input, input.Require(Data), password, hostName);
    }

    private static Either<string, Command> ReadCluster(Cli.ParseResult input, Option<string> password)
    {
        var clientPort     = input.Find(ClientPort).IfNone(DefaultClientPort);
        var raftPort       = input.Find(RaftPort).IfNone(clientPort + RaftPortOffset);
        var raftPortOrigin = input.Has(RaftPort) ? "" : $", which is --port plus {RaftPortOffset},";

        var problem = FindPortRangeProblem("--port", clientPort, "")
            | FindPortRangeProblem("--raft-port", raftPort, raftPortOrigin)
            | (Math.Abs(clientPort - raftPort) < NodeCount
                ? Some($"--port {clientPort} and --raft-port {raftPort} are less than {NodeCount} apart")
                : None);
        return problem.Case is string text
            ? text
            : new Command.Cluster(new ClusterOptions(
                input.Find(Data).IfNone(DefaultDataDirectory), clientPort, raftPort, password, NodeArguments.FormatSharedOptions(input)));
    }

    private static Either<string, Command> ReadProbe(Cli.ParseResult input, Option<string> password) =>
        from text in Optional(input.GetValue(ProbeAddress)).ToEither("probe needs an address")
        from address in Address.Parse(text).ToEither($"'{text}' is not {Address.ExpectedFormat}")
        select (Command)new Command.Probe(new ProbeOptions(address, password, input.GetValue(Ready)));

    private static Option<string> FindPortRangeProblem(string option, int firstPort, string origin) =>
        firstPort + NodeCount - 1 > IPEndPoint.MaxPort
            ? $"{option} {firstPort}{origin} leaves no ports for {NodeCount} processes"
            : None;

    private static Either<string, string> ParsePassword(string text) =>
        text.Length > 0 ? Right<string, string>(text) : Left<string, string>("--password must not be empty");
}
