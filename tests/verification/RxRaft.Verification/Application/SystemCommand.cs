using System.IO;
using System.Linq;

namespace RxRaft.Verification.Application;

/// <summary>The subcommand that runs the swarm of the <see cref="Shop"/>.</summary>
internal static class SystemCommand
{
    private const string Description = """
        Runs a whole application under faults of machines, of its own code and of its operator, in virtual time.
        Checks safety, liveness, and monitoring. A single seed also prints the traces of its failures.
        Exit codes: 0 no failure, 1 a failure, with its seed, 2 invalid arguments.
        """;

    private static readonly Cli.Option<SeedRange> Seeds = CommandOptions.Create(
        "--seeds A..B", "Seeds to run, both inclusive, or one seed (default 1..100).", SeedRange.Parse, "a number, or a range like 1..100");

    private static readonly Cli.Option<int> Threads =
        CommandOptions.CreateNumber("--threads N", "Seeds that run at once (default: one for each core).", 1, 1_024);

    private static readonly Cli.Option<bool> StopsEarly = CommandOptions.CreateFlag("--first", "Stop at the first failure.");
    private static readonly Cli.Option<bool> Explains = CommandOptions.CreateFlag("--shrink", "Print the trace of each failure.");
    private static readonly Cli.Option<bool> Traces = CommandOptions.CreateFlag("--trace", "Print all events of one seed.");
    private static readonly Cli.Option<bool> OnlyLong = CommandOptions.CreateFlag("--long", "Run only those seeds that last for hours.");

    public static Cli.Command Create()
    {
        var command = new Cli.Command("system", Description) { Seeds, Threads, StopsEarly, Explains, Traces, OnlyLong };
        command.SetAction(Run);
        return command;
    }

    private static int Run(Cli.ParseResult input)
    {
        var seeds = input.Find(Seeds).IfNone(new SeedRange(1, 100));
        var output = TextWriter.Synchronized(input.InvocationConfiguration.Output);
        Action<string>? log = input.GetValue(Traces) ? output.WriteLine : null;
        if (log is not null && seeds.Count > 1)
            return CommandLine.Reject("--trace needs a single seed, such as --seeds 42", input.InvocationConfiguration.Error);

        var stopsEarly = input.GetValue(StopsEarly);
        var explains = input.GetValue(Explains) || (seeds.Count == 1 && log is null && !stopsEarly);
        var report = new SystemReport();
        var hasFailed = false;
        var wanted = seeds.Seeds.Where(seed => !input.GetValue(OnlyLong) || Swarm.IsLongSeed(seed))
            .TakeWhile(_ => !(stopsEarly && hasFailed));
        SeedThreads.ForEach(wanted, input.Find(Threads).IfNone(Environment.ProcessorCount), RunSeed);
        report.Write(output);
        return hasFailed ? ExitCode.Failure : ExitCode.Success;

        void RunSeed(ulong seed)
        {
            var result = Swarm.Evaluate(seed, Configure, log);

            // Later failures of a checker mostly follow from its first one.
            var failures = result.Failures.DistinctBy(failure => failure.Kind).ToList();
            lock (report)
            {
                report.Add(seed, result, failures);
                report.WriteProgress(output, seeds.Count);
            }
            foreach (var failure in failures)
            {
                hasFailed = true;
                var details = explains ? result.Explain(failure)
                    : $"  {failure.Detail}\n  repeat: {CommandLine.Invocation} system --seeds {seed}";
                output.WriteLine($"FAILED seed {seed}, {failure.Rule}:\n{details}");
            }
        }
    }

    /// <summary>In two of three seeds, live queries pause, skip states and sweep. The others check their keys after each command.</summary>
    private static void Configure(Swarm swarm)
    {
        Shop.Configure(swarm);
        if (swarm.Seed % 3 == 0) return;

        var random = new SeededRandom(swarm.Seed).Fork();
        swarm.Definition.CustomizeNode = node => node with { Simulation = node.Simulation with { DrawQueryCost = DrawCost } };

        TimeSpan DrawCost() => TimeSpan.FromMilliseconds(random.NextBool(0.5) ? 0 : random.NextInt(40));
    }
}
