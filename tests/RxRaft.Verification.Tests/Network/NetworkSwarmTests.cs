using System.IO;
using RxRaft.Verification.Network;

namespace RxRaft.Tests;

/// <summary>A few seeds of the command <c>network</c> of RxRaft.Verification.</summary>
public sealed class NetworkSwarmTests
{
    [Theory]
    [InlineData(4), InlineData(5)]      // the counter and the lock
    public void Seed_passes_and_gives_the_same_trace_again(ulong seed) => Assert.Equal(Run(seed), Run(seed));

    private static ulong Run(ulong seed)
    {
        using var failures = new StringWriter();
        var swarm = new NetworkSwarm(new(seed, seed), failures);

        swarm.Run(threadCount: 1);

        Assert.True(swarm.Failed == 0, $"{failures}");
        Assert.Equal(1UL, swarm.Finished);
        return swarm.Hash;
    }
}
