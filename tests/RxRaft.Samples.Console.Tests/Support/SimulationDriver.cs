using System.Reactive.Concurrency;

namespace RxRaft.Samples;

/// <summary>Presses keys in a simulation in virtual time, and reads its view. At first the five nodes have a leader.</summary>
internal sealed class SimulationDriver : IDisposable
{
    private readonly IDisposable subscription;
    private SimulationControls controls = SimulationControls.Initial;
    private SimulationHistory history = SimulationHistory.Empty;

    public SimulationDriver()
    {
        Cluster = new SimulatedCluster(new SimulatedClusterOptions().WithCounter(), new HistoricalScheduler());
        subscription = Cluster.Events.Subscribe(simulationEvent => history = history.Add(simulationEvent));
        Cluster.Start();
        RunFor(seconds: 1);
    }

    public SimulatedCluster Cluster { get; }

    public NodeId Leader => Cluster.Leader ?? throw new InvalidOperationException("The cluster has no leader");

    /// <summary>The first node that is not the leader.</summary>
    public NodeId Follower => toSeq(Cluster.Nodes).Filter(node => node != Leader).Head;

    public Seq<EventLine> Events => history.Events;

    /// <summary>The counts of all running nodes.</summary>
    public Seq<long> Counts => toSeq(Cluster.RunningNodes).Map(Cluster.GetCount).Strict();

    public void RunFor(double seconds) => Cluster.RunFor(TimeSpan.FromSeconds(seconds));

    public void Press(params char[] keys)
    {
        foreach (var key in keys)
        {
            controls = controls.Press(new ConsoleKeyInfo(key, ConsoleKey.None, false, false, false));
            controls.PendingAction.Iter(action => action(Cluster));
        }
    }

    /// <summary>Selects a node, and presses keys.</summary>
    public void SelectAndPress(NodeId node, params char[] keys) => Press([(char)('0' + node.Value), .. keys]);

    public string[] GetLines(int width, int height) => ScreenText.GetLines(
        new SimulationView(ClusterStatus.Create(Cluster, history), controls.SelectedNode, Speed: 0.1).Draw(width, height), width);

    /// <summary>Returns the words in the table row of a node.</summary>
    public string[] GetRow(NodeId node, int width = 80) =>
        GetLines(width, 24)[1 + (int)node.Value].Trim('>', ' ').Split(' ', StringSplitOptions.RemoveEmptyEntries);

    public void Dispose()
    {
        subscription.Dispose();
        Cluster.Dispose();
    }
}
