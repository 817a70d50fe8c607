namespace RxRaft.Samples;

public sealed class ScenarioProgramTests
{
    [Fact]
    public void Same_seed_gives_same_output() =>
        Assert.Equal(ProgramRun.Execute("scenario", "--seed", "7"), ProgramRun.Execute("scenario", "--seed", "7"));

    [Fact]
    public void Other_seed_gives_other_events() =>
        Assert.NotEqual(
            ProgramRun.Execute("scenario", "--seed", "7").Lines.Tail, ProgramRun.Execute("scenario", "--seed", "8").Lines.Tail);

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Every_expectation_is_fulfilled_for_100_seeds()
    {
        for (var seed = 1UL; seed <= 100; seed++)
        {
            var run = ProgramRun.Capture((output, errors) => ScenarioProgram.RunInVirtualTime(seed, output, errors));

            Assert.Equal((0, ""), (run.ExitCode, run.Errors));
            Assert.Equal(ElectionScenario.Steps.Count, run.FulfilledStepCount);
        }
    }

    [Fact]
    public void Unfulfilled_expectation_is_a_failure()
    {
        var run = Play(ElectionScenario.Steps[0] with { DescribeExpectation = _ => "two lead", IsFulfilled = _ => false });

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("Step 1 ", run.Errors, StringComparison.Ordinal);
        Assert.Contains("two lead", run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public void Expectation_must_remain_fulfilled_for_the_whole_duration()
    {
        var run = Play(ElectionScenario.Steps[0] with
        {
            IsFulfilled = context => context.Cluster.Now < TimeSpan.FromMilliseconds(150),
            Duration = TimeSpan.FromMilliseconds(200),
        });

        Assert.Equal(1, run.ExitCode);
    }

    private static ProgramRun Play(ScenarioStep step) =>
        ProgramRun.Capture((output, errors) => ScenarioProgram.RunInVirtualTime(Seq1(step), seed: 1, output, errors));
}
