using static RxRaft.Tests.Deployments;

namespace RxRaft.Tests;

/// <summary>The replicated clock may fall behind, but never runs ahead. The clocks of the nodes drift by up to 1 %.</summary>
public sealed class ElapsedTimeTests
{
    [Fact]
    public void Successor_continues_the_time_since_the_last_command()
    {
        using var cluster = Accounts.Start(new Clock());
        var before = ReadClock(cluster, S1);
        cluster.RunFor(TimeSpan.FromSeconds(20));

        cluster.PowerOff(cluster.Leader!.Value);

        Assert.InRange((ReadClock(cluster, cluster.RunningNodes[0]) - before).TotalSeconds, 19.8, 21);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [Trait(Category.Name, Category.Slow)]
    public void Clock_neither_goes_back_nor_runs_ahead_through_faults(ulong seed)
    {
        using var cluster = Accounts.Start(new Clock(), seed % 2 == 0 ? Accounts.FrequentSnapshots : null, seed: seed);
        var random = new SeededRandom(seed);
        for (var i = 0; i < 25; i++)
        {
            // The isolated node gets the command late, perhaps in a snapshot, and then leads.
            var isolated = cluster.Nodes[random.NextInt(3)];
            var other = toSeq(cluster.Nodes).Filter(node => node != isolated).Head;
            ReadClock(cluster, other);
            cluster.Network.IsolateNode(isolated);
            cluster.RunFor(TimeSpan.FromSeconds(2));
            for (var n = random.NextInt(4); n > 0; n--) ReadClock(cluster, other);
            var (start, before) = (cluster.Now, ReadClock(cluster, other));
            if (random.NextBool(0.3)) cluster.Redeploy(isolated, () => { });
            cluster.Network.HealAll();
            cluster.RunFor(TimeSpan.FromSeconds(0.5));
            cluster.Await(cluster[cluster.Leader!.Value].Operators.TryTransferLeadership(isolated));

            var elapsed = ReadClock(cluster, isolated) - before;

            Assert.InRange(elapsed, TimeSpan.Zero, (cluster.Now - start) * 1.01);
        }
    }

    private static TimeSpan ReadClock(SimulatedCluster cluster, NodeId node) =>
        cluster.Await(cluster.GetPlainNode<int, int, TimeSpan>(node).ProposeAsync(0));

    private sealed class Clock : PlainStateMachine<int, int, TimeSpan>
    {
        public override int InitialState => 0;

        public override (int State, TimeSpan Result) Apply(int state, int command, ApplyContext context) => (state, context.ElapsedTime);
    }
}
