using System.Linq;

namespace RxRaft.Verification.Workers;

/// <summary>The subcommand that verifies workers, locks and settings.</summary>
internal static class WorkersCommand
{
    private const string Description = """
        Kills, pauses, stops and cuts off workers and nodes. A store outside the cluster checks their fencing tokens.
        Without --seeds, they are real processes. That takes a few minutes, and needs Linux.
        Exit codes: 0 no failure, 1 a failure, 2 invalid arguments.
        """;

    private static readonly Cli.Option<SeedRange> Seeds = CommandOptions.Create(
        "--seeds A..B", "Seeds to run in virtual time, both inclusive, or one seed.", SeedRange.Parse, "a number, or a range like 1..200");

    private static readonly Cli.Option<int> Threads =
        CommandOptions.CreateNumber("--threads N", "Seeds that run at once (default: one for each core).", 1, 1_024);

    private static readonly Cli.Option<bool> StopsEarly = CommandOptions.CreateFlag("--first", "Stop at the first seed that fails.");
    private static readonly Cli.Option<bool> Traces = CommandOptions.CreateFlag("--trace", "Print all events of one seed.");

    private static readonly Cli.Option<int> Rounds =
        CommandOptions.CreateNumber("--rounds N", "How often the real processes get each fault (default: 1).", 1, 1_000);

    private static readonly Cli.Option<bool> NoBuild =
        CommandOptions.CreateFlag("--no-build", "Use the service as it was last built in the configuration Release.");

    public static Cli.Command Create()
    {
        var command = new Cli.Command("workers", Description) { Rounds, NoBuild, Seeds, Threads, StopsEarly, Traces };
        command.SetAction(Run);
        return command;
    }

    private static int Run(Cli.ParseResult input)
    {
        var (seeds, errors) = (input.Find(Seeds), input.InvocationConfiguration.Error);
        Cli.Option[] unused = seeds.IsSome ? [Rounds, NoBuild] : [Threads, StopsEarly, Traces];
        if (unused.FirstOrDefault(option => input.GetResult(option) is { Implicit: false }) is { } wrong)
            return CommandLine.Reject($"{wrong.Name} works only {(seeds.IsSome ? "without" : "with")} --seeds", errors);

        if (seeds.Case is SeedRange range) return RunSwarm(input, range);
        if (!OperatingSystem.IsLinux()) return CommandLine.Reject("The faults of real processes need Linux: use --seeds here", errors);
        return RealWorkers.Run(input.Find(Rounds).IfNone(1), build: !input.GetValue(NoBuild));
    }

    private static int RunSwarm(Cli.ParseResult input, SeedRange seeds)
    {
        if (input.GetValue(Traces) && seeds.Count > 1)
            return CommandLine.Reject("--trace needs a single seed, such as --seeds 42", input.InvocationConfiguration.Error);

        var swarm = new WorkerSwarm(input.InvocationConfiguration.Output, input.GetValue(StopsEarly), input.GetValue(Traces));
        return swarm.Run(seeds, input.Find(Threads).IfNone(Environment.ProcessorCount)) ? ExitCode.Success : ExitCode.Failure;
    }
}
