using System.Collections.Concurrent;
using System.Diagnostics;
using System.IO;
using System.Linq;

namespace RxRaft.Verification.Mistakes;

/// <summary>The subcommand that measures how well the swarm serves its users.</summary>
internal static class MistakesCommand
{
    private const string Description = """
        Runs small applications with one usual mistake each in the swarm, and counts the seeds that find it.
        A single seed also prints its report, or the trace of its failure.
        Exit codes: 0 no right application fails, 1 one does, 2 invalid arguments.
        """;

    private static readonly Cli.Option<SeedRange> Seeds = CommandOptions.Create(
        "--seeds A..B", "Seeds to run, both inclusive, or one seed (default 1..3).", SeedRange.Parse, "a number, or a range like 1..100");

    private static readonly Cli.Option<SeedRange> Only = CommandOptions.Create(
        "--only A..B", "The numbers of the applications (default: all).",
        text => SeedRange.Parse(text).Filter(range => range.First >= 1 && range.Last <= (ulong)Mistake.All.Count),
        $"a number or a range within 1..{Mistake.All.Count}");

    private static readonly Cli.Option<bool> IsRight = CommandOptions.CreateFlag("--right", "Run the right forms, which must not fail.");
    private static readonly Cli.Option<bool> Yields = CommandOptions.CreateFlag("--yield", "Let the fakes yield instead of taking 5 ms.");
    private static readonly Cli.Option<bool> Traces = CommandOptions.CreateFlag("--trace", "Print all events.");

    public static Cli.Command Create()
    {
        var command = new Cli.Command("mistakes", Description) { Seeds, Only, IsRight, Yields, Traces };
        command.SetAction(Run);
        return command;
    }

    private static int Run(Cli.ParseResult input)
    {
        var numbers = input.Find(Only).IfNone(new SeedRange(1, (ulong)Mistake.All.Count)).Seeds;
        var failures = numbers.Sum(number => CountFailures((int)number, input));
        return input.GetValue(IsRight) && failures > 0 ? ExitCode.Failure : ExitCode.Success;
    }

    private static int CountFailures(int number, Cli.ParseResult input)
    {
        var mistake = Mistake.All[number - 1];
        var seeds = input.Find(Seeds).IfNone(new SeedRange(1, 3));
        var isRight = input.GetValue(IsRight);
        var output = TextWriter.Synchronized(input.InvocationConfiguration.Output);
        var watch = Stopwatch.StartNew();
        ConcurrentBag<ulong> failed = [];
        SeedThreads.ForEach(seeds.Seeds, Environment.ProcessorCount, seed =>
        {
            var result = mistake.Run(seed, isRight, input.GetValue(Yields), input.GetValue(Traces) ? output.WriteLine : null);
            if (seeds.Count == 1) output.WriteLine(result.Failures is [] ? $"{result}" : result.Explain(result.Failures[0]));
            if (result.Failures is not [var first, ..]) return;

            if (isRight || mistake.IsFoundBy(result)) failed.Add(seed);
            if (isRight || !mistake.IsFoundBy(result)) output.WriteLine($"FAILED seed {seed}, {first.Rule}: {first.Detail}");
        });
        var verb = isRight ? "fail without" : "find";
        output.WriteLine($"{number,2}. {mistake.Description}: {failed.Count} of {seeds.Count} seeds {verb} it"
            + (failed.IsEmpty ? "" : $", first {string.Join(", ", failed.Order().Take(3))}") + $" ({(int)watch.Elapsed.TotalSeconds} s)");
        return failed.Count;
    }
}
