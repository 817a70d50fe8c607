using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>The state machines of one node, and what they share. Each has its own typed view of that node.</summary>
internal sealed class NodeStateMachines(NodeRuntime runtime) : IPartVisitor<RaftNode>
{
    private readonly List<IEntryApplier> appliers = [];
    private readonly Dictionary<string, RaftNode> parts = [];
    private readonly Dictionary<string, Func<KeyValuePair<string, QueryCounters>[]>> queryCounters = [];
    private readonly Dictionary<string, FeedConfirmations> feeds = [];

    public NodeRuntime Runtime => runtime;

    /// <summary>The main state machine, if there is one, and the parts.</summary>
    public required IReadOnlyList<RaftPart> All { get; init; }

    public StateMachineProgress Progress { get; } = new();

    public TimerAlarm TimerAlarm { get; } = new(runtime.Report);

    public StateMemory Memory { get; } =
        new(runtime.Options.Protocol.Limits.MaxStateBytes, runtime.Options.Time.MemoryBytes, runtime.Report);

    /// <summary>Starts a node with the parts in its options, and with a main state machine if there is one.</summary>
    /// <exception cref="ArgumentException">An option or a state machine is wrong.</exception>
    public static NodeStateMachines Start(RaftNodeOptions options, RaftPart? main = null)
    {
        if (options.IsDeterminismChecked && !HashOrderRewriter.IsSupported)
            (options.Host?.LogMissingCheck ?? Console.Error.WriteLine)(HashOrderRewriter.UnsupportedWarning);

        PartValidation.ValidateList(options.Parts);
        var all = main is null ? options.Parts : [main, .. options.Parts];

        var outboxes = options.Host is { } host ? host.Outboxes : options.Time.RequiresOutboxHandlers ? [] : null;
        foreach (var part in all) part.Accept(new PartValidation(options.Id, outboxes));

        var machines = new NodeStateMachines(new(options, [.. all.Select(part => part.Support)])) { All = all };
        foreach (var part in all) machines.parts.Add(part.Name, part.Accept(machines));
        machines.Run();
        return machines;
    }

    public RaftNode? FindPart(string name) => parts.GetValueOrDefault(name);

    /// <summary>Returns the counters of all queries that have had observers. Thread-safe.</summary>
    public IEnumerable<(string Part, string Query, QueryCounters Counters)> GetQueryCounters() =>
        queryCounters.SelectMany(part => part.Value(), (part, query) => (part.Key, query.Key, query.Value));

    /// <summary>Returns the number of subscribers of each state machine's feed. Thread-safe.</summary>
    public IEnumerable<(string Part, int Subscribers)> CountFeedSubscribers() =>
        feeds.Select(feed => (feed.Key, feed.Value.SubscriberCount));

    RaftNode IPartVisitor<RaftNode>.Visit<TState, TCommand, TResult>(RaftPart<TState, TCommand, TResult> part)
    {
        var view = TypedCommands.AreUsedBy<TState, TCommand, TResult>()
            ? (RaftNode<TState, TCommand, TResult>)(RaftNode)new RaftNode<TState>(this, part.Name, part.StateMachine.AsTyped())
            : new(this, part.Name, part.StateMachine);
        if (part.Name != PartLevel.Main) view.Queries.Offer(part.Queries);      // those of the main one come with ServeClients
        appliers.Add(view.Applier);
        queryCounters.Add(part.Name, view.LiveQueries.GetCounters);
        feeds.Add(part.Name, view.Feed.Confirmations);
        return view;
    }

    private void Run()
    {
        var threads = runtime.Threads;
        var replica = new Replica(runtime.Clients.Pending, [.. appliers]);
        var dryRuns = new UpgradeDryRuns(threads.LeaderWork, threads.Timers, runtime.Report);
        var worker = new StateMachineWorker(
            replica, runtime.Options.Storage, runtime.Clients.Pending, threads.StateMachine, threads.Snapshots, runtime.Options.Protocol,
            Progress, dryRuns, runtime.Report)
        {
            ReplayCheck = appliers is [] ? null : runtime.CreateReplayCheck(replica, Progress),
        };
        runtime.Start(worker, appliers is [] ? null : new(Progress, replica.FormatCommand, threads.LeaderWork));
    }
}
