namespace RxRaft.Samples;

/// <summary>The state of the keyboard controls of a simulation after a key.</summary>
/// <param name="SelectedNode">The node that the next actions apply to.</param>
/// <param name="PendingAction">The action of the last key; none if it has none.</param>
/// <param name="HasQuit">Whether the user has quit.</param>
internal sealed record SimulationControls(
    NodeId SelectedNode, Option<Action<SteppableSimulation>> PendingAction, bool HasQuit)
{
    private const ulong NodeCount = 5;

    public static readonly SimulationControls Initial = new(new NodeId(1), None, HasQuit: false);

    public static readonly Seq<Seq<KeyHint>> KeyHints = Seq(
        Seq<KeyHint>(
            new("1-5 ↑↓", "select node"), new("p", "propose"), new("P", "propose 100"), new("c", "crash"),
            new("r", "restart")),
        Seq<KeyHint>(
            new("i", "isolate"), new("n", "reconnect"), new("l", "isolate leader"), new("a", "repair all"),
            new("q", "quit")),
        Seq<KeyHint>(new("space", "pause, resume"), new("s →", "step to the next event"), new("m", "hide, show messages")));

    public SimulationControls Press(ConsoleKeyInfo key) => (key.Key, char.ToLowerInvariant(key.KeyChar)) switch
    {
        (ConsoleKey.UpArrow, _) => Select((SelectedNode.Value + NodeCount - 2) % NodeCount + 1),
        (ConsoleKey.DownArrow, _) => Select(SelectedNode.Value % NodeCount + 1),
        (_, >= '1' and <= '5' and var digit) => Select((ulong)(digit - '0')),
        (_, 'p') => Do(cluster => cluster.ProposeIfRunning(SelectedNode, count: key.KeyChar == 'P' ? 100 : 1)),
        (_, 'c') => Do(cluster => cluster.CrashIfRunning(SelectedNode)),
        (_, 'r') => Do(cluster => cluster.RestartIfCrashed(SelectedNode)),
        (_, 'i') => Do(cluster => cluster.Network.IsolateNode(SelectedNode)),
        (_, 'n') => Do(cluster => cluster.Network.ReconnectNode(SelectedNode)),
        (_, 'l') => Do(cluster => cluster.IsolateLeader()),
        (_, 'a') => Do(cluster => cluster.RepairAll()),
        (_, ' ') => Control(simulation => simulation.TogglePause()),
        (_, 's') or (ConsoleKey.RightArrow, _) => Control(simulation => simulation.Step()),
        (_, 'm') => Control(simulation => simulation.ToggleMessages()),
        (_, 'q') or (ConsoleKey.Escape, _) => this with { PendingAction = None, HasQuit = true },
        _ => this with { PendingAction = None },
    };

    private SimulationControls Select(ulong node) => this with { SelectedNode = new NodeId(node), PendingAction = None };

    private SimulationControls Do(Action<SimulatedCluster> action) => Control(simulation => action(simulation.Cluster));

    private SimulationControls Control(Action<SteppableSimulation> action) => this with { PendingAction = action };
}
