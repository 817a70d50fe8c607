namespace RxRaft.Samples;

/// <summary>Presses keys in a simulation in virtual time, and reads its view. At first the five nodes have a leader.</summary>
internal sealed class SimulationDriver : IDisposable
{
    private readonly SteppableSimulation simulation = new(new SimulatedClusterOptions().Seed);
    private SimulationControls controls = SimulationControls.Initial;

    public SimulationDriver() => RunFor(seconds: 1);

    public SimulatedCluster Cluster => simulation.Cluster;

    public NodeId Leader => Cluster.Leader ?? throw new InvalidOperationException("The cluster has no leader");

    /// <summary>The first node that is not the leader.</summary>
    public NodeId Follower => toSeq(Cluster.Nodes).Filter(node => node != Leader).Head;

    public Seq<EventLine> Events => simulation.GetStatus().Events;

    /// <summary>The counts of all running nodes.</summary>
    public Seq<long> Counts => toSeq(Cluster.RunningNodes).Map(Cluster.GetCount).Strict();

    /// <summary>Lets time pass as the frames of the view do: not while the simulation is paused.</summary>
    public void RunFor(double seconds)
    {
        simulation.Advance(TimeSpan.FromSeconds(seconds));
        Assert.Null(Cluster.Violation);
    }

    /// <summary>Presses the key for a step, and returns the new lines.</summary>
    public Seq<EventLine> Step()
    {
        var before = Events;
        Press('s');
        return Events.Filter(line => !before.Exists(old => old == line)).Strict();
    }

    public void Press(params char[] keys)
    {
        foreach (var key in keys)
        {
            controls = controls.Press(new ConsoleKeyInfo(key, ConsoleKey.None, false, false, false));
            controls.PendingAction.Iter(action => action(simulation));
        }
    }

    /// <summary>Selects a node, and presses keys.</summary>
    public void SelectAndPress(NodeId node, params char[] keys) => Press([(char)('0' + node.Value), .. keys]);

    public string[] GetLines(int width, int height) => ScreenText.GetLines(
        new SimulationView(simulation.GetStatus(), controls.SelectedNode, Speed: 0.1).Draw(width, height), width);

    /// <summary>Returns the words in the table row of a node.</summary>
    public string[] GetRow(NodeId node, int width = 80) =>
        GetLines(width, 24)[1 + (int)node.Value].Trim('>', ' ').Split(' ', StringSplitOptions.RemoveEmptyEntries);

    public void Dispose() => simulation.Dispose();
}
