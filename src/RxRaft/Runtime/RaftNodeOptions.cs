using System.Reactive.Concurrency;
using System.Security.Cryptography;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>The options with which a node starts.</summary>
public sealed record RaftNodeOptions
{
    /// <summary>The node's own id, from 1. The transport, and the storage if it has an owner, must have the same id.</summary>
    public required NodeId Id { get; init; }

    /// <summary>The connections to the other nodes. The caller disposes it, after the node.</summary>
    public required ITransport Transport { get; init; }

    /// <summary>The node's own storage. The caller disposes it, after the node.</summary>
    public required IStorage Storage { get; init; }

    /// <summary>
    /// The members of the cluster, including this node; required by <see cref="RaftNode.Start(RaftNodeOptions)"/>. If all of them answer,
    /// have blank storage and list the same members, they bootstrap a new cluster. If some already belong to a cluster, its leader adds
    /// this node, unless it was removed before. The list never removes a member.
    /// </summary>
    public ClusterConfiguration? InitialConfiguration { get; init; }

    /// <summary>Timeouts and limits; by default <see cref="ProtocolSettings.Default"/>.</summary>
    public ProtocolSettings Settings { get; init; } = ProtocolSettings.Default;

    /// <summary>
    /// The time after which a proposal or read, with all its retries, ends as <see cref="RequestOutcome.Unknown"/> with the cause. Above 0,
    /// at most one day. It may end a little later: by 2 % or 20 ms, plus one heartbeat interval. By default null: no limit.
    /// </summary>
    public TimeSpan? RequestTimeout { get; init; }

    /// <summary>
    /// Runs the node's steps. By default the threads that deliver the inputs run them, one at a time. A virtual-time scheduler also
    /// runs the timers, the state machine and the leader's work. In a browser, its only thread runs all of this.
    /// </summary>
    public IScheduler? Scheduler { get; init; }

    /// <summary>Records every step for a replay; by default none. The caller disposes it, after the node.</summary>
    public Journal? Journal { get; init; }

    /// <summary>
    /// Whether code after <c>await ProposeAsync</c> runs synchronously on the thread that completes the request, which may be the
    /// node's own. That saves a thread switch, but blocks the node until the code awaits something else or returns. By default off.
    /// </summary>
    public bool AllowSynchronousContinuations { get; init; }

    /// <summary>The step function. Tests replace it with a variant that lacks a rule, to show what the rule prevents.</summary>
    internal Func<NodeState, Input, Transition> Step { get; init; } = Raft.Step;

    /// <summary>Wraps the function that performs effects. Simulations use it to crash a node between two effects.</summary>
    internal Func<Func<Effect, IObservable<Input>>, Func<Effect, IObservable<Input>>> InterceptEffects { get; init; } =
        static perform => perform;

    /// <summary>Wraps the state machine, if a simulation checks it.</summary>
    internal IStateMachineDecorator? Decorator { get; init; }

    /// <summary>Whether the node behaves like the first version of RxRaft, for tests of clusters with both versions.</summary>
    internal bool IsAtLibraryLevel1 { get; init; }

    /// <summary>The highest feature level of the node's state machine.</summary>
    internal int MaxFeatureLevel { get; init; } = 1;

    /// <summary>The random number of this start, if a simulation draws it.</summary>
    internal ulong? StartId { get; init; }

    /// <summary>Observes the node from its first step on, for metrics, traces and logs.</summary>
    internal INodeTelemetry? Telemetry { get; init; }

    /// <summary>
    /// Stops a node that belongs to a host, together with the transport and storage that the host opened for it.
    /// <see cref="RaftNode.DisposeAsync"/> then calls this.
    /// </summary>
    internal Func<Task>? StopHosted { get; init; }

    /// <summary>Creates the node's threads. By default <see cref="Scheduler"/> decides.</summary>
    internal Func<RequestQueue, INodeThreads>? Threads { get; init; }

    /// <summary>Part of error messages for node id 0, which is the value of an id that was not set.</summary>
    internal const string IdsStartAtOne = "node ids start at 1";

    /// <summary>Creates the threads that these options describe.</summary>
    /// <remarks>All real schedulers of Rx derive from <see cref="LocalScheduler"/>; virtual ones, and their wrappers, do not.</remarks>
    internal INodeThreads CreateThreads(RequestQueue requests) => Threads?.Invoke(requests) ?? Scheduler switch
    {
        // A browser cannot start a thread, and ObserveOn would block its only one with a long-running loop. The other optimizations
        // stay: without its stopwatch, the node would use the wall clock, which can go back.
        null or LocalScheduler when OperatingSystem.IsBrowser() =>
            new VirtualThreads((Scheduler ?? TaskPoolScheduler.Default).DisableOptimizations(typeof(ISchedulerLongRunning)), requests),
        null or LocalScheduler =>
            new ThreadPolicy(Id, requests, Scheduler) { AllowSynchronousContinuations = AllowSynchronousContinuations },
        _ => new VirtualThreads(Scheduler, requests),
    };

    /// <summary>Draws the random number from which ids of this start come: of requests, of a new disk and of a new cluster.</summary>
    /// <remarks>
    /// A fixed seed must not repeat it, not even on wiped storage. In virtual time, where runs must be repeatable, the time of the start
    /// takes the place of fresh randomness.
    /// </remarks>
    internal ulong DrawStartId(PersistentState recovered) => StartId ?? (Scheduler is null or LocalScheduler
        ? BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)))
        : Randomness.Combine(
            Randomness.For(Settings.Seed ?? 0, Id).State, (ulong)Scheduler.Now.UtcTicks, recovered.Metadata?.Info.StartId ?? 0));

    /// <summary>Creates the node's first transition.</summary>
    internal Transition Boot(PersistentState recovered, ulong startId) => IsAtLibraryLevel1
        ? Raft.Boot(Id, InitialConfiguration ?? ClusterConfiguration.Empty, Settings, recovered)
        : Raft.Boot(Id, InitialConfiguration ?? ClusterConfiguration.Empty, Settings, recovered, startId, MaxFeatureLevel,
            Transport.Address);

    /// <summary>Checks all options, and returns them with a random seed if none was given.</summary>
    /// <exception cref="ArgumentException">An option is wrong; the message names every such option and its value.</exception>
    internal RaftNodeOptions Validate()
    {
        ArgumentNullException.ThrowIfNull(Transport);
        ArgumentNullException.ThrowIfNull(Storage);
        ArgumentNullException.ThrowIfNull(Settings);
        ArgumentNullException.ThrowIfNull(Settings.Limits);
        ArgumentNullException.ThrowIfNull(Settings.Snapshots);

        var initial  = Optional(InitialConfiguration);
        var problems = initial.Match(configuration => Settings.FindProblems(Id, configuration), Settings.FindProblems)
            .Concat(initial.ToSeq().Bind(FindUnreachableMembers))
            .Concat(Transport.NodeId == Id ? Seq<string>() : Seq1($"Id is {Id}, but the transport belongs to {Transport.NodeId}"))
            .Concat(Id == default ? Seq1($"Id is {Id}: {IdsStartAtOne}") : [])
            .Concat(initial.Filter(configuration => configuration.Members.Contains(default)).ToSeq()
                .Map(configuration => $"The configuration ({configuration}) contains {default(NodeId)}: {IdsStartAtOne}"))
            .Concat(Storage.Owner.Filter(owner => owner != Id).ToSeq()
                .Map(owner => $"Id is {Id}, but the storage belongs to {owner}"))
            .Concat(RequestTimeout <= TimeSpan.Zero || RequestTimeout > TimeSpan.FromDays(1)
                ? Seq1($"RequestTimeout is {RequestTimeout}: it must be above 0 and at most one day, or null for no limit")
                : [])
            .Concat(MessageSizeBounds.FindProblems(Settings.Limits, Transport.MaxMessageBytes))
            .Strict();
        if (!problems.IsEmpty) throw new ArgumentException(string.Join("; ", problems));

        return this with
        {
            Settings = Settings with { Seed = Settings.Seed ?? unchecked((ulong)Random.Shared.NextInt64()) },
        };
    }

    private Seq<string> FindUnreachableMembers(ClusterConfiguration configuration) =>
        toSeq(configuration.Members).Filter(member => member != Id && !Transport.IsKnownNode(member))
            .Map(member => $"The configuration ({configuration}) contains {member}, which the transport does not know");
}
