namespace RxRaft.Samples;

[Collection("real time")]
public sealed class ScenarioRealTimeTests
{
    [Fact]
    [Trait(Category.Name, Category.Integration)]
    public void Scenario_runs_in_real_time_if_there_is_no_terminal()
    {
        var run = ProgramRun.Execute();

        Assert.Equal((0, ""), (run.ExitCode, run.Errors));
        Assert.True(run.FulfilledStepCount >= ElectionScenario.Steps.Count, run.Output);    // more after a stall and a retry
    }

    [Theory]
    [InlineData(400, 400, 0, 3, 0)]     // two attempts fail because of stalls, the third succeeds
    [InlineData(400, 400, 400, 3, 1)]   // there are at most three attempts
    [InlineData(20, 0, 0, 1, 1)]        // a short stall does not explain a failure
    public void Failed_scenario_is_repeated_if_the_computer_stalled(int stall1, int stall2, int stall3, int attempts, int exitCode)
    {
        var (stalls, attempt) = (new[] { stall1, stall2, stall3 }, 0);

        var run = ProgramRun.Capture((output, errors) => ScenarioProgram.RetryAfterStalls(() =>
        {
            var stall = stalls[attempt++];
            return (stall > 0 ? new ScenarioFailedException("no") : null, TimeSpan.FromMilliseconds(stall));
        }, output, errors));

        Assert.Equal((attempts, exitCode), (attempt, run.ExitCode));
        Assert.Equal(
            attempts - 1, run.Lines.Count(line => line.StartsWith("The computer stalled for 400 ms", StringComparison.Ordinal)));
    }
}
