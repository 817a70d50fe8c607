using System.Threading;
using CsCheck;

namespace RxRaft.Tests;

/// <summary>
/// Random clusters with lost, duplicated and late messages and with crashes between any two effects. There is at most one leader
/// per term, one lease at a time, and one committed entry per index.
/// </summary>
public class ReachableStatesTests
{
    [Theory]
    [InlineData(3, 400, 200)]
    [InlineData(5, 600, 70)]
    public void Random_actions_never_violate_the_safety_properties(int size, int steps, int walks)
    {
        int count = 0, withLeader = 0, withSeveralLeaders = 0, leases = 0, crashes = 0, committed = 0, installed = 0;

        Gen.Int[0, 1_000_000].Array[steps / 2, steps].Sample(draws =>
        {
            var walk = new RandomWalk(size);

            foreach (var draw in draws) walk.ExecuteAction(draw);

            Interlocked.Increment(ref count);
            if (walk.Leaders.Count > 0) Interlocked.Increment(ref withLeader);
            if (walk.Leaders.Count > 1) Interlocked.Increment(ref withSeveralLeaders);
            Interlocked.Add(ref leases, walk.LeaseCount);
            Interlocked.Add(ref crashes, walk.CrashCount);
            Interlocked.Add(ref committed, walk.CommittedCount);
            Interlocked.Add(ref installed, walk.InstalledSnapshotCount);
        }, iter: walks, print: draws => $"{size} nodes, draws {string.Join(", ", draws)}");

        var summary = $"{count} walks: {withLeader} with a leader, {withSeveralLeaders} with several, "
            + $"{leases} leases, {crashes} crashes, {committed} entries committed, {installed} snapshots installed";
        Assert.True(withLeader > count / 2, summary);
        Assert.True(withSeveralLeaders > count / 10, summary);
        Assert.True(leases > count / 2, summary);
        Assert.True(crashes > count / 2, summary);
        Assert.True(committed > 10 * count, summary);
        Assert.True(installed > count / 2, summary);            // the mean is 1.13 per walk with three nodes
    }
}
