using System.IO;
using System.Reactive.Concurrency;
using RxRaft.Recording;

namespace RxRaft.Samples.Playground.Tests;

/// <summary>Writes files for the playground to open. The browser tests use them too.</summary>
public static class SampleRecordings
{
    /// <summary>The seed of <see cref="WriteSwarmFailure"/>.</summary>
    public const ulong FailingSeed = 1;

    /// <summary>Records three simulated nodes with clients. Halfway through, the leader crashes and restarts.</summary>
    /// <param name="directory">Gets a folder for each node: S1, S2 and S3.</param>
    /// <param name="steps">The steps of all nodes together. There are up to some hundred more, and at least about 1,000.</param>
    /// <param name="maxBytes">The <see cref="JournalOptions.MaxBytes"/> of each journal.</param>
    /// <param name="onEvent">Receives the events of the cluster.</param>
    /// <param name="seed">The seed of the cluster.</param>
    /// <returns>The paths of the journal files.</returns>
    public static string[] WriteJournals(
        string directory, int steps, long maxBytes = 256 << 20, Action<SimulationEvent>? onEvent = null, ulong seed = 1)
    {
        // A simulation is faster than a journal, which must not drop steps here.
        var journalOptions = new JournalOptions { MaxBytes = maxBytes, MaxQueuedInputs = int.MaxValue };
        using (Journal first = Open(1), second = Open(2), third = Open(3))
        {
            var options = SimulatedClusterOptions.Create(nodes: 3, seed) with
            {
                JournalFor = node => node.Value switch { 1 => first, 2 => second, _ => third },
                Protocol = ProtocolOptions.Paper with { Snapshots = new() { Entries = 300, TrailingEntries = 100 } },
                MaxClockDrift = 0,
                CheckDeterminism = false,
            };
            Run(options, steps, onEvent);
        }

        return [.. Directory.GetFiles(directory, "journal-*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)];

        Journal Open(ulong node) => Journal.Open(Path.Combine(directory, new NodeId(node).ToString()), journalOptions);
    }

    /// <summary>Lets the swarm find a defect in a state machine that the playground does not have, and returns the file's path.</summary>
    /// <remarks>The title is "Swarm, seed 1", and the text of the first moment shown begins with "Failed. Determinism".</remarks>
    public static string WriteSwarmFailure(string directory)
    {
        var swarm = new WorkloadSwarm<long>(new(new Counter(limit: 5), (_, _, _) => new Add(1))) { FailureDirectory = directory };
        var result = swarm.Run(FailingSeed);
        return result.FailureFile.IfNone(() => throw new InvalidOperationException($"The swarm wrote no file: {result}"));
    }

    private static void Run(SimulatedClusterOptions options, int steps, Action<SimulationEvent>? onEvent)
    {
        var definition = new Workload<long>(new Counter(long.MaxValue), (_, _, _) => new Add(1));
        using var nodes = new StateMachineCluster<long>(options, definition.StateMachine, new HistoricalScheduler());
        var (cluster, count) = (nodes.Cluster, 0);
        cluster.Events.Subscribe(item =>
        {
            if (item is SimulationEvent.Stepped) count++;
            onEvent?.Invoke(item);
        });
        nodes.StartAndAwaitLeader();
        new WorkloadClients<long>(nodes, definition, new SeededRandom(1)).StartClients(3);
        cluster.TryRunUntil(_ => count >= steps / 2, TimeSpan.FromDays(1));
        var leader = nodes.Leader;
        cluster.PowerOff(leader);
        cluster.RunFor(TimeSpan.FromMilliseconds(500));
        cluster.Restart(leader);
        cluster.TryRunUntil(_ => count >= steps, TimeSpan.FromDays(1));
    }

    [RaftCommand("add")]
    private sealed record Add(int Amount) : ICommand<long, long>
    {
        public (long State, long Result) Apply(long state, ApplyContext context) => (state + Amount, state);
    }

    /// <summary>Adds numbers. From a limit on it is not deterministic: it also adds the number of its calls.</summary>
    private sealed class Counter(long limit) : RaftStateMachine<long>
    {
        private int calls;

        public override long InitialState => 0;

        public override (long State, TResult Result) Apply<TResult>(long state, ICommand<long, TResult> command, ApplyContext context)
        {
            var (next, result) = base.Apply(state, command, context);
            return (next + (state < limit ? 0 : ++calls), result);
        }
    }
}
