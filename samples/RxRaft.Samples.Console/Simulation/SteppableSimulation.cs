using System.Reactive.Concurrency;

namespace RxRaft.Samples;

/// <summary>A simulated cluster of five nodes that can be paused and stepped. Not thread-safe.</summary>
/// <remarks>The cluster runs in virtual time, which passes only in <see cref="Advance"/> and <see cref="Step"/>.</remarks>
internal sealed class SteppableSimulation : IDisposable
{
    /// <summary>Ends a step in a healthy cluster, where nothing happens that the list of events shows.</summary>
    public static readonly TimeSpan LongestStep = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan OneTick = TimeSpan.FromTicks(1);

    private readonly HistoricalScheduler scheduler = new();
    private readonly IDisposable subscription;
    private SimulationHistory history = SimulationHistory.Empty;
    private bool showsMessages = true;
    private bool isPaused;

    public SteppableSimulation(ulong seed)
    {
        Cluster = new SimulatedCluster(new SimulatedClusterOptions { Seed = seed }.WithCounter(), scheduler);
        subscription = Cluster.Events.Subscribe(simulationEvent => history = history.Add(simulationEvent));
        Cluster.Start();
    }

    public SimulatedCluster Cluster { get; }

    private Seq<EventLine> Events => showsMessages ? history.EventsWithMessages : history.Events;

    public ClusterStatus GetStatus() => new(
        Cluster.Now,
        isPaused,
        toSeq(Cluster.Nodes).Map(node => SimulatedNodeStatus.Create(Cluster, node, history)).Strict(),
        Events,
        Cluster.Network.Traffic,
        Optional(Cluster.Violation?.Message));

    public void TogglePause() => isPaused = !isPaused;

    public void ToggleMessages() => showsMessages = !showsMessages;

    /// <summary>Lets simulated time pass, unless the simulation is paused.</summary>
    public void Advance(TimeSpan duration)
    {
        if (!isPaused) scheduler.AdvanceBy(duration);
    }

    /// <summary>Runs to the next line in the list of events, and pauses there.</summary>
    public void Step()
    {
        isPaused = true;
        var lastLine = Events.LastOrNone();
        var end = scheduler.Now + LongestStep;

        // Each pass completes one instant, so a step has a message together with the reaction of its receiver.
        while (Events.LastOrNone() == lastLine && scheduler.Now < end)
        {
            using var limit = scheduler.Schedule(end, scheduler.Stop);
            using var interruption = Cluster.Events.Subscribe(_ => scheduler.Stop());
            scheduler.Start();
            scheduler.AdvanceBy(OneTick);
        }
    }

    public void Dispose()
    {
        subscription.Dispose();
        Cluster.Dispose();
    }
}
