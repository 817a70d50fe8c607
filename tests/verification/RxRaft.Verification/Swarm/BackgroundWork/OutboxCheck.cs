using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using RxRaft.Hosting;

namespace RxRaft.Verification;

/// <summary>Runs the outbox of each node with a slow and unreliable receiver, and checks each call of that receiver.</summary>
/// <param name="random">Chooses the settings, and the duration and the outcome of each call.</param>
/// <param name="fail">Gets each violation.</param>
internal sealed class OutboxCheck(SeededRandom random, Action<string> fail)
{
    public const string Property = "Outbox";

    private readonly OutboxOptions settings = new()
    {
        Concurrency = 1 + random.NextInt(6),
        ReceiverConcurrency = 3,
        HandlerTimeout = TimeSpan.FromMilliseconds(100),
        RetryDelay = TimeSpan.FromMilliseconds(10),
        MaxRetryDelay = TimeSpan.FromMilliseconds(200),
    };

    // Like a real receiver, these two remember everything across a restore.
    private readonly Dictionary<string, (int Value, string? Predecessor)> added = [];
    private readonly System.Collections.Generic.HashSet<string> done = [];
    private readonly Dictionary<string, OutboxKey> latestOfGroups = [];

    /// <summary>Whether the cluster is a clone whose outbox no operator has tried to start.</summary>
    public bool MustBePaused { get; set; }

    /// <summary>Whether a call may suspend its machine. Waiting attempts then get a thread before the lease's timer fires.</summary>
    public bool SuspendsNodes { get; set; }

    public int DoneCount => done.Count;

    /// <summary>Whether the work of every item that a committed command has added was done at least once.</summary>
    public bool IsAllDone => added.Keys.All(done.Contains);

    public void OnJobAdded(OutboxItem<int> item, OutboxItem<int>? predecessor)
    {
        if (!added.TryAdd(item.Key, (item.Value, predecessor?.Key)) && added[item.Key].Value != item.Value)
            fail($"the key {item.Key} was given to the items {added[item.Key].Value} and {item.Value}");
    }

    /// <summary>Runs the outbox at every node that starts from now on. A restored cluster repeats the items of its backup.</summary>
    public void Attach(SimulatedCluster cluster)
    {
        latestOfGroups.Clear();
        cluster.Events.OfType<SimulationEvent.Started>().Subscribe(started =>
        {
            var node = cluster[started.Node];
            var runner = new OutboxRunner<JobState, int>(
                node.Machines.Get<JobState>(), state => state.Jobs,
                key => new Plain<JobState, JobCommand, bool>(new(JobAction.RemoveJob, Text: key)),
                (item, work, cancelled) => Handle(cluster, node, item, Term.FromFencingToken(work.FencingToken), cancelled), settings,
                new(node.Runtime.Report, drainTimeout: settings.HandlerTimeout), (_, _, _) => { });
            _ = node.RunWhileLeaderAsync((work, lost) => runner.RunAsync(Term.FromFencingToken(work.FencingToken), lost));
        });
    }

    private Task Handle(SimulatedCluster cluster, RaftNode node, OutboxItem<int> item, Term term, CancellationToken cancelled)
    {
        if ((FindProblem(cluster, node, term) ?? FindDisorder(item)) is { } problem)
            fail($"{node.Id} began {item.Key} in {term} {problem}");

        if (SuspendsNodes && random.NextBool(0.1) && !cluster.IsPaused(node.Id)) Suspend(cluster, node.Id);

        var call = new TaskCompletionSource();
        var isFailure = random.NextBool(0.2);
        if (random.NextBool(0.7)) cancelled.Register(() => _ = isFailure ? call.TrySetCanceled(cancelled) : call.TrySetResult());
        node.Runtime.Threads.LeaderWork.Schedule(random.NextBetween(TimeSpan.Zero, TimeSpan.FromMilliseconds(110)), () =>
        {
            if (isFailure) call.TrySetException(new TimeoutException("The receiver is busy"));
            if (!call.Task.IsCompleted) done.Add(item.Key);
            call.TrySetResult();
        });
        return call.Task;
    }

    /// <summary>It is isolated, too: a message that waits for the node would end its lease as the first thing after the suspend.</summary>
    private static void Suspend(SimulatedCluster cluster, NodeId node)
    {
        var duration = 2 * cluster.Options.Protocol.MinElectionTimeout;
        cluster.Network.IsolateNode(node);
        cluster.Suspend(node, duration);
        cluster.Schedule(duration, () => cluster.Network.ReconnectNode(node));
    }

    private string? FindProblem(SimulatedCluster cluster, RaftNode node, Term term)
    {
        var state = cluster.GetState(node.Id);
        var hasLease = cluster.IsRunning(node.Id) && cluster[node.Id] == node && state.CurrentTerm == term
            && state.LeaseEnd.Exists(end => cluster.GetRemainingTime(node.Id, end) > TimeSpan.Zero);
        return !hasLease ? "without the lease"
            : node.Machines.Get<JobState>().LatestState.Index < ((Role.Leader)state.Role).TermStartIndex
                ? "before it had applied an entry of that term"
            : MustBePaused ? "in a clone that no operator had started"
            : null;
    }

    private string? FindDisorder(OutboxItem<int> item)
    {
        if (item.Group is not { } group) return null;
        if (added[item.Key].Predecessor is { } predecessor && !done.Contains(predecessor)) return $"before {predecessor} was done";

        var key = OutboxKey.Parse(item.Key)!.Value;
        if (latestOfGroups.GetValueOrDefault(group).CompareTo(key) > 0) return "after a later item of its group";

        latestOfGroups[group] = key;
        return null;
    }
}
