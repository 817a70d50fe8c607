namespace RxRaft.Samples;

public sealed class CommandLineTests
{
    [Theory]
    [InlineData("", "Simulate { Speed = None }")]
    [InlineData("--speed 1", "Simulate { Speed = Some(1) }")]
    [InlineData("--speed 0.25", "Simulate { Speed = Some(0.25) }")]
    [InlineData("scenario", "Scenario { Speed = 1 }")]
    [InlineData("scenario --speed 2", "Scenario { Speed = 2 }")]
    [InlineData("scenario --seed 0", "SeededScenario { Seed = 0 }")]
    [InlineData("lab", "Lab { Rounds = 10, Seed = 1 }")]
    [InlineData("lab --seed 18446744073709551615 --rounds 1000", "Lab { Rounds = 1000, Seed = 18446744073709551615 }")]
    public void Valid_arguments_are_parsed(string args, string expected) =>
        Assert.Equal(expected, Parse(args).Match(Left: problem => problem, Right: command => $"{command}"));

    [Theory]
    [InlineData("labs", "'labs'")]
    [InlineData("lab 10", "'10'")]
    [InlineData("--rounds 10", "'--rounds'")]
    [InlineData("scenario --rounds 10", "'--rounds'")]
    [InlineData("lab --speed 1", "'--speed'")]
    [InlineData("--speed 1 lab", "--speed cannot stand before the command 'lab'")]
    [InlineData("lab --rounds", "--rounds needs a value")]
    [InlineData("lab --rounds 0", "--rounds must", "'0'")]
    [InlineData("lab --rounds abc", "--rounds must", "'abc'")]
    [InlineData("lab --rounds 1 --rounds 2", "--rounds is given twice")]
    [InlineData("lab --seed -1", "--seed must", "'-1'")]
    [InlineData("scenario --seed 18446744073709551616", "--seed must", "'18446744073709551616'")]
    [InlineData("--speed 0", "--speed must", "'0'")]
    [InlineData("--speed NaN", "--speed must", "'NaN'")]
    [InlineData("--speed 0,1", "--speed must", "'0,1'")]
    [InlineData("scenario --speed 1 --seed 1", "--speed and --seed")]
    public void Invalid_arguments_are_named_in_one_line_on_standard_error(string args, params string[] expectedTexts) =>
        ProgramRun.Execute(Split(args)).AssertInvalidArguments(expectedTexts);

    [Theory]
    [InlineData("--help", "scenario", "lab", "node", "cluster", "--speed", "--help", "Exit codes", "propose", "transfer", "peer", "quit")]
    [InlineData("scenario --help", "--speed", "--seed")]
    [InlineData("lab -h", "--seed", "--rounds")]
    [InlineData("cluster --help", "--data", "--name", "--election-ms", "--journal", "--processes", "--port")]
    [InlineData(
        "node --help", "--id", "--data", "--cluster", "--name", "--join", "--listen", "--tls-cert", "--tls-key", "--tls-ca",
        "--allow-plaintext", "--election-ms", "--plain")]
    public void Help_explains_every_command_and_option(string args, params string[] words)
    {
        var run = ProgramRun.Execute(Split(args));

        Assert.Equal((0, ""), (run.ExitCode, run.Errors));
        foreach (var word in words) Assert.Contains(word, run.Output, StringComparison.Ordinal);
        Assert.All(run.Lines, line => Assert.InRange(line.Length, 0, 120));
    }

    private static Either<string, Command> Parse(string args) => CommandLine.Parse(toSeq(Split(args)));

    private static string[] Split(string args) => args.Split(' ', StringSplitOptions.RemoveEmptyEntries);
}
