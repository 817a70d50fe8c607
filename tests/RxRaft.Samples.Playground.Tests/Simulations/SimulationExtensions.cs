using System.Collections.Generic;
using System.Threading.Tasks;

namespace RxRaft.Samples.Playground.Tests;

internal static class SimulationExtensions
{
    public static Task IgnoreProgress(double _) => Task.CompletedTask;

    /// <summary>Returns a cluster whose leader has committed its first entry.</summary>
    public static Simulation StartWithLeader(out NodeId leader, out NodeId follower)
    {
        var simulation = Simulation.Create(seed: 1).RunFor(500);
        leader = simulation[^1].FindLeader()!.Self;
        follower = new NodeId(leader.Value % 5 + 1);
        return simulation;
    }

    public static Simulation RunFor(this Simulation simulation, double milliseconds)
    {
        simulation.RunUntil(simulation.Duration + TimeSpan.FromMilliseconds(milliseconds));
        return simulation;
    }

    public static Simulation Run(this Simulation simulation, string command, double milliseconds = 0)
    {
        simulation.Execute(command);
        return simulation.RunFor(milliseconds);
    }

    public static IEnumerable<Moment> GetMoments(this Simulation simulation) =>
        Enumerable.Range(0, simulation.Count).Select(index => simulation[index]);

    public static string[] GetTexts(this Simulation simulation) => [.. simulation.GetEvents(0).Select(item => item.Text).OfType<string>()];

    public static NodeMoment GetNode(this Simulation simulation, NodeId node) => simulation[^1].FindNode($"{node}")!;

    /// <summary>Returns a line for each moment, to compare runs.</summary>
    public static string[] Describe(this Simulation simulation) => [.. simulation.GetMoments().Select(moment =>
        $"{moment.Event.At.Ticks} {moment.Event.Node} {EventText.Describe(moment.Event)} {moment.Messages.Count} {moment.CutLinks.Count} "
        + string.Join(' ', moment.Nodes.Select(node => (node.Status, node.State.LastLog, node.State.Randomness.State))))];
}
