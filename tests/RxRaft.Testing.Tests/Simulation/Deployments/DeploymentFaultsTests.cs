using System.Linq;

namespace RxRaft.Tests;

/// <summary>The swarm finds the mistakes of deployments by itself, if the nodes do not guard against them.</summary>
public sealed class DeploymentFaultsTests
{
    private static readonly Map<string, FaultKinds> Mistakes = Map(
        (nameof(FaultKinds.TimeoutChanges), new FaultKinds { TimeoutChanges = true }),
        (nameof(FaultKinds.ScaleUps), new FaultKinds { ScaleUps = true }),
        (nameof(FaultKinds.DetachedDisks), new FaultKinds { DetachedDisks = true }));

    public static TheoryData<string> MistakeNames => [.. Mistakes.Keys];

    [Theory, MemberData(nameof(MistakeNames))]
    [Trait(Category.Name, Category.Slow)]
    public void Mistake_violates_safety_only_without_its_guard(string mistake)
    {
        var faults = Mistakes[mistake];
        Func<NodeState, Input, Transition> defect =
            faults.TimeoutChanges ? IdentityDefects.UseOwnTimeouts : IdentityDefects.TrustListsAndSenders;

        var seed = Enumerable.Range(1, 500).First(seed => Run(faults, seed, defect) is PropertyViolationException);

        for (var other = seed; other < seed + 10; other++) Assert.Null(Run(faults, other, Raft.Step));
    }

    [Fact]
    public void Plans_draw_every_mistake()
    {
        var plans = string.Join('\n', Enumerable.Range(1, 100).Select(seed => SwarmPlan.FromSeed((ulong)seed)));

        Assert.All(
            ["timeout changes", "scale-ups", "detached disks", "restored backups", "upgrades", "blank storage"],
            mistake => Assert.Contains(mistake, plans, StringComparison.Ordinal));
    }

    private static Exception? Run(FaultKinds faults, int seed, Func<NodeState, Input, Transition> step)
    {
        using var store = Deployments.StartWithValue(
            nodes: 3, newNodes: faults.ScaleUps ? 4 : 0, ClusterOrigin.Bootstrapped, (ulong)seed, step);
        var injector = new FaultInjector(store.Cluster, new SeededRandom((ulong)seed), faults with { LeadershipTransfers = true });
        return Record.Exception(() => injector.Inject(40));
    }
}
