using System.Globalization;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using System.Threading;
using RxRaft.Verification;

namespace RxRaft.Tests;

/// <summary>The command <c>swarm</c> of RxRaft.Verification.</summary>
public sealed class SwarmCommandTests
{
    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Swarm_without_failures_reports_the_branches_that_it_took()
    {
        var (exitCode, output) = Run(new SwarmOptions { Seeds = new(1, 20), Workers = 2 });

        Assert.True(exitCode == 0, output);
        Assert.Contains("20 of 20 seeds in ", output, StringComparison.Ordinal);
        Assert.True(ParseNumber(output, @"Branches taken: (\d+)") > 35, output);
        Assert.Matches(@"\d Reason\.ElectionWon\n", output);
        Assert.Matches(@"Never taken: .*\w+\.\w+", output);
    }

    [Fact]
    public void Failure_is_reported_with_the_command_that_repeats_it()
    {
        var (exitCode, output) = Run(new SwarmOptions { Seeds = new(1, 6), Workers = 2 }, Defects.ReplyBeforePersisting);
        var failure = Regex.Match(output, @"FAILED seed (\d+), (Durable before sent: .*)\n.*\n.*-- swarm --seed (\d+) --transcript\n");

        Assert.Equal(1, exitCode);
        Assert.True(failure.Success, output);
        Assert.Equal(failure.Groups[1].Value, failure.Groups[3].Value);

        var seed = ulong.Parse(failure.Groups[1].Value, CultureInfo.InvariantCulture);
        var repeated = Run(new SwarmOptions { Seed = seed, ShowTranscript = true }, Defects.ReplyBeforePersisting);
        Assert.Equal(1, repeated.ExitCode);
        Assert.Contains($"FAILED, {failure.Groups[2].Value}\n", repeated.Output, StringComparison.Ordinal);
        Assert.Matches(@" ms  S\d -> S\d  ", repeated.Output);
        Assert.Equal(0, Run(new SwarmOptions { Seed = seed }).ExitCode);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Failure_names_its_file_or_says_why_there_is_none()
    {
        var directory = Directory.CreateTempSubdirectory("rxraft-");
        try
        {
            var path = Path.Combine(directory.FullName, "swarm-1.journal");
            var options = new SwarmOptions { Seeds = new(1, 14), Workers = 1 };
            var output = Run(options, Defects.ReplyBeforePersisting, directory.FullName).Output;

            Assert.Contains($"  To see it, drop this file onto the playground: {path}\n", output, StringComparison.Ordinal);
            Assert.InRange(ParseNumber(output, @"(\d+) failed \("), 11, 14);
            Assert.Equal(10, directory.GetFiles().Length);
            Assert.Matches(
                "FAILED, Durable before sent: .*\nNo file was written: ",
                Run(new SwarmOptions { Seed = 1 }, Defects.ReplyBeforePersisting, failureDirectory: path).Output);
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    [Fact]
    public void Same_seed_gives_the_same_output()
    {
        var options = new SwarmOptions { Seed = 4, ShowTranscript = true };

        Assert.Equal(Run(options).Output, Run(options).Output);
        Assert.NotEqual(Run(options).Output, Run(options with { Seed = 5 }).Output);
    }

    [Fact]
    public void Swarm_can_stop_at_the_first_failure()
    {
        var options = new SwarmOptions { Seeds = new(1, 50), Workers = 1, StopAtFirstFailure = true };
        var (exitCode, output) = Run(options, Defects.ReplyBeforePersisting);

        Assert.Equal(1, exitCode);
        Assert.Single(Regex.Matches(output, "^FAILED", RegexOptions.Multiline));
        Assert.Matches(@"\d of 50 seeds in .*, then stopped", output);
    }

    [Fact]
    public void Failure_at_a_crash_point_is_reported_with_the_command_that_repeats_it()
    {
        var options = new SwarmOptions { CrashPoints = true, Seed = 1, Workers = 2 };
        var (exitCode, output) = Run(options, Defects.ReplyBeforePersisting);

        Assert.Equal(1, exitCode);
        Assert.Matches(@"FAILED seed 1, Durable before sent: ", output);
        Assert.Matches(@"-- swarm --seed 1 --crash-points --point 0 --transcript\n", output);

        var single = Run(options with { CrashPoint = new CrashPoint(1, CrashMoment.WriteLost), ShowTranscript = true });
        Assert.Equal(0, single.ExitCode);
        Assert.Contains("Seed 1: S1 crashed in effect 1, a write that is lost, at ", single.Output, StringComparison.Ordinal);
        Assert.Contains("S1  crashed\n", single.Output, StringComparison.Ordinal);
    }

    [Fact]
    public void Shrunk_failure_is_printed_with_the_transcript_of_the_smallest_run()
    {
        var (exitCode, output) = Run(new SwarmOptions { Seed = 1, Shrink = true, ShowTranscript = true }, Defects.ReplyBeforePersisting);

        Assert.Equal(1, exitCode);
        Assert.Matches(@"\n +\d+\.\d{3} ms  S\d -> S\d  PreVote T", output);
        Assert.Contains(
            "\nSeed 1 breaks \"Durable before sent\". The rule breaks even without faults:\n", output, StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Liveness_failure_can_be_shrunk()
    {
        var seed = new SeedRange(1, 100).Seeds.First(candidate =>
            new WorkloadSwarm<StringMap>(Workloads.KeyValue)
            {
                AlgorithmFactory = () => Defects.NeverDecreaseNextIndex,
            }.Run(candidate).Failure?.Property == SimulationFailure.Liveness);

        var (exitCode, output) = Run(new SwarmOptions { Seed = seed, Shrink = true }, Defects.NeverDecreaseNextIndex);

        Assert.Equal(1, exitCode);
        Assert.Matches(@"\nFAILED, Liveness: no .*\nSeed \d+ breaks ""Liveness""\. .* (without faults|enough):\n", output);
    }

    [Fact]
    public void Summary_of_a_stopped_swarm_has_the_number_of_completed_runs()
    {
        using var output = new StringWriter { NewLine = "\n" };
        SimulationReport.WriteSummary(
            output, SimulationSummary.Empty with { CompletedRuns = 7 }, new ReasonCounts(), runCount: 100, "seeds", wasStopped: true);

        Assert.Matches(@"\n7 of 100 seeds in 0\..*, then stopped: .*\n\z", output.ToString());
    }

    [Fact]
    public void Progress_is_one_changing_line_on_a_terminal_and_separate_lines_elsewhere()
    {
        var failedRun = new SimulationResult(1, "", TimeSpan.FromSeconds(2), new SimulationFailure("Liveness", "none"));
        var summary = SimulationSummary.Empty.Add(failedRun) with { CompletedRuns = 25, Elapsed = TimeSpan.FromSeconds(10) };

        Assert.StartsWith(
            "\r[######..................] 25 of 100 seeds, 2.5 per second, 0 s of virtual time per second, 1 failed, 00:00:30 left",
            GetProgress(isTerminal: true, summary), StringComparison.Ordinal);
        Assert.Equal(
            "25 of 100 seeds, 2.5 per second, 0 s of virtual time per second, 1 failed, 00:00:30 left\n",
            GetProgress(isTerminal: false, summary));
        var longRun = summary with { Elapsed = TimeSpan.FromHours(10) };
        Assert.EndsWith(", 30:00:00 left\n", GetProgress(isTerminal: false, longRun), StringComparison.Ordinal);
        Assert.Equal("", GetProgress(isTerminal: false, summary with { Elapsed = TimeSpan.FromSeconds(9) }));
    }

    [Theory]
    [InlineData("--seeds 5..1", "--seeds is 5..1: it must be a range such as 1..10000, the first seed not above the last")]
    [InlineData("--seeds", "--seeds needs a value")]
    [InlineData("--minutes -1", "--minutes is -1: it must be a number above 0")]
    [InlineData("--part 4/4", "--part is 4/4: it must be a part such as 0/4, its number from 0 and below the number of parts")]
    [InlineData("--workers 0", "--workers is 0: it must be a whole number from 1 to 1024")]
    [InlineData("--seed x", "--seed is x: it must be a whole number of at least 0")]
    [InlineData("--transcript", "--transcript needs --seed")]
    [InlineData("--shrink", "--shrink needs --seed")]
    [InlineData("--point 17", "--point needs --crash-points and --seed")]
    [InlineData("--point 17:torn", "--point is 17:torn: it must be a crash point such as 17, 17:lost or 17:made, from 1")]
    [InlineData("--seed 3 --seeds 1..4", "--seed runs a single seed: it cannot be combined with --seeds or --part")]
    [InlineData("--crash-points --part 0/2 --seed 3", "--seed runs a single seed: it cannot be combined with --seeds or --part")]
    [InlineData("--sedes 1", "unknown option '--sedes': see --help")]
    public void Invalid_arguments_are_reported_in_one_line(string arguments, string message) =>
        Assert.Equal(message, Parse(arguments.Split(' ')).Match(_ => "", error => error));

    [Fact]
    public void Valid_arguments_are_parsed()
    {
        var parsed = Parse("--seeds", "1..10000", "--minutes", "1.5", "--part", "2/4", "--workers", "3");

        Assert.Equal(
            new SwarmOptions { Seeds = new(1, 10_000), TimeLimit = TimeSpan.FromSeconds(90), Part = (2, 4), Workers = 3 },
            parsed.IfLeft(new SwarmOptions()));
    }

    [Fact]
    public void Help_describes_every_option()
    {
        using var output = new StringWriter();

        Assert.Equal(0, CommandLine.Run(["swarm", "--help"], output, TextWriter.Null));
        foreach (var option in SwarmArguments.Options) Assert.Contains($"  {option.Name} ", output.ToString(), StringComparison.Ordinal);
    }

    private static Either<string, SwarmOptions> Parse(params string[] args) =>
        CommandLine.Parse(["swarm", .. args]).Bind(SwarmArguments.Read);

    private static (int ExitCode, string Output) Run(SwarmOptions options) => Run(options, Raft.Step);

    private static (int ExitCode, string Output) Run(
        SwarmOptions options, Func<NodeState, Input, Transition> step, string? failureDirectory = null)
    {
        using var output = new StringWriter { NewLine = "\n" };
        var command = new SwarmCommand(output, isTerminal: false, CancellationToken.None)
        {
            AlgorithmFactory = () => step,
            FailureDirectory = failureDirectory,
        };
        return (command.Run(options), output.ToString());
    }

    private static string GetProgress(bool isTerminal, SimulationSummary summary)
    {
        using var output = new StringWriter { NewLine = "\n" };
        new ProgressLine(output, isTerminal, runCount: 100, "seeds", TimeSpan.MaxValue).Update(summary);
        return output.ToString();
    }

    private static int ParseNumber(string text, string pattern) =>
        int.Parse(Regex.Match(text, pattern).Groups[1].Value, CultureInfo.InvariantCulture);
}
