namespace RxRaft.Verification.Workers;

/// <summary>The subcommand that verifies workers, locks and settings.</summary>
internal static class WorkersCommand
{
    private const string Description = """
        Kills, pauses, stops, cuts off and overloads workers and nodes, lets work throw, and fills a disk.
        They are real processes, and a store outside the cluster checks their fencing tokens.
        A round takes a few minutes, and needs Linux. The full disk needs root, and is left out otherwise.
        Exit codes: 0 no failure, 1 a failure, 2 invalid arguments.
        """;

    private static readonly Cli.Option<int> Rounds =
        CommandOptions.CreateNumber("--rounds N", "How often it runs, each time with a new cluster (default: 1).", 1, 1_000);

    private static readonly Cli.Option<bool> NoBuild =
        CommandOptions.CreateFlag("--no-build", "Use the service as it was last built in the configuration Release.");

    public static Cli.Command Create()
    {
        var command = new Cli.Command("workers", Description) { Rounds, NoBuild };
        command.SetAction(Run);
        return command;
    }

    private static int Run(Cli.ParseResult input) => OperatingSystem.IsLinux()
        ? RealWorkers.Run(input.Find(Rounds).IfNone(1), build: !input.GetValue(NoBuild))
        : CommandLine.Reject("The faults of real processes need Linux: use the command 'system' here", input.InvocationConfiguration.Error);
}
