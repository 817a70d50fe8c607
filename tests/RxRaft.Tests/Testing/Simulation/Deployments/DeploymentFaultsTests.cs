using System.Linq;

namespace RxRaft.Tests;

/// <summary>The swarm finds the mistakes of deployments by itself, if the nodes do not guard against them.</summary>
public sealed class DeploymentFaultsTests
{
    private static readonly Fault[] Mistakes = [Faults.TimeoutChange, Faults.ScaleUp, Faults.DetachedDisks];

    public static TheoryData<string> MistakeNames => [.. Mistakes.Select(fault => fault.Name)];

    [Theory, MemberData(nameof(MistakeNames))]
    [Trait(Category.Name, Category.Slow)]
    public void Mistake_violates_safety_only_without_its_guard(string mistake)
    {
        var faults = FaultSet.Basic.With(Mistakes.Single(fault => fault.Name == mistake));
        Func<NodeState, Input, Transition> defect =
            faults.Has(Faults.TimeoutChange) ? IdentityDefects.UseOwnTimeouts : IdentityDefects.TrustListsAndSenders;

        var seed = Enumerable.Range(1, 500).First(seed => Run(faults, seed, defect) is PropertyViolationException);

        for (var other = seed; other < seed + 10; other++) Assert.Null(Run(faults, other, Raft.Step));
    }

    [Fact]
    public void Plans_draw_every_mistake()
    {
        var plans = string.Join('\n', Enumerable.Range(1, 100).Select(seed => SwarmPlan.FromSeed((ulong)seed)));

        Assert.All(
            ["timeout change", "scale-up", "detached disks", "outdated disk", "library upgrade", "blank storage"],
            mistake => Assert.Contains(mistake, plans, StringComparison.Ordinal));
    }

    private static Exception? Run(FaultSet faults, int seed, Func<NodeState, Input, Transition> step)
    {
        using var store = Deployments.StartWithValue(
            nodes: 3, newNodes: faults.Has(Faults.ScaleUp) ? 4 : 0, ClusterOrigin.Bootstrapped, (ulong)seed, step);
        var injector = new FaultInjector(store.Cluster, new SeededRandom((ulong)seed), faults.With(Faults.LeadershipTransfer));
        return Record.Exception(() => injector.Inject(40));
    }
}
