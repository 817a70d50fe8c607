using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Threading.Tasks;

namespace RxRaft.Testing;

/// <summary>Tests whether a new version of a state machine can replace the old one in a running cluster.</summary>
public static class RollingUpgradeTest
{
    private const int CommandsPerStep = 12;

    /// <summary>In each deployment, a state machine with timers gets these further steps, for what follows its deadlines.</summary>
    private const int StepsForTimers = 16;

    /// <summary>Before the dates that a state machine may have in its code, and not too long before.</summary>
    private static readonly DateTimeOffset Start = new(2020, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>
    /// Runs both versions in a simulated cluster of three nodes, with commands at every node and frequent snapshots. Node by node, it
    /// deploys the new version with the feature level held back, rolls it back, deploys it again, and restarts it at the new level.
    /// Some commands have idempotency keys, and are repeated after every restart. They may lose their results, but not be applied again.
    /// </summary>
    /// <param name="oldVersion">The released state machine, and commands for it.</param>
    /// <param name="newVersion">The new one, whose types may differ. Its commands should include old and new kinds.</param>
    /// <param name="seed">The seed of the cluster and of the commands. Try several.</param>
    /// <returns>The time that the test has covered, and the types of command that it has not.</returns>
    /// <exception cref="PropertyViolationException">
    /// The versions reached different states or results, or one could not read what the other wrote. Names the command and the member.
    /// </exception>
    /// <exception cref="LivenessException">The cluster did not answer, or did not reach the new feature level.</exception>
    /// <remarks>
    /// Runs once from each level that both versions support, in virtual time on the calling thread. The cluster always begins at the lowest
    /// level of the old version, so the new one meets what remains of that level in states and stored results. Between commands,
    /// both clocks of <see cref="ApplyContext"/> skip to coming timers, by up to 50 years or 1,000 timers at a time. They begin in 2020.
    /// </remarks>
    public static RollingUpgradeResult Run<TOldState, TState>(Workload<TOldState> oldVersion, Workload<TState> newVersion, ulong seed = 1)
    {
        ArgumentNullException.ThrowIfNull(oldVersion);
        ArgumentNullException.ThrowIfNull(newVersion);
        VersionComparison.RequireSameName(oldVersion.StateMachine, newVersion.StateMachine);
        var highest = oldVersion.StateMachine.MaxFeatureLevel;
        var lowest = Math.Max(oldVersion.StateMachine.MinFeatureLevel, newVersion.StateMachine.MinFeatureLevel);
        var runs = new List<RollingUpgradeResult>();
        for (var level = Math.Min(lowest, highest); level <= highest; level++) runs.Add(RunFromLevel(oldVersion, newVersion, level, seed));

        var untested = runs[0].UntestedCommands.Where(name => runs.All(run => run.UntestedCommands.Contains(name)));
        return new() { UntestedCommands = untested.ToValueList(), Duration = runs.Max(run => run.Duration) };
    }

    private static RollingUpgradeResult RunFromLevel<TOldState, TState>(
        Workload<TOldState> oldVersion, Workload<TState> newVersion, int level, ulong seed)
    {
        var skipped = new SkippedTime();
        var oldProgram = new RecordingStateMachine<TOldState>(oldVersion, skipped);
        var newProgram = new RecordingStateMachine<TState>(newVersion, skipped);
        var stopsEarly = level > oldProgram.MinFeatureLevel && level < oldProgram.MaxFeatureLevel;
        var options = SimulatedClusterOptions.Create(nodes: 3, seed).WithStateMachine(oldProgram) with
        {
            Protocol = ProtocolOptions.Paper with
            {
                Snapshots = new() { Entries = 2 * CommandsPerStep - 1, TrailingEntries = 0 },
                HoldUpgrades = true,
            },

            // On the way to a middle level, the nodes announce no higher one, like an earlier release.
            Step = (state, input) => Raft.Step(
                stopsEarly ? state.WithInfo(state.Identity.Info with { StateMachines = [new(oldProgram.ProtocolName, 1, level)] }) : state,
                input),
        };
        using var cluster = new SimulatedCluster(options, new HistoricalScheduler(Start)).Start();
        var (random, commandCount, upgraded) = (new SeededRandom(seed), 0, new Dictionary<NodeId, bool>());
        var usedKeys = new List<string>();
        var timerEntries = new List<LogPosition>();
        using var recording = cluster.Events.Subscribe(clusterEvent => timerEntries.AddRange(GetTimerEntries(clusterEvent)));

        SendCommands();
        if (level > oldProgram.MinFeatureLevel)
        {
            Deploy(isNew: false, holds: false);
            WaitForSnapshotsAt(level);
        }

        stopsEarly = false;
        Deploy(isNew: true, holds: true);
        Deploy(isNew: false, holds: true);
        Deploy(isNew: true, holds: false);
        WaitForSnapshotsAt(newProgram.MaxFeatureLevel);
        Deploy(isNew: true, holds: false);
        return new()
        {
            UntestedCommands = [.. oldProgram.NeverCompared.Union(newProgram.NeverApplied).Order(StringComparer.Ordinal)],
            Duration = cluster.Now + skipped.Total,
        };

        void Deploy(bool isNew, bool holds)
        {
            foreach (var node in cluster.Nodes)
            {
                cluster.PowerOff(node);
                SendCommands();         // so that the node needs entries or a snapshot from the others
                upgraded[node] = isNew;
                if (isNew) cluster.SetStateMachine(node, newProgram);
                else cluster.SetStateMachine(node, oldProgram);
                cluster.SetHoldUpgrades(node, holds);
                cluster.Restart(node);
                RepeatKeys(node);
                SendCommands();
                if (node == cluster.Nodes[0] && HasTimers())
                    for (var step = 0; step < StepsForTimers; step++) SendCommands();
            }
        }

        bool HasTimers() => oldProgram.HasTimers || newProgram.HasTimers;

        // Not in every step, so that commands also meet deadlines that have not passed. And only after the first upgrade, so that a
        // timer that fires just once meets both versions. The next command wakes the leader.
        void SkipTime()
        {
            if (!HasTimers() || newProgram.LatestContext == default || random.NextBool(0.5)) return;

            var count = random.NextBool(0.75) ? 1 : 1 + random.NextInt(64);
            if (newProgram.LatestContext.Index > oldProgram.LatestContext.Index) newProgram.SkipToTimer(count);
            else oldProgram.SkipToTimer(count);
        }

        void SendCommands()
        {
            SkipTime();
            for (var i = 0; i < CommandsPerStep; i++)
            {
                var key = i % 4 == 0 ? TextFormat.Invariant($"key {commandCount}") : null;
                var wasApplied = Send(cluster.RunningNodes[i % cluster.RunningNodes.Count], key);
                if (wasApplied && key is not null) usedKeys.Add(key);
            }

            if (newProgram.FindDifference(oldProgram) is { } difference) throw CreateViolation(cluster, difference);
        }

        void RepeatKeys(NodeId node)
        {
            foreach (var key in usedKeys.Take(2).Concat(usedKeys.TakeLast(2)))
                if (Send(node, key, isRepeated: true))
                    throw CreateViolation(cluster, $"{node} has applied a repeated request with an idempotency key again");
        }

        // Returns whether the state machine got the command.
        bool Send(NodeId node, string? key, bool isRepeated = false)
        {
            var before = CountAppliedRequests();
            var request = upgraded.GetValueOrDefault(node)
                ? newProgram.Propose(cluster, node, random, ++commandCount, key)
                : oldProgram.Propose(cluster, node, random, ++commandCount, key);
            WaitUntil(() => request.IsCompleted, $"answer from {node}");

            // A repeated key comes with a new command, whose caller cannot get the result of another type of command.
            if (!isRepeated || request.Exception?.InnerException is not ArgumentException) ThrowIfUnexpected(request);
            return CountAppliedRequests() > before;
        }

        int CountAppliedRequests() => oldProgram.Applied.Union(newProgram.Applied).Except(timerEntries).Count();

        void WaitForSnapshotsAt(int newLevel) =>
            WaitUntil(() => cluster.Nodes.All(node => GetSnapshotLevel(node) == newLevel), "new level");

        int GetSnapshotLevel(NodeId node) =>
            Math.Max(1, cluster.GetState(node).Snapshot.Configuration.Metadata.GetFeatureLevel(newProgram.ProtocolName));

        void WaitUntil(Func<bool> condition, string expectation)
        {
            var isMet = cluster.TryRunUntil(_ => condition(), TimeSpan.FromSeconds(10));
            if (toSeq(cluster.RunningNodes).Bind(node => cluster.GetState(node).Alarms) is { IsEmpty: false } alarms)
                throw CreateViolation(cluster, alarms.Head.Message);
            if (!isMet) throw new LivenessException($"no {expectation} within 10 s, seed {seed}");
        }
    }

    /// <summary>Returns the entries that a leader has appended for timers. They can be applied during any request.</summary>
    private static IEnumerable<LogPosition> GetTimerEntries(SimulationEvent clusterEvent)
    {
        if (clusterEvent is not SimulationEvent.Stepped { StateBefore: var before, Transition.State.Clock.LastTimerEntry: var last }
            || last == before.Clock.LastTimerEntry) yield break;

        for (var index = before.Log.LastIndex.Next; index <= last.Index; index = index.Next) yield return new(last.Term, index);
    }

    /// <summary>A command may fail, lose its result, or be rejected until its level is active.</summary>
    private static void ThrowIfUnexpected(Task request)
    {
        if (request.Exception?.InnerException
            is not (CommandFailedException or ResultLostException or RaftRequestException { Failure: RequestFailure.Rejected }))
            request.GetAwaiter().GetResult();
    }

    private static PropertyViolationException CreateViolation(SimulatedCluster cluster, string detail) => new(
        VersionComparison.Property, $"{detail}. {VersionComparison.Remedy}", cluster.Now, cluster.Seed);
}
