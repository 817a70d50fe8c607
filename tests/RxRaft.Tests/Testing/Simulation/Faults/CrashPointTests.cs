using System.Collections.Generic;
using System.Linq;
using Microsoft.Reactive.Testing;

namespace RxRaft.Tests;

/// <summary>Crashes between the effects of a step, and during a write.</summary>
public sealed class CrashPointTests
{
    private static readonly NodeId S1 = new(1);

    [Fact]
    public void Node_crashes_between_two_effects_of_one_step()
    {
        var (effects, _) = RunWithCrash(default);
        var requests = effects.Index().Where(each => each.Item.Effect is Effect.Send { Message: RaftMessage.PreVote }).Take(2).ToList();
        Assert.Equal(requests[0].Index + 1, requests[1].Index);                 // of one step

        var (effectsBeforeCrash, crash) = RunWithCrash(new CrashPoint(requests[1].Index + 1, CrashMoment.BeforeEffect));

        Assert.Equal(effects[..(requests[1].Index + 1)], effectsBeforeCrash[..(requests[1].Index + 1)]);
        Assert.Equal([requests[1].Item.Node], crash.Nodes);
        Assert.Single(crash.SentMessages);
    }

    [Theory]
    [InlineData(CrashMoment.BeforeEffect, false)]
    [InlineData(CrashMoment.WriteLost, false)]
    [InlineData(CrashMoment.WriteCompleted, true)]
    public void Write_during_a_crash_is_lost_or_completed_but_never_reported(CrashMoment moment, bool isCompleted)
    {
        var (effects, _) = RunWithCrash(default);
        var write = effects.Index().First(each => each.Item.Effect is Effect.Persist { CurrentTerm.Value: 1 });

        var (_, crash) = RunWithCrash(new CrashPoint(write.Index + 1, moment));

        Assert.Equal([write.Item.Node], crash.Nodes);
        Assert.Equal(isCompleted ? 1UL : 0UL, crash.DurableStates.Single().CurrentTerm.Value);
        Assert.DoesNotContain(crash.SentMessages, message => message is RaftMessage.RequestVote && message.Term.Value == 1);
    }

    [Fact]
    public void Node_that_crashes_before_its_first_effect_has_stored_nothing()
    {
        var (_, crash) = RunWithCrash(new CrashPoint(1, CrashMoment.BeforeEffect));

        Assert.Equal([S1], crash.Nodes);
        Assert.Equal(0UL, crash.DurableStates.Single().Metadata!.Info.StartCount);
    }

    /// <param name="Nodes">The nodes that crashed.</param>
    /// <param name="DurableStates">Their persistent states after the crash.</param>
    /// <param name="SentMessages">The messages that all nodes sent before the first crash.</param>
    private sealed record CrashRecord(List<NodeId> Nodes, List<PersistentState> DurableStates, List<RaftMessage> SentMessages);

    /// <summary>Runs three nodes for one second, with a crash at one point, and returns all effects that they started.</summary>
    private static (List<(NodeId Node, Effect Effect)> Effects, CrashRecord Crash) RunWithCrash(CrashPoint point)
    {
        var (effects, crash) = (new List<(NodeId, Effect)>(), new CrashRecord([], [], []));
        using var cluster = new SimulatedCluster(SimulatedClusterOptions.Create(3, seed: 1), new TestScheduler());
        using var effectSubscription = cluster.StartingEffects.Subscribe(effects.Add);
        using var eventSubscription = cluster.Events.Subscribe(currentEvent =>
        {
            if (currentEvent is SimulationEvent.Sent sent && crash.Nodes.Count == 0) crash.SentMessages.Add(sent.Message);
            if (currentEvent is not SimulationEvent.Crashed crashed) return;
            crash.Nodes.Add(crashed.Node);
            crash.DurableStates.Add(cluster.GetDurableState(crashed.Node));
        });
        cluster.CrashAt(point);
        cluster.Start();
        cluster.RunFor(TimeSpan.FromSeconds(1));
        return (effects, crash);
    }
}
