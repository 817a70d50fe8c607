using System.IO;
using RxRaft.Verification;

namespace RxRaft.Tests;

/// <summary>The command <c>check</c> of RxRaft.Verification, which runs the model checker.</summary>
public sealed class CheckCommandTests
{
    [Fact]
    public void Check_without_a_violation_reports_the_explored_states()
    {
        var (exitCode, output, errors) = Run("--terms", "1", "--timeouts", "1", "--proposals", "0");

        Assert.Equal((0, ""), (exitCode, errors));
        Assert.Matches(@"(?m)^53 states to depth 11, exhaustive within the bounds, in \d+\.\d s: no violation found$", output);
        Assert.Matches(@"(?m)^88 transitions; \d+ states of single nodes, \d+ messages, \d+ steps of single nodes; 6 symmetries", output);
    }

    [Fact]
    public void Search_that_is_not_exhaustive_does_not_pass()
    {
        var (exitCode, output, _) = Run("--terms", "1", "--timeouts", "1", "--proposals", "0", "--states", "10");

        Assert.Equal(1, exitCode);
        Assert.Contains("not exhaustive", output, StringComparison.Ordinal);
    }

    [Fact]
    public void Number_of_timeouts_is_the_number_of_terms_by_default() =>
        Assert.Equal(2, CommandLine.Parse("check", "--terms", "2").Bind(CheckArguments.Read).Match(read => read.Bounds.Timeouts, _ => 0));

    [Fact]
    public void Help_describes_every_option()
    {
        var (exitCode, output, _) = Run("--help");

        Assert.Equal((0, output), (exitCode, Run("--nodes", "3", "--help").Output));
        foreach (var option in CheckArguments.Options) Assert.Contains($"  {option.Name} ", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--term 3", "unknown option '--term': see --help")]
    [InlineData("--terms", "--terms needs a value")]
    [InlineData("--terms 1 --terms 2", "--terms is given twice")]
    [InlineData("--terms three", "--terms is three: it must be a whole number, at most 2147483647")]
    [InlineData("--terms -1", "--terms is -1: it must be a whole number, at most 2147483647")]
    [InlineData("--terms 8", "--terms is 8: it must be from 1 to 7")]
    [InlineData("--terms 0", "--terms is 0: it must be from 1 to 7")]
    [InlineData("--entries 65", "--entries is 65: it must be from 1 to 64")]
    [InlineData("--proposals 256", "--proposals is 256: it must be from 0 to 255")]
    [InlineData("--reads 5", "--reads is 5: it must be from 0 to 4")]
    [InlineData("--timeouts 0", "--timeouts is 0: it must be from 1 to 255")]
    [InlineData("--heartbeats 256", "--heartbeats is 256: it must be from 0 to 255")]
    [InlineData("--crashes 256", "--crashes is 256: it must be from 0 to 255")]
    [InlineData("--duplicates 256", "--duplicates is 256: it must be from 0 to 255")]
    [InlineData("--transfers 256", "--transfers is 256: it must be from 0 to 255")]
    [InlineData("--in-flight 17", "--in-flight is 17: it must be from 1 to 16")]
    [InlineData("--in-flight 0", "--in-flight is 0: it must be from 1 to 16")]
    [InlineData("--states 0", "--states is 0: it must be at least 1")]
    [InlineData("--nodes 6", "--nodes is 6: it must be a whole number from 1 to 5")]
    [InlineData("--symmetry yes", "--symmetry is yes: it must be on or off")]
    [InlineData("--remove 4", "--remove contains S4, which is neither a member nor a new member")]
    [InlineData("--figure-8 on --nodes 2", "--figure-8 contains S3, which is neither a member nor a new member")]
    [InlineData("--wipes 3", "--wipes is 3: it must be below the number of voters, 3, or they found a new cluster")]
    [InlineData("--returns 1", "--returns is 1, but --wipes is 0: only a removed disk can return")]
    [InlineData("--blank on --discoveries 0", "--discoveries is 0: with --blank it must be at least 1, or no cluster is founded")]
    [InlineData("--blank on --figure-8 on", "--blank and --figure-8 exclude each other: choose one")]
    [InlineData("--workers 0", "--workers is 0: it must be at least 1")]
    [InlineData("--terms 8 --in-flight 17", "--terms is 8: it must be from 1 to 7; --in-flight is 17: it must be from 1 to 16")]
    public void Invalid_arguments_are_reported_with_their_values(string arguments, string message)
    {
        var (exitCode, output, errors) = Run(arguments.Split(' '));

        Assert.Equal((2, ""), (exitCode, output));
        Assert.Equal(message, errors.TrimEnd());
    }

    private static (int ExitCode, string Output, string Errors) Run(params string[] args)
    {
        using var output = new StringWriter { NewLine = "\n" };
        using var errors = new StringWriter { NewLine = "\n" };
        var exitCode = CommandLine.Run(["check", .. args], output, errors);
        return (exitCode, output.ToString(), errors.ToString());
    }
}
