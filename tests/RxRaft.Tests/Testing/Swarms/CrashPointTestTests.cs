using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Tests;

public sealed class CrashPointTestTests
{
    private static readonly CrashPointTest<StringMap> ShortTest = CreateTest(Raft.Step);

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Cluster_survives_a_crash_at_every_point_of_a_run()
    {
        var points = ShortTest.FindCrashPoints(seed: 1);
        var reasons = new ReasonCounts();
        var results = points.AsEnumerable().Select(point => ShortTest.Run(seed: 1, point, reasons.Attach)).ToList();

        Assert.All(results, result => Assert.True(result.Failure is null, $"{result}"));
        Assert.True(points.Count > 300, $"only {points.Count} points");
        Assert.Contains("Reason.LogCompacted", reasons.Occurred.Map(reason => reason.Name));
        Assert.Contains("Reason.ConfigurationAppended", reasons.Occurred.Map(reason => reason.Name));
    }

    [Fact]
    public void Each_effect_has_one_crash_point_and_each_write_has_two_more()
    {
        var points = ShortTest.FindCrashPoints(seed: 1);

        Assert.Equal(
            Enumerable.Range(1, (int)points[^1].EffectNumber),
            points.Filter(point => point.Moment is CrashMoment.BeforeEffect).Map(point => (int)point.EffectNumber));
        Assert.Equal(
            points.Filter(point => point.Moment is CrashMoment.WriteLost).Map(point => point.EffectNumber),
            points.Filter(point => point.Moment is CrashMoment.WriteCompleted).Map(point => point.EffectNumber));
        Assert.Contains(new CrashPoint(1, CrashMoment.WriteCompleted), points);             // the first write to empty storage
    }

    [Fact]
    public void Same_crash_point_gives_the_same_run()
    {
        var point = new CrashPoint(40, CrashMoment.BeforeEffect);

        Assert.Matches(@"^S\d crashed before effect 40, at \d+\.\d{3} ms$", ShortTest.Run(1, point).Description);
        Assert.Equal(GetTranscript(point), GetTranscript(point));
        Assert.Equal("no node crashed", ShortTest.Run(1, default).Description);
    }

    [Fact]
    public void Crash_point_that_no_node_reaches_is_a_failure()
    {
        var failure = ShortTest.Run(1, new CrashPoint(1_000_000, CrashMoment.BeforeEffect)).Failure!;

        Assert.Equal(("Crash point", "no node reached the crash point before effect 1000000"), (failure.Property, failure.Detail));
    }

    [Fact]
    public void Reply_before_its_vote_is_durable_is_detected_without_a_crash() =>
        Assert.Equal("Durable before sent", CreateTest(Defects.ReplyBeforePersisting).Run(1, default).Failure!.Property);

    [Fact]
    public void Vote_that_is_forgotten_on_restart_is_detected_only_with_a_crash()
    {
        var test = CreateTest(Defects.ForgetVoteOnRestart);

        Assert.True(test.Run(1, default).Failure is null, "the defect is detected without a crash");
        Assert.Contains(
            test.FindCrashPoints(1).AsEnumerable().Select(point => test.Run(1, point)),
            result => result.Failure?.Property == "One vote per term");
    }

    /// <summary>A shorter test than the default: 680 ms include an election, snapshots and a new member.</summary>
    private static CrashPointTest<StringMap> CreateTest(Func<NodeState, Input, Transition> step) => new(Workloads.KeyValue)
    {
        ClientCount = 1,
        Duration = TimeSpan.FromMilliseconds(680),
        AlgorithmFactory = () => step,
    };

    private static string GetTranscript(CrashPoint point)
    {
        var lines = new List<string>();
        ShortTest.Run(1, point, cluster => Transcript.Describe(cluster, messages: true).Subscribe(lines.Add));
        return string.Join('\n', lines);
    }
}
