using System.Net;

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

    /// <param name="password">From the environment.</param>
    /// <param name="hostName">Name of this host.</param>
    /// <returns>The command, or a single line with the problem.</returns>
    public static Either<string, Command> Parse(Seq<string> args, Option<string> password, string hostName) =>
        args.Exists(arg => arg is "-h" or "--help") ? new Command.Help()
        : args.HeadOrNone().Exists(arg => arg == "probe") ? ParseProbe(args.Tail, password)
        : args.HeadOrNone().Exists(arg => !arg.StartsWith('-')) ? $"unknown command '{args.Head}'"
        : args.Exists(arg => arg is "--id" or "--id-from-host-name" or "--cluster")
            ? NodeArguments.Parse(args, password, hostName)
        : ParseCluster(args, password);

    public static Either<string, string> ParseDirectory(string text) =>
        string.IsNullOrWhiteSpace(text)
            ? Left<string, string>($"--data must be a directory, not '{text}'")
            : Right<string, string>(text);

    /// <summary>Returns the password from the options, or else from the environment.</summary>
    public static Either<string, Option<string>> GetPassword(Arguments options, Option<string> password) =>
        options.Value("--password", ParsePassword).Bind(fromOption => fromOption.IsSome
            ? Right<string, Option<string>>(fromOption)
            : password.Match(text => ParsePassword(text).Map(Some), () => Right<string, Option<string>>(None)));

    private static Either<string, Command> ParseCluster(Seq<string> args, Option<string> password) =>
        Arguments.Read(
            args, Seq("--data", "--port", "--raft-port", "--password").Concat(NodeArguments.SharedOptions),
            flags: NodeArguments.SharedFlags)
        .Bind(options => CreateCluster(options, password));

    private static Either<string, Command> CreateCluster(Arguments options, Option<string> environmentPassword)
    {
        var error           = new FirstError();
        var directory       = error.Unwrap(options.Value("--data", ParseDirectory));
        var givenClientPort = error.Unwrap(options.Value("--port", text => ParsePort("--port", text)));
        var givenRaftPort   = error.Unwrap(options.Value("--raft-port", text => ParsePort("--raft-port", text)));
        var password        = error.Unwrap(GetPassword(options, environmentPassword));
        var clientPort      = givenClientPort.IfNone(DefaultClientPort);
        var raftPort        = givenRaftPort.IfNone(clientPort + RaftPortOffset);
        var raftPortOrigin  = givenRaftPort.IsSome ? "" : $", which is --port plus {RaftPortOffset},";

        var problem = (error.Message | NodeArguments.FindSharedProblem(options))
            | FindPortRangeProblem("--port", clientPort, "")
            | FindPortRangeProblem("--raft-port", raftPort, raftPortOrigin)
            | (Math.Abs(clientPort - raftPort) < NodeCount
                ? Some($"--port {clientPort} and --raft-port {raftPort} are less than {NodeCount} apart")
                : None);
        return problem.Case is string text
            ? text
            : new Command.Cluster(new ClusterOptions(
                directory.IfNone(DefaultDataDirectory), clientPort, raftPort, password,
                NodeArguments.FormatSharedOptions(options)));
    }

    private static Either<string, Command> ParseProbe(Seq<string> args, Option<string> environmentPassword) =>
        from text in args.HeadOrNone().Filter(arg => !arg.StartsWith('-')).ToEither("probe needs an address")
        from address in Address.Parse(text).ToEither($"'{text}' is not {Address.ExpectedFormat}")
        from options in Arguments.Read(args.Tail, Seq1("--password"), flags: Seq1("--ready"))
        from password in GetPassword(options, environmentPassword)
        select (Command)new Command.Probe(new ProbeOptions(address, password, options.Has("--ready")));

    private static Either<string, int> ParsePort(string option, string text) =>
        Address.ParsePort(text).ToEither($"{option} must be a whole number from 1 to {IPEndPoint.MaxPort}, not '{text}'");

    private static Option<string> FindPortRangeProblem(string option, int firstPort, string origin) =>
        firstPort + NodeCount - 1 > IPEndPoint.MaxPort
            ? $"{option} {firstPort}{origin} leaves no ports for {NodeCount} processes"
            : None;

    private static Either<string, string> ParsePassword(string text) =>
        text.Length > 0 ? Right<string, string>(text) : Left<string, string>("--password must not be empty");
}
