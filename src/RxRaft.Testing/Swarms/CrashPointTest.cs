using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;

namespace RxRaft.Testing;

/// <summary>
/// Tests a simulated cluster with a crash at every possible point: between any two effects of every step, and in every write. The
/// simulation has elections, replication, snapshots, membership changes and a leadership transfer.
/// </summary>
/// <param name="workload">The state machine and the commands of its clients.</param>
/// <remarks>
/// <see cref="FindCrashPoints"/> lists the points. <see cref="Run"/> repeats the simulation up to one of them, crashes the node there and
/// restarts it. All safety properties must hold, no acknowledged command may be lost, and the cluster must recover.
/// </remarks>
public sealed class CrashPointTest<TState>(Workload<TState> workload)
{
    private static readonly TimeSpan RestartDelay = TimeSpan.FromMilliseconds(30);
    private static readonly TimeSpan DurationAfterCrash = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan RecoveryTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Slower than the network, so that nodes receive messages about entries that others have not written yet.</summary>
    private static readonly StorageFaults SlowStorage = new()
    {
        MinLatency = TimeSpan.FromMilliseconds(0.5),
        MaxLatency = TimeSpan.FromMilliseconds(6),
    };

    /// <summary>
    /// Creates the algorithm of each simulation. By default <see cref="Raft.Step"/>. Use a variant with a planted defect to find out
    /// whether this test detects that defect.
    /// </summary>
    [Experimental("RXRAFT001")]
    public Func<Func<NodeState, Input, Transition>> AlgorithmFactory { get; init; } = () => Raft.Step;

    /// <summary>The number of clients. By default 2.</summary>
    public int ClientCount { get; init; } = 2;

    /// <summary>
    /// The duration of the simulation. By default 1.3 s. A new member is added at 0.5 s, the leadership is transferred at 0.8 s, and a
    /// member is removed at 1.0 s.
    /// </summary>
    public TimeSpan Duration { get; init; } = TimeSpan.FromSeconds(1.3);

    /// <summary>Returns all crash points of a simulation, in their order.</summary>
    /// <param name="seed">The seed of the simulation.</param>
    /// <exception cref="PropertyViolationException">
    /// A safety property did not hold even without a crash. <see cref="Run"/> without a crash point returns the details.
    /// </exception>
    public IReadOnlyList<CrashPoint> FindCrashPoints(ulong seed)
    {
        var commands = new AppliedCommandCheck<TState>(workload.StateMachine);
        using var cluster = CreateCluster(commands, seed);
        var points = Seq<CrashPoint>();
        using var subscription = cluster.Cluster.StartingEffects.Subscribe(starting =>
        {
            var number = cluster.Cluster.EffectCount;
            points = points.Add(new(number, CrashMoment.BeforeEffect));
            if (starting.Effect is Effect.Persist)
                points += Seq(new CrashPoint(number, CrashMoment.WriteLost), new CrashPoint(number, CrashMoment.WriteCompleted));
        });
        StartWorkload(cluster, commands, new SeededRandom(seed).Fork());
        cluster.Cluster.RunFor(Duration);
        return points.ToValueList();
    }

    /// <summary>Runs the cluster with a crash at one point. The result is the same in every process.</summary>
    /// <param name="seed">The seed of the simulation.</param>
    /// <param name="point">
    /// One of the <see cref="FindCrashPoints"/> of this seed; <c>default</c> for no crash. The test fails if no node reaches the point.
    /// </param>
    /// <param name="onCreated">Receives the cluster before it starts, for example to subscribe to its events.</param>
    public SimulationResult Run(ulong seed, CrashPoint point, Action<SimulatedCluster>? onCreated = null)
    {
        var commands = new AppliedCommandCheck<TState>(workload.StateMachine);
        using var cluster = CreateCluster(commands, seed);
        var crash = Option<SimulationEvent.Crashed>.None;
        using var restarts = cluster.Cluster.Events.OfType<SimulationEvent.Crashed>().Subscribe(crashed =>
        {
            crash = crashed;
            cluster.Cluster.Schedule(RestartDelay, () => cluster.Cluster.Start());
        });
        onCreated?.Invoke(cluster.Cluster);
        cluster.Cluster.CrashAt(point);
        var failure = RunWorkload(
            cluster, commands, seed, isOver: current => crash.Exists(crashed => current.Now > crashed.At + DurationAfterCrash));
        if (failure.IsNone && crash.IsNone && point.EffectNumber > 0)
            failure = new SimulationFailure("Crash point", $"no node reached the crash point {point}");
        var description = crash.Match(
            crashed => $"{crashed.Node} crashed {point}, at {Transcript.FormatTime(crashed.At)}", () => "no node crashed");
        return new(seed, description, cluster.Cluster.Now, failure) { InjectedCrash = point };
    }

    private Option<SimulationFailure> RunWorkload(
        StateMachineCluster<TState> cluster, AppliedCommandCheck<TState> commands, ulong seed, Func<SimulatedCluster, bool> isOver)
    {
        try
        {
            var leaseCheck = new LeaseCheck(cluster.Cluster);
            var clients = StartWorkload(cluster, commands, new SeededRandom(seed).Fork());
            cluster.Cluster.TryRunUntil(isOver, Duration);
            cluster.Cluster.Start();
            FinalChecks.RequireRecovery(RecoveryTimeout, cluster, clients);
            return FinalChecks.CheckClientHistory(clients) | clients.Failure | leaseCheck.Failure;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return SimulationFailure.FromException(failure);
        }
    }

    private StateMachineCluster<TState> CreateCluster(RaftStateMachine<TState> stateMachine, ulong seed)
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed) with
        {
            CheckDeterminism = workload.CheckDeterminism && DeterminismChecks.IsNeeded(workload.StateMachine),
            NewMembers = [new NodeId(4)],
            Storage = SlowStorage,
            Step = AlgorithmFactory(),
            Protocol = ProtocolOptions.Paper with
            {
                Snapshots = new SnapshotPolicy { Entries = 6, Bytes = 2_000, TrailingEntries = 2 },
                Limits = new Limits { SnapshotChunkBytes = 60, MaxInflightChunks = 2 },
            },
        };
        return new(options, stateMachine, new HistoricalScheduler(), workload.NodeStateComparer);
    }

    private WorkloadClients<TState> StartWorkload(
        StateMachineCluster<TState> stateMachineCluster, AppliedCommandCheck<TState> commands, SeededRandom random)
    {
        var cluster = stateMachineCluster.Cluster;
        ScheduleRequest(TimeSpan.FromMilliseconds(500), (leader, _) => leader.Operators.TryAddMember(new NodeId(4)));
        ScheduleRequest(TimeSpan.FromMilliseconds(800), (leader, others) => leader.Operators.TryTransferLeadership(others.First()));
        ScheduleRequest(TimeSpan.FromMilliseconds(1_000), (leader, others) => leader.Operators.TryRemoveMember(others.Last()));
        cluster.Start();
        return new WorkloadClients<TState>(stateMachineCluster, workload, random)
        {
            CommandCheck = commands,
            RequestTimeout = TimeSpan.FromMilliseconds(300),
        }.StartClients(ClientCount);

        // The request receives the leader and the other voters. It is left out if there is no leader, or no other voter.
        void ScheduleRequest(TimeSpan at, Func<RaftNode, Seq<NodeId>, object> sendRequest) => cluster.Schedule(at, () =>
        {
            if (cluster.Leader is not { } leader) return;

            var voters = toSeq(cluster.Nodes).Filter(cluster.GetState(leader).Configuration.IsVoter).Strict();
            if (voters.Count > 1) sendRequest(cluster[leader], voters.Filter(node => node != leader).Strict());
        });
    }
}
