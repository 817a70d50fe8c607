using System.Threading.Tasks;
using static RxRaft.Samples.Playground.Tests.SimulationExtensions;

namespace RxRaft.Samples.Playground.Tests;

/// <summary>Links and branches repeat a run exactly.</summary>
public sealed class LinkAndBranchTests
{
    [Fact]
    public void Run_does_not_depend_on_how_time_is_sliced()
    {
        var sliced = Simulation.Create(seed: 7);
        for (var i = 0; i < 50; i++) sliced.RunToNextMoment(TimeSpan.FromMilliseconds(3));
        while (sliced.Duration.TotalMilliseconds < 500) sliced.RunFor(0.37);

        var whole = Simulation.Create(seed: 7);
        whole.RunUntil(sliced.Duration);

        Assert.Equal(whole.Describe(), sliced.Describe());
        Assert.Equal(whole.ToLink(), sliced.ToLink());
    }

    [Theory]
    [InlineData(1UL), InlineData(2UL), InlineData(ulong.MaxValue)]
    public async Task Link_reproduces_random_actions_between_any_two_moments(ulong seed)
    {
        var original = RunRandomActions(seed, actions: 100);

        var copy = await Simulation.FromLinkAsync(original.ToLink(), IgnoreProgress);

        Assert.Null(original.EndReason);
        Assert.Matches("^[A-Za-z0-9=&:,._-]+$", original.ToLink());
        Assert.Equal(original.ToLink(), copy.ToLink());
        Assert.Equal(original.RunFor(300).Describe(), copy.RunFor(300).Describe());
    }

    [Fact]
    public async Task Branch_ends_at_exactly_its_moment_and_its_link_works()
    {
        var original = RunRandomActions(seed: 5, actions: 4);
        var lines = original.Describe();
        Assert.Contains(original.GetEvents(1), item => item.Input is not null && item.At == original[item.Index - 1].Event.At);

        foreach (var item in original.GetEvents(0))
        {
            var branch = await original.BranchAsync(item.Index, item.At, IgnoreProgress);
            Assert.Equal(lines[..(item.Index + 1)], branch.Describe());
            Assert.Equal(item.At, branch.Duration);

            branch.Run("isolate S1", 20);
            Assert.Equal(branch.Describe(), (await Simulation.FromLinkAsync(branch.ToLink(), IgnoreProgress)).Describe());
        }
    }

    [Fact]
    public async Task Branch_keeps_the_time_after_its_moment_but_not_the_next_moment()
    {
        var original = Simulation.Create(seed: 1).RunFor(500);
        var index = original.FindIndex(TimeSpan.FromMilliseconds(100));

        var early = await original.BranchAsync(index, TimeSpan.FromMilliseconds(100), IgnoreProgress);
        var late = await original.BranchAsync(index, TimeSpan.FromSeconds(9), IgnoreProgress);

        Assert.Equal((index + 1, TimeSpan.FromMilliseconds(100)), (early.Count, early.Duration));
        Assert.Equal(index + 1, late.Count);
        Assert.Equal(original.Describe(), early.RunFor(400).Describe());
    }

    [Theory]
    [InlineData("", "it does not have the form")]
    [InlineData("seed=1&do=5:heal", "it does not have the form")]
    [InlineData("seed=-1&end=5", "its seed is not a number")]
    [InlineData("nodes=1&end=5", "neither a seed nor a lesson")]
    [InlineData("lesson=none&end=5", "its lesson does not exist")]
    [InlineData("seed=1&end=2400000001", "a time is not a number from 0 to 2400000000")]
    [InlineData("seed=1&end=5.x", "the part after a point is not a number")]
    [InlineData("seed=1&do=heal&end=5", "an action does not have the form")]
    [InlineData("seed=1&do=6:heal&end=5", "its times are not in order")]
    [InlineData("seed=1&do=1:heal,2:run_9999s&end=5", "its action 2 is not possible: a command begins with")]
    [InlineData("seed=1&do=1:start_S1&end=5", "its action 1 is not possible: S1 is already running")]
    public async Task Damaged_link_gets_one_error(string link, string problem)
    {
        var exception = await Assert.ThrowsAsync<ScriptException>(() => Simulation.FromLinkAsync(link, IgnoreProgress));

        Assert.Contains(problem, exception.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(501, "more than 500 actions")]
    [InlineData(10_000, "more than 64000 characters")]
    public Task Link_has_a_limited_size(int actions, string problem) =>
        Damaged_link_gets_one_error($"seed=1&do={string.Join(',', Enumerable.Repeat("1:heal", actions))}&end=5", problem);

    /// <summary>Uses every command of the page. Most come directly after a moment, often before another of the same time.</summary>
    private static Simulation RunRandomActions(ulong seed, int actions)
    {
        var (simulation, random) = (Simulation.Create(seed), new SeededRandom(seed));
        for (var i = 0; i < actions; i++)
        {
            for (var moments = random.NextInt(25); moments > 0; moments--) simulation.RunToNextMoment(TimeSpan.FromMilliseconds(200));
            var (node, other) = ($"S{random.NextInt(5) + 1}", $"S{random.NextInt(7) + 1}");
            var leader = simulation[^1].FindLeader()?.Self.ToString() ?? node;
            string[] commands =
            [
                $"put {node} x {i}", $"put {leader} y {i}", $"get {node} x", $"crash {node}", $"start {node}", $"start {other}",
                $"pause {node}", $"resume {node}", $"resume {other}", $"isolate {node}", $"reconnect {node}", $"cut {node} {other}",
                $"restore {node} {other}", "heal", $"transfer-leadership {leader} {node}", $"change-members {leader} S1 S2 {node} {other}",
            ];
            var exception = Record.Exception(() => simulation.Execute(commands[random.NextInt(commands.Length)]));
            Assert.True(exception is null or ScriptException, $"seed {seed}: {exception}");
        }

        return simulation;
    }
}
