using System.Collections.Generic;
using System.Globalization;
using System.Linq;

namespace RxRaft.Hosting.Rules;

/// <summary>Set <c>RXRAFT_RELEASE_SEEDS</c> for more seeds.</summary>
public sealed class ReleaseSwarmTests(ITestOutputHelper output)
{
    private static readonly int SeedCount =
        int.Parse(Environment.GetEnvironmentVariable("RXRAFT_RELEASE_SEEDS") ?? "10", CultureInfo.InvariantCulture);

    [Fact]
    public void Changed_rule_contradicts_no_result_that_a_caller_has_got()
    {
        var (problems, noticed, serving, answers) = (new List<string>(), 0, 0, 0);
        for (var seed = 1; seed <= SeedCount; seed++)
        {
            using var run = new ReleaseRun(seed, new Till(limit: seed % 2 == 0 ? 300 : 800));
            run.Run();

            var states = run.ReadAll();
            var lost = run.Answers.Where(call =>
                states.Exists(state => state.Receipts.GetValueOrDefault(call.Command.Number) != call.Answer.Receipt));
            problems.AddRange(lost.Take(1).Select(call => $"seed {seed} has lost {call.Command}: {string.Join(", ", run.Steps)}"));
            noticed += run.HasNoticed ? 1 : 0;
            serving += states.Count > 0 ? 1 : 0;
            answers += run.Answers.Count();
        }

        output.WriteLine($"{SeedCount} seeds, {answers} answers; {noticed} noticed the change, and {serving} ended with a serving node");
        Assert.True(problems is [], string.Join('\n', problems));
        Assert.True(noticed > SeedCount / 2 && serving > SeedCount / 4, "The seeds must reach the change, and a history that survives");
    }

    [Fact]
    public void Sound_release_stops_no_node_and_fails_no_call()
    {
        var (problems, answers) = (new List<string>(), 0);
        for (var seed = 1; seed <= SeedCount; seed++)
        {
            using var run = new ReleaseRun(seed, new Till(isRefactored: true));
            run.Run();

            var hasAllNodes = run.ReadAll().Count == run.Test.Cluster.Nodes.Count;
            var problem = run.HasNoticed || !hasAllNodes ? "a node has noticed the release" : run.Failures.FirstOrDefault();
            if (problem is not null) problems.Add($"seed {seed}: {problem}: {string.Join(", ", run.Steps)}");
            answers += run.Answers.Count();
        }

        output.WriteLine($"{SeedCount} seeds, {answers} answers");
        Assert.True(problems is [], string.Join('\n', problems));
    }
}
