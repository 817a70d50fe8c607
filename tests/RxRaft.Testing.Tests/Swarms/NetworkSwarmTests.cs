using System.IO;
using RxRaft.Verification.Network;

namespace RxRaft.Tests;

/// <summary>A few seeds of the command <c>network</c> of RxRaft.Verification.</summary>
public sealed class NetworkSwarmTests
{
    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Every_scenario_passes_with_one_seed() => Run(1, (ulong)NetworkSwarm.ScenarioCount);

    [Fact]
    public void Seed_with_random_faults_gives_the_same_trace_again()
    {
        var seed = (ulong)NetworkSwarm.ScenarioCount - 1;

        Assert.Equal(Run(seed, seed), Run(seed, seed));
    }

    private static ulong Run(ulong first, ulong last)
    {
        using var failures = new StringWriter();
        var swarm = new NetworkSwarm(new(first, last), failures);

        swarm.Run(threadCount: 1);

        Assert.True(swarm.Failed == 0, $"{failures}");
        Assert.Equal(last - first + 1, swarm.Finished);
        return swarm.Hash;
    }
}
