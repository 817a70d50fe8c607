using System.Collections.Generic;
using System.Linq;
using System.Threading;
using Xunit.Sdk;

namespace RxRaft.Verification.Network;

/// <summary>The harness of the tests in this folder.</summary>
public sealed class ScriptTests
{
    [Fact]
    public void Failure_names_its_rule_and_its_seed() =>
        Assert.StartsWith("Seed 7, A rule", GetFailure(world => world.Check(false, "A rule")), StringComparison.Ordinal);

    [Fact]
    public void Work_for_the_thread_pool_fails_a_test() =>
        Assert.Contains("no thread pool", GetFailure(_ => ThreadPool.QueueUserWorkItem(_ => { })), StringComparison.Ordinal);

    [Fact]
    public void First_seeds_leave_no_choice_out()
    {
        var picked = new List<int>();

        Script.Play(world => picked.Add(world.Pick(1, 2, 3, 4)), "test", new(1, 4));

        Assert.Equal([1, 2, 3, 4], picked.Order());
    }

    private static string GetFailure(Action<World> script) =>
        Assert.Throws<FailException>(() => Script.Play(script, "test", new(7, 7))).Message;
}
