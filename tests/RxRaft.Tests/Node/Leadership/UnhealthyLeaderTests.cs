using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>A node that stays unhealthy does not lead. S1 is the preferred leader, and the timeouts are the default ones.</summary>
public sealed class UnhealthyLeaderTests : IDisposable
{
    private static readonly NodeId S1 = new(1), S2 = new(2), S3 = new(3);

    private readonly List<NodeId> winners = [];
    private readonly SimulatedCluster cluster;

    public UnhealthyLeaderTests()
    {
        var options = SimulatedClusterOptions.Create(3, seed: 1).WithStateMachine(Texts.Instance) with
        {
            Protocol = ProtocolOptions.Default with { PreferredLeaderDelay = Seconds(3) },
            CustomizeProtocol = (node, settings) => settings with { LeaderPriority = node == S1 ? 2 : 1 },
            Storage = StorageFaults.None with { CanFillUp = true },
        };
        cluster = new SimulatedCluster(options, new HistoricalScheduler()).Start();
        cluster.RunUntil(_ => cluster.Leader == S1, Seconds(20));
        ProposeFor(S2, seconds: 1);
        cluster.Events.OfType<SimulationEvent.Stepped>()
            .SelectMany(step => step.Transition.Reasons.OfType<Reason.ElectionWon>().Select(_ => step.Transition.State.Self))
            .Subscribe(winners.Add);
    }

    public enum HealthProblem { LowDisk, FullDisk, StalledApply, HungDisk, SlowDisk }

    public static TheoryData<HealthProblem> HealthProblems => [.. Enum.GetValues<HealthProblem>()];

    public void Dispose() => cluster.Dispose();

    [Theory, MemberData(nameof(HealthProblems))]
    public void Leader_hands_over_within_3_s_and_no_command_fails(HealthProblem problem)
    {
        Inject(S1, problem);

        var commands = ProposeFor(S2, seconds: 3);

        Assert.NotEqual(S1, Assert.Single(winners));
        cluster.RunFor(Seconds(1));
        Assert.All(commands, command => Assert.True(command.IsCompletedSuccessfully));
    }

    [Theory, MemberData(nameof(HealthProblems))]
    public void Preferred_node_does_not_get_the_leadership_back_while_it_is_unhealthy(HealthProblem problem)
    {
        Inject(S1, problem);

        ProposeFor(S2, seconds: 15);
        cluster.RunFor(Seconds(30));        // an idle node has no slow write that would show

        Assert.Single(winners);
    }

    [Fact]
    public void Preferred_node_gets_the_leadership_back_when_it_has_recovered()
    {
        Inject(S1, HealthProblem.LowDisk);
        cluster.RunFor(Seconds(5));

        cluster.SetDiskSpace(S1, DiskSpace.Sufficient);
        cluster.RunFor(Seconds(20));

        Assert.Equal((2, S1), (winners.Count, winners[^1]));
    }

    [Theory]
    [InlineData(HealthProblem.LowDisk)]
    [InlineData(HealthProblem.StalledApply)]
    [InlineData(HealthProblem.SlowDisk)]
    public void Problem_of_all_nodes_moves_no_leadership(HealthProblem problem)
    {
        foreach (var node in cluster.Nodes) Inject(node, problem);

        ProposeFor(S2, seconds: 30);

        Assert.Empty(winners);
    }

    [Fact]
    public void Follower_whose_write_hangs_raises_an_alarm()
    {
        Inject(S3, HealthProblem.HungDisk);

        ProposeFor(S2, seconds: 15);

        Assert.Contains(cluster[S3].Status.Alarms, alarm => alarm.Kind == AlarmKind.WritesStalled);
    }

    [Theory]
    [InlineData(HealthProblem.LowDisk)]
    [InlineData(HealthProblem.StalledApply)]
    public void Unhealthy_follower_wins_no_election_that_a_healthy_one_can_win(HealthProblem problem)
    {
        Inject(S1, problem);
        ProposeFor(S2, seconds: 4);

        for (var i = 0; i < 5; i++)
        {
            var leader = cluster.Leader!.Value;
            cluster.RunFor(Seconds(3));
            cluster.PowerOff(leader);
            cluster.RunFor(Seconds(3));
            cluster.Restart(leader);
        }

        Assert.Equal(6, winners.Count);
        Assert.All(winners, winner => Assert.True(winner == S2 || winner == S3));
    }

    private static TimeSpan Seconds(double seconds) => TimeSpan.FromSeconds(seconds);

    private void Inject(NodeId node, HealthProblem problem)
    {
        switch (problem)
        {
            case HealthProblem.LowDisk: cluster.SetDiskSpace(node, DiskSpace.Low); break;
            case HealthProblem.FullDisk: cluster.SetDiskSpace(node, DiskSpace.Exhausted); break;
            case HealthProblem.StalledApply: cluster.FreezeStateMachine(node, TimeSpan.FromDays(1)); break;
            case HealthProblem.HungDisk: cluster.SlowDownStorage(node, TimeSpan.FromDays(1)); break;
            case HealthProblem.SlowDisk: cluster.SlowDownStorage(node, Seconds(3)); break;
            default: throw Unreachable.Case(problem);
        }
    }

    private List<Task> ProposeFor(NodeId node, double seconds)
    {
        var commands = new List<Task>();
        for (var end = cluster.Now + Seconds(seconds); cluster.Now < end; cluster.RunFor(Seconds(0.25)))
            commands.Add(cluster.GetPlainNode<string, string, string?>(node).ProposeAsync("a"));
        return commands;
    }
}
