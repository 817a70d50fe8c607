using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using Microsoft.Reactive.Testing;

namespace RxRaft.Tests;

/// <summary>Pauses of a whole process, as in a long garbage collection.</summary>
public sealed class PausingSchedulerTests
{
    private static readonly NodeId S1 = new(1);

    [Fact]
    public void Paused_leader_sends_nothing_and_is_replaced()
    {
        using var cluster = new SimulatedCluster(SimulatedClusterOptions.Create(3, seed: 1), new TestScheduler());
        cluster.Start();
        cluster.RunUntil(current => current.Leader is not null, TimeSpan.FromSeconds(2));
        cluster.RunFor(TimeSpan.FromMilliseconds(200));
        var oldLeader = cluster.Leader ?? S1;
        var oldTerm = cluster.GetState(oldLeader).CurrentTerm;
        var sendTimes = new List<TimeSpan>();
        using var subscription = cluster.Events.OfType<SimulationEvent.Sent>()
            .Where(sent => sent.From == oldLeader).Subscribe(sent => sendTimes.Add(sent.At));

        var begin = cluster.Now;
        var end = begin + TimeSpan.FromSeconds(1);
        cluster.Pause(oldLeader, TimeSpan.FromSeconds(1));
        cluster.RunFor(TimeSpan.FromSeconds(2));

        Assert.DoesNotContain(sendTimes, at => at > begin && at < end);
        Assert.Contains(sendTimes, at => at >= end);
        Assert.NotEqual(oldLeader, cluster.Leader.IfNone(oldLeader));
        Assert.True(cluster.GetState(oldLeader).CurrentTerm > oldTerm);
    }

    [Fact]
    public void Restart_ends_the_pause_of_a_node()
    {
        using var cluster = new SimulatedCluster(SimulatedClusterOptions.Create(1, seed: 1), new TestScheduler());
        cluster.Start();
        cluster.Pause(S1, TimeSpan.FromSeconds(60));
        cluster.RunFor(TimeSpan.FromSeconds(1));
        Assert.Null(cluster.Leader);

        cluster.PowerOff(S1);
        cluster.Restart(S1);
        cluster.RunUntil(current => current.Leader is not null, TimeSpan.FromSeconds(1));
    }
}
