using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>The state machines of one node, and what they share.</summary>
internal sealed class NodeStateMachines(NodeRuntime runtime) : IStateMachineVisitor<StateMachineNode>
{
    private readonly List<IMachineReplica> replicas = [];
    private readonly Dictionary<string, StateMachineNode> byName = [];
    private readonly Dictionary<string, Func<KeyValuePair<string, QueryCounters>[]>> queryCounters = [];
    private readonly Dictionary<string, FeedConfirmations> feeds = [];

    public NodeRuntime Runtime => runtime;

    /// <summary>The main state machine is the first, if there is one.</summary>
    public IReadOnlyList<RaftStateMachine> All => runtime.Options.StateMachines;

    public StateMachineProgress Progress { get; } = new();

    public ReplicaChecks Checks => field ??= new(
        () => runtime.View.State, runtime.Options.Storage, runtime.Clients.Pending, Progress, runtime.Options.Time, runtime.Report);

    public TimerAlarm TimerAlarm { get; } = new(runtime.Report);

    public StateMemory Memory { get; } =
        new(runtime.Options.Protocol.Limits.MaxStateBytes, runtime.Options.Time.MemoryBytes, runtime.Report);

    public KeyRoom KeyRoom { get; } = new(runtime.Options.Protocol.Limits.KeyRoomBytes);

    /// <summary>No change feed has anything from before this index.</summary>
    public LogIndex ErasedIndex => byName.Values.Select(machine => machine.ErasedIndex).DefaultIfEmpty(new(ulong.MaxValue)).Min();

    /// <summary>Starts a node with the state machines in its options.</summary>
    /// <exception cref="ArgumentException">An option or a state machine is wrong.</exception>
    public static NodeStateMachines Start(RaftNodeOptions options)
    {
        if (options.IsDeterminismChecked && !HashOrderRewriter.IsSupported)
            (options.Host?.LogMissingCheck ?? Console.Error.WriteLine)(HashOrderRewriter.UnsupportedWarning);

        var all = DefinitionCheck.ToCheckedList(options.StateMachines);
        var outboxes = options.Host is { } host ? host.Outboxes : options.Time.RequiresOutboxHandlers ? [] : null;
        foreach (var machine in all) machine.Accept(new DefinitionCheck(options.Id, outboxes));

        var machines = new NodeStateMachines(new(options with { StateMachines = all }));
        foreach (var machine in all) machines.byName.Add(machine.ProtocolName, machine.Accept(machines));
        machines.Run();
        return machines;
    }

    public StateMachineNode? Find(string name) => byName.GetValueOrDefault(name);

    public StateMachineNode<TState>? Find<TState>() => byName.Values.OfType<StateMachineNode<TState>>().FirstOrDefault();

    /// <exception cref="InvalidOperationException">The node has no state machine with this state.</exception>
    public StateMachineNode<TState> Get<TState>() =>
        Find<TState>() ?? throw RaftStateMachine.CreateMissing($"{runtime.Options.Id}", typeof(TState), All);

    /// <summary>Returns the counters of all queries that have had observers. Thread-safe.</summary>
    public IEnumerable<(string MachineName, string Query, QueryCounters Counters)> GetQueryCounters() =>
        queryCounters.SelectMany(machine => machine.Value(), (machine, query) => (machine.Key, query.Key, query.Value));

    /// <summary>Returns the number of subscribers of each state machine's feed. Thread-safe.</summary>
    public IEnumerable<(string MachineName, int Subscribers)> CountFeedSubscribers() =>
        feeds.Select(feed => (feed.Key, feed.Value.SubscriberCount));

    /// <summary>Returns the age of the oldest idempotency key of each state machine that has keys. Thread-safe.</summary>
    public IEnumerable<(string MachineName, TimeSpan Age)> GetOldestKeyAges()
    {
        foreach (var (name, machine) in byName)
            if (machine.KeyLimit.OldestAge is { } age) yield return (name, age);
    }

    StateMachineNode IStateMachineVisitor<StateMachineNode>.Visit<TState>(RaftStateMachine<TState> stateMachine)
    {
        var node = new StateMachineNode<TState>(this, stateMachine);
        replicas.Add(node.Replica);
        queryCounters.Add(node.MachineName, node.LiveQueries.GetCounters);
        feeds.Add(node.MachineName, node.Feed.Confirmations);
        return node;
    }

    private void Run()
    {
        var threads = runtime.Threads;
        var crashes = runtime.Options.Time.HasThreads ? new CrashGuard(runtime.View.State, runtime.Options.Storage) : null;
        if (crashes?.Report is { } report) runtime.Options.Host?.LogUnappliedCommand?.Invoke(report);

        var replica = new Replica(runtime.Clients.Pending, [.. replicas]) { Crashes = crashes };
        var dryRuns = new UpgradeDryRuns(threads.LeaderWork, threads.Timers, runtime.Report);
        var surveyor = new StateSurveyor(replica, threads.StateMachine, threads.Snapshots, runtime.Report, Checks.ChecksReplay);
        var worker = new StateMachineWorker(
            replica, runtime.Options.Storage, runtime.Clients.Pending, threads.StateMachine, threads.Snapshots, runtime.Options.Protocol,
            Progress, dryRuns, Checks, surveyor);
        runtime.Start(worker, surveyor, replicas is [] ? null : new(Progress));
    }
}
