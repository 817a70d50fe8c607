using System.Linq;
using System.Reactive.Linq;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.Hosting.NamedMachines;

/// <summary>A user's state machine brings alarms, operations and a drain, as the workers do.</summary>
public sealed class NamedMachineExtensionTests
{
    private static readonly AlarmKind Shouting = new("Shouting");

    [Fact]
    public void Alarm_is_raised_at_the_leader_until_its_cause_ends()
    {
        using var nodes = Start(machine => machine.AddAlarm(Shouting, all => all.Select(notes => notes.EndsWith('X') ? "too loud" : null)));

        Propose(nodes, "X");
        nodes.Advance(3);
        Assert.Contains("too loud", Assert.Single(GetAlarms(nodes, nodes.Leader)).Message, StringComparison.Ordinal);
        Assert.Empty(GetAlarms(nodes, nodes.Follower));

        Propose(nodes, "x");
        nodes.Advance(3);
        Assert.Empty(GetAlarms(nodes, nodes.Leader));
    }

    [Fact]
    public void Alarm_moves_with_the_leadership()
    {
        using var nodes = Start(machine => machine.AddAlarm(Shouting, all => all.Select(string? (_) => "too loud")));
        var first = nodes.Leader;

        nodes.Cluster.Network.IsolateNode(first);
        nodes.Advance(10);

        Assert.Empty(GetAlarms(nodes, first));
        Assert.Single(GetAlarms(nodes, nodes.Leader));
    }

    [Fact]
    public void Alarm_whose_function_throws_says_so_and_stops_nothing()
    {
        using var nodes = Start(machine => machine.AddAlarm(Shouting, all => all.Select(string? (_) => throw new FormatException())));

        Assert.Contains(nameof(FormatException), Assert.Single(GetAlarms(nodes, nodes.Leader)).Message, StringComparison.Ordinal);
        Assert.Equal("a", Propose(nodes, "a"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("two words")]
    [InlineData(nameof(AlarmKind.OutboxStuck))]
    public void Alarm_needs_a_plain_name_of_its_own(string name) => Assert.Throws<ArgumentException>(() =>
        new ServiceCollection().AddRaft(_ => { })
            .AddStateMachine(new Notes(), machine => machine.AddAlarm(new(name), _ => Observable.Never<string>())));

    [Fact]
    public void Names_of_all_built_in_alarms_are_reserved() => Assert.Equal(
        typeof(AlarmKind).GetFields(BindingFlags.Public | BindingFlags.Static).Select(field => field.Name).Order(),
        AlarmKind.BuiltIn.Select(kind => kind.Name).Order());

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 3)]
    public void Removal_proposes_the_drain_and_waits_for_it_at_most_three_seconds(bool succeeds, int seconds)
    {
        using var nodes = Start(machine => machine.AddDrain(
            node => new Notes().Wrap($"drain {node}"), (notes, node) => succeeds && notes == $"drain {node}"));
        var (removed, start) = (nodes.Follower, nodes.Cluster.Now);

        nodes.Cluster.Await(nodes.Use(nodes.Leader, (RaftOperations operations) => operations.RemoveMemberAsync(removed)));

        Assert.Equal(seconds, (int)(nodes.Cluster.Now - start).TotalSeconds);
        Assert.Equal($"drain {removed}.", Propose(nodes, "."));
    }

    private static VirtualCluster Start(Action<StateMachineBuilder<string>> configure) =>
        new(services => services.AddRaft(_ => { }).AddStateMachine(new Notes(), configure));

    private static string Propose(VirtualCluster nodes, string command) =>
        nodes.Call(nodes.Leader, (RaftOperations operations) => operations.ProposeAsync(new Notes().Wrap(command)));

    private static Alarm[] GetAlarms(VirtualCluster nodes, NodeId node) =>
        [.. nodes.Cluster[node].Status.Alarms.Where(alarm => alarm.Kind == Shouting)];
}
