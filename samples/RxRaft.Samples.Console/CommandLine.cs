using System.Globalization;

namespace RxRaft.Samples;

/// <summary>Parses the command line.</summary>
internal static class CommandLine
{
    private const string Description = """
        RxRaft in your terminal: watch Raft elect leaders and replicate a counter, in a simulation or with real processes.

        Without a command: shows a simulated cluster of five nodes. Without a terminal, that is the same as 'scenario'.
          1-5, up, down  Select a node.             i, n  Isolate the node from the network, reconnect it.
          p, P           Propose 1 or 100 commands. l     Isolate the leader.
          c, r           Crash or restart the node. a     Reconnect and restart all nodes.      q  Quit.
          space          Pause or resume.           s     Step to the next event.               m  Hide or show messages.

        Keys in 'cluster' and 'node':
          1-9, up, down  Select a node.             t     Transfer leadership to the node.
          p, P           Propose 1 or 100 commands. a, x  Add the node to the members of the cluster, or remove it.
          k, r, n        Kill the process of the node, restart it, start a new node. Only in 'cluster'.   q  Quit.

        Their commands on standard input, without a terminal or with --plain. Each prints its result in a line with '=>':
          propose <number>  Proposes this number of commands. Each adds 1 to the counter.
          count             Reads the counter (linearizable).
          state             Prints the role, term, log and members.
          transfer <id>     Transfers leadership to a node.              Only the leader accepts this.
          add <id>          Adds a node to the members of the cluster.   Only the leader accepts this.
          remove <id>       Removes a member.                            Only the leader accepts this.
          peer <id>=<host>:<port>  Sets the address of a node that is new or has moved.
          quit              Transfers leadership if this node is leader, and stops. So do SIGINT and SIGTERM.

        Exit codes: 0 success; 1 a test, the scenario or a node failed; 2 invalid arguments.
        """;

    private static readonly Cli.Option<double> Speed = CommandOptions.Create(
        "--speed factor", "Simulated time relative to real time, from 0.01 to 10. Default: 0.1 with keys, 1 for 'scenario'.", ParseSpeed);

    private static readonly Cli.Option<ulong> Seed = CommandOptions.Create(
        "--seed number", "Runs in virtual time, as fast as possible. The same seed gives the same output. Default of 'lab': 1.", ParseSeed);

    private static readonly Cli.Option<int> Rounds =
        CommandOptions.CreateNumber("--rounds", "Number of rounds of the last test. Default: 10.", 1, 1_000_000);

    private static readonly Cli.Command Scenario =
        new("scenario", "Prints a simulation step by step: the cluster elects a leader, replaces it, loses its quorum, and regains it.")
        {
            Speed, Seed,
        };

    private static readonly Cli.Command Lab =
        new("lab", "Runs the election tests of the MIT 6.824 Raft lab, and compares them with published results.") { Rounds, Seed };

    private static readonly Cli.Command Root = CreateRoot();

    /// <returns>The command, or the first problem in one line.</returns>
    public static Either<string, Command> Parse(Seq<string> args) => CommandOptions.Parse(Root, args).Bind(Read);

    private static Cli.Command CreateRoot()
    {
        var root = new Cli.Command("RxRaft.Samples.Console", Description)
        {
            Scenario, ProcessArguments.Cluster, ProcessArguments.Node, Lab, Speed, CommandOptions.CreateHelp(),
        };
        root.SetAction(_ => { });               // makes the subcommand optional
        return root;
    }

    private static Either<string, Command> Read(Cli.ParseResult input)
    {
        var command = input.CommandResult.Command;
        if (input.FindHelp().Case is string help) return new Command.Help(help);
        if (command == ProcessArguments.Node) return ProcessArguments.ReadNode(input);
        if (command == ProcessArguments.Cluster) return ProcessArguments.ReadCluster(input);
        if (command == Lab) return new Command.Lab(input.Find(Rounds).IfNone(10), input.Find(Seed).IfNone(1));
        return command == Scenario ? ReadScenario(input) : new Command.Simulate(input.Find(Speed));
    }

    private static Either<string, Command> ReadScenario(Cli.ParseResult input)
    {
        if (input.Find(Seed).Case is not ulong seed) return new Command.Scenario(input.Find(Speed).IfNone(1));
        if (input.Has(Speed)) return "--speed and --seed exclude each other: with a seed, the scenario runs in virtual time";
        return new Command.SeededScenario(seed);
    }

    private static Either<string, ulong> ParseSeed(string text) =>
        ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var seed)
            ? seed
            : $"--seed must be a whole number from 0 to {ulong.MaxValue}, not '{text}'";

    private static Either<string, double> ParseSpeed(string text) =>
        double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var speed)
        && speed is >= 0.01 and <= 10
            ? speed
            : $"--speed must be a number from 0.01 to 10, not '{text}'";
}
